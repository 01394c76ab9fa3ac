import { isCredential, isPublicName, looksLikeSecret, proposesSecret, type Siblings } from '@env-cli/editing';
import { hasOwnMark, type LaterSecrets, type SecretGuess, type WriteBody } from '@env-cli/environments';
import { decodeUtf8 } from '@env-cli/support';
import type { VariableUpdate, WriteRequest } from '@env-cli/wire';

import { Refused } from '../errors/refusal.ts';
import { updatesOf } from '../requests/variable-inputs.ts';
import { plaintextOf, type Secrets } from '../secrets/secrets.ts';
import type { CurrentVariables } from './current-variables.ts';

/** The state of a guess. It can be slightly outdated, so only apply decides whether a variable is new. */
export interface GuessSource {
  readonly namespace: string;
  readonly variables: CurrentVariables;
  readonly history: LaterSecrets;
  readonly secrets: Secrets;
}

/**
 * Adds a guess to each value of the body of a request that has no declaration (docs/decisions/0022-sealed-secrets.md). Validate the
 * write before, because the time grows with its size. Throws `Refused`.
 */
export function withGuesses(body: WriteBody, request: WriteRequest, source: GuessSource): WriteBody {
  const operations = body.operations.map((operation, index) => {
    if (!('variables' in operation) || operation.kind === 'unset') return operation;
    const updates = updatesOf(request.operations[index]!);
    let values: ReadonlyMap<string, string> | undefined;
    const siblings: Siblings = (name) => (values ??= new Map(updates.map((each) => [each.name, each.value]))).get(name);
    const variables = operation.variables.map((input, at) => {
      const update = updates[at]!;
      if (update.secret !== undefined || update.noGuess || update.keepValue) return input;
      const guess = guessOf(source, operation.environment, update, siblings);
      return guess === undefined ? input : { ...input, guess };
    });
    return { ...operation, variables };
  });
  return { ...body, operations };
}

function guessOf(source: GuessSource, environment: string, update: VariableUpdate, siblings: Siblings): SecretGuess | undefined {
  const { namespace, variables, history, secrets } = source;
  const { name, value, template } = update;
  const present = variables.of(environment, name);
  const presentText = (): string => decodeUtf8(plaintextOf(secrets, { namespace, environment }, present!));
  const hasCredential = isCredential(name, value);
  // This member cannot store a secret, and a wrong guess must not refuse a setting.
  if (!secrets.isOpen) {
    if (hasCredential && (present === null || presentText() !== value))
      throw new Refused({ code: 'secrets-locked', environment, variable: name });
    return undefined;
  }
  // An earlier operation or another write can remove the present secret.
  const wasSecret =
    present === null || (present.origin !== '' && !present.isTemplate && !present.secret)
      ? history.wasRemovedSecret({ namespace, name: environment }, name)
      : hasOwnMark(present);
  if (wasSecret) return hasCredential ? 'credential' : 'proposed';
  if (isPublicName(name)) return hasCredential || template !== undefined ? 'public' : undefined;
  if (hasCredential) return 'credential';
  if (template !== undefined || !proposesSecret(name, value, siblings)) return undefined;
  // `DB_PASSWORD=null` is plain without a user's choice, so the first real password gets its mark.
  const replacesPlaceholder =
    present?.secret === false && looksLikeSecret(name, value, siblings) && !proposesSecret(name, presentText(), siblings);
  return replacesPlaceholder ? 'credential' : 'proposed';
}
