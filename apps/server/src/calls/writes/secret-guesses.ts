import { isCredential, isPublicName, looksLikeSecret, proposesSecret, type Siblings } from '@env-cli/editing';
import { hasOwnMark, isInherited, type LaterSecrets, type SecretGuess, type WriteBody } from '@env-cli/environments';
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
  const mayRemove = body.operations.some(({ kind }) => kind === 'unset' || kind === 'delete' || kind === 'restore');
  const operations = body.operations.map((operation, index) => {
    if (!('variables' in operation) || operation.kind === 'unset') return operation;
    const updates = updatesOf(request.operations[index]!);
    let values: ReadonlyMap<string, string> | undefined;
    const siblings: Siblings = (name) => (values ??= new Map(updates.map((each) => [each.name, each.value]))).get(name);
    const variables = operation.variables.map((input, at) => {
      const update = updates[at]!;
      if (update.secret !== undefined || update.noGuess || update.keepValue) return input;
      const guess = guessOf(source, { environment: operation.environment, siblings, mayRemove }, update);
      return guess === undefined ? input : { ...input, guess };
    });
    return { ...operation, variables };
  });
  return { ...body, operations };
}

interface Surroundings {
  readonly environment: string;
  readonly siblings: Siblings;
  /** An operation of the write can remove a present variable, which then counts as new. */
  readonly mayRemove: boolean;
}

/** `null`, `disabled` and the like are not longer. */
const placeholderBytesMax = 10;

function guessOf(
  { namespace, variables, history, secrets }: GuessSource,
  { environment, siblings, mayRemove }: Surroundings,
  { name, value, template }: VariableUpdate,
): SecretGuess | undefined {
  const present = variables.of(environment, name);
  const presentText = (): string => decodeUtf8(plaintextOf(secrets, { namespace, environment }, present!));
  // This member cannot store a secret, and a wrong guess must not refuse a setting.
  if (!secrets.isOpen) {
    if (isCredential(name, value) && (present === null || presentText() !== value))
      throw new Refused({ code: 'secrets-locked', environment, variable: name });
    return undefined;
  }
  // An earlier operation or another write can remove the present secret.
  if (present !== null && hasOwnMark(present)) return 'proposed';
  const isOwn = present !== null && !isInherited(present, environment);
  if (!isOwn && history.wasRemovedSecret({ namespace, name: environment }, name)) return 'proposed';
  if (isPublicName(name)) return template !== undefined || isCredential(name, value) ? 'public' : undefined;
  if (template !== undefined) return undefined;
  if (isCredential(name, value)) return 'credential';
  if (present === null || present.origin !== '') return proposesSecret(name, value, siblings) ? 'proposed' : undefined;
  // `DB_PASSWORD=null` is plain without a user's choice, so the first real password gets its mark.
  const mayBePlaceholder = present.plainLengthBytes <= placeholderBytesMax;
  if (mayBePlaceholder && looksLikeSecret(name, value, siblings) && !proposesSecret(name, presentText(), siblings))
    return 'credential';
  // The whole rule costs more than the rest of a write. If another write removes the variable meanwhile, it stays as plain as it was.
  return mayRemove && proposesSecret(name, value, siblings) ? 'proposed' : undefined;
}
