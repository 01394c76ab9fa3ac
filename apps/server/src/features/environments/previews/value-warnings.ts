import { looksLikeSecret } from '@env-cli/editing';
import { placeholderOf } from '@env-cli/formats';
import type { VariableChange } from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';

import { storedTextOf } from '../../../calls/secrets/secrets.ts';
import { aboutVariables, listed, type Warning } from './warning.ts';
import type { WrittenEnvironment } from './written-environment.ts';

/** About the names, values and marks in a write. `isReview`: the caller need not be the author, who knows the new values. */
export function warningsOfValues(written: WrittenEnvironment, isReview: boolean): Warning[] {
  const placeholders = !isReview || written.allows('reveal') ? ofPlaceholders(written) : [];
  return [...ofLostMarks(written), ...placeholders, ...ofCases(written), ...ofUnmarkedSecrets(written)];
}

function ofLostMarks(written: WrittenEnvironment): Warning[] {
  const { name: environment, restoredRevision, snapshot } = written;
  const isLaterSecret = restoredRevision === undefined ? null : snapshot.laterSecretsOf(written, restoredRevision);
  // An inherited value that takes the place of a secret was plain all along.
  const variables = written.changed(
    ({ before, after }) =>
      after?.secret === false &&
      (after.origin || environment) === environment &&
      (before?.secret ?? isLaterSecret?.(after) ?? false),
  );
  if (variables.length === 0) return [];
  const [loses, it] = variables.length === 1 ? ['loses', 'it'] : ['lose', 'them'];
  const command = written.command('mark', environment, [...variables, '--secret']);
  const message = `${listed(variables)} ${loses} the secret mark, so every viewer of ${environment} can read ${it}. To mark ${it} again, run '${command}'.`;
  return [{ code: 'SECRET_BECOMES_PLAIN', environment, variables, message, command, needsConfirmation: true }];
}

/** It does not depend on the present value, which the caller may not know. */
function ofPlaceholders(written: WrittenEnvironment): Warning[] {
  const { name: environment } = written;
  const variables = written.changed((change) => {
    const text = change.before?.secret && !change.after?.isTemplate ? writtenText(written, change) : null;
    return text !== null && placeholderOf(text) !== null;
  });
  const message = `An empty value or a placeholder replaces the secret in ${listed(variables)} of ${environment}. Check the source of the new value.`;
  return aboutVariables({ code: 'PLACEHOLDER_REPLACES_SECRET', environment, variables, message });
}

/** Two names of the same write are intended, such as http_proxy and HTTP_PROXY. */
function ofCases(written: WrittenEnvironment): Warning[] {
  const { name: environment, inputs } = written;
  const added = written.changed(({ name, before }) => before === null && inputs.has(name));
  const changed = new Set(written.variables.map(({ name }) => name));
  const kept = new Map<string, string>();
  for (const cursor = added.length === 0 ? null : written.before()?.variables(); cursor?.next();)
    if (!changed.has(cursor.name) && !inputs.has(cursor.name)) kept.set(cursor.name.toUpperCase(), cursor.name);
  return added.flatMap((name): Warning[] => {
    const other = kept.get(name.toUpperCase());
    if (other === undefined) return [];
    const message = `${environment} already has ${other}, which keeps its value. ${name} differs only in case, and becomes a second variable.`;
    return [{ code: 'NAME_DIFFERS_IN_CASE', environment, variables: [name], message }];
  });
}

function ofUnmarkedSecrets(written: WrittenEnvironment): Warning[] {
  const { namespace, name: environment, snapshot } = written;
  // The warning must not depend on a value that the caller may not know.
  let after: ReturnType<WrittenEnvironment['after']> | undefined;
  const siblings = (name: string): string | undefined => {
    const variable = (after ??= written.after())?.variable(name);
    const isKnown = variable?.secret === false && !written.sight?.hidingsOf(environment)?.has(name);
    if (!isKnown || variable.details?.template) return undefined;
    return decodeUtf8(storedTextOf(snapshot.secrets, { namespace, environment }, variable));
  };
  const variables = written.changed((change) => {
    const text = change.after?.secret === false && !change.before?.secret ? writtenText(written, change) : null;
    // The references are missing from the text of a template, so only its form counts.
    return text !== null && looksLikeSecret(change.after!.isTemplate ? '' : change.name, text, siblings);
  });
  if (variables.length === 0) return [];
  const [looks, it] = variables.length === 1 ? ['looks like a secret', 'it'] : ['look like secrets', 'them'];
  const command = written.command('mark', environment, [...variables, '--secret']);
  const message = `${listed(variables)} ${looks}, but every viewer of ${environment} can read ${it}. To mark ${it}, run '${command}'.`;
  return [{ code: 'LOOKS_LIKE_SECRET', environment, variables, message, command }];
}

/** Null unless the new value is certainly that of the request. A restore in the same write can replace it by a stored secret. */
function writtenText(written: WrittenEnvironment, { name, after }: VariableChange): string | null {
  const { namespace, name: environment, inputs, sight, snapshot, restoredRevision } = written;
  const input = inputs.get(name);
  if (after === null || input?.value == null || input.facts?.isKept || restoredRevision !== undefined) return null;
  if ((after.origin || environment) !== environment || sight?.hidingsOf(environment)?.has(name)) return null;
  return decodeUtf8(storedTextOf(snapshot.secrets, { namespace, environment }, after.variable()));
}
