import { parseReason } from '@env-cli/editing';
import {
  type ChangeReader,
  environmentKeyBytes,
  EnvironmentRow,
  hasOtherValue,
  readChange,
  readProgress,
  type VariableChange,
} from '@env-cli/keyspace';
import { decodeUtf8, equalBytes } from '@env-cli/support';

import { plaintextOf } from '../../../calls/secrets/secrets.ts';
import type { NameUsers } from './name-users.ts';
import { aboutVariables, commandOf, listed, type Warning } from './warning.ts';
import type { WrittenEnvironment } from './written-environment.ts';

/** The newest changes of an environment that are searched for the writes of a rotator. */
const changesMax = 100;

/** The history needs no right for the state of the rotation. The search for that state costs more, so it runs only if a doubt remains. */
export function warningsOfRotations(written: WrittenEnvironment, users: NameUsers): Warning[] {
  const { name: environment } = written;
  const changed = written.changed((change) => change.before?.origin === '' && replacesValue(written, change));
  const replaced = [
    ...new Set([...(written.change?.kind === 'updated' ? changed : []), ...rewrittenSecrets(written)]),
  ].toSorted();
  if (replaced.length === 0) return [];
  const { rotated, isCertain } = rotatedByHistory(written);
  if (!isCertain) for (const name of users.rotatedVariables(environment)) rotated.add(name);
  const variables = replaced.filter((name) => rotated.has(name));
  const [state] = isCertain || variables.length === 0 ? [] : users.statesOf(environment);
  const command = state ? commandOf(written.namespace, ['get', state.name]) : '';
  const message =
    `A rotation writes ${listed(variables)} in ${environment}. After another change, programs may no longer log in, and the rotation stops. ` +
    "To replace the credential, use 'env-cli rotate' with --now." +
    (command && ` To see its state, run '${command}'.`);
  return aboutVariables({ code: 'ROTATED_VARIABLE', environment, variables, message, command, needsConfirmation: true });
}

/** Without the right `reveal`, the result must not depend on whether two secrets are equal. */
function replacesValue(written: WrittenEnvironment, { name, before, after }: VariableChange): boolean {
  const input = written.inputs.get(name);
  if (after === null) return true;
  if (input !== undefined && (input.value === null || input.facts?.isKept)) return false;
  if (after.origin !== '' || ((before!.secret || after.secret) && !written.allows('reveal'))) return true;
  if (written.sight?.hidingsOf(written.name)?.has(name)) return true;
  const place = { namespace: written.namespace, environment: written.name };
  return !equalBytes(plaintextOf(written.snapshot.secrets, place, before!), plaintextOf(written.snapshot.secrets, place, after));
}

/** For a caller without the right `reveal`, a restore replaces each secret that was written since, even by an equal value. */
function rewrittenSecrets(written: WrittenEnvironment): string[] {
  const { restoredRevision } = written;
  if (restoredRevision === undefined || written.allows('reveal') || written.after() === null) return [];
  const names: string[] = [];
  for (const cursor = written.before()?.variables(); cursor?.next() === true;)
    if (cursor.secret && cursor.origin === '' && cursor.changedRevision > restoredRevision) names.push(cursor.name);
  return names;
}

/** The variables whose present values a rotator has written. */
function rotatedByHistory({ snapshot: { tables }, namespace, name }: WrittenEnvironment): {
  readonly rotated: Set<string>;
  readonly isCertain: boolean;
} {
  const changes: ChangeReader[] = [];
  const { floor } = readProgress(tables);
  let position = new EnvironmentRow(namespace, name, tables.get('environments', environmentKeyBytes(namespace, name))!)
    .newestChange;
  while (position.revision > floor && changes.length < changesMax) {
    const change = readChange(tables, position);
    if (change === null) break;
    changes.unshift(change);
    position = change.previous;
  }
  const reasons = changes.map(({ reason }) => parseReason(decodeUtf8(reason)));
  const first = reasons.findIndex(({ isRotation }) => isRotation);
  const rotated = new Set<string>();
  for (let at = first; at >= 0 && at < changes.length; at++)
    for (const { name: variable, before, after } of changes[at]!.variableChanges()) {
      if (reasons[at]!.isRotation && after?.origin === '') rotated.add(variable);
      else if (hasOtherValue(before, after)) rotated.delete(variable);
    }
  return { rotated, isCertain: first < 0 && position.revision === 0 && reasons[0]?.movedFrom === undefined };
}
