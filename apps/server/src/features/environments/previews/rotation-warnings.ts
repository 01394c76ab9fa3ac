import { rotatedIn } from '@env-cli/editing';
import { environmentKeyBytes, EnvironmentRow, readChange, readProgress, type VariableChange } from '@env-cli/keyspace';
import { decodeUtf8, equalBytes } from '@env-cli/support';

import { plaintextOf } from '../../../calls/secrets/secrets.ts';
import type { NameUsers } from './name-users.ts';
import { aboutVariables, listed, type Warning } from './warning.ts';
import type { WrittenEnvironment } from './written-environment.ts';

/** The newest changes of an environment that are searched for the writes of a rotator. */
const changesMax = 100;

/** The history needs no right for the state of the rotation. The search for that state costs more, so it runs only if a doubt remains. */
export function warningsOfRotations(written: WrittenEnvironment, users: NameUsers): Warning[] {
  const { name: environment } = written;
  const replaced = written.changed((change) => change.before?.origin === '' && replacesValue(written, change));
  if (replaced.length === 0 || written.change?.kind !== 'updated') return [];
  const { rotated, isCertain } = rotatedByHistory(written);
  if (!isCertain) for (const name of users.rotatedVariables(environment)) rotated.add(name);
  const variables = replaced.filter((name) => rotated.has(name));
  const message =
    `A rotation writes ${listed(variables)} in ${environment}. After another change, programs may no longer log in, and the rotation stops. ` +
    "To replace the credential, use 'env-cli rotate' with --now.";
  return aboutVariables({ code: 'ROTATED_VARIABLE', environment, variables, message, needsConfirmation: true });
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

/** The variables whose last change was by a rotator. */
function rotatedByHistory({ snapshot: { tables }, namespace, name }: WrittenEnvironment): {
  readonly rotated: Set<string>;
  readonly isCertain: boolean;
} {
  const [seen, rotated] = [new Set<string>(), new Set<string>()];
  const { floor } = readProgress(tables);
  let position = new EnvironmentRow(namespace, name, tables.get('environments', environmentKeyBytes(namespace, name))!)
    .newestChange;
  let hasRotation = false;
  for (let count = 0; position.revision > floor && count < changesMax; count++) {
    const change = readChange(tables, position);
    if (change === null) break;
    const variables = [...change.variableChanges()]
      .filter(({ after }) => after?.origin === '')
      .map((each) => ({ name: each.name, after: {} }));
    for (const variable of rotatedIn({ revision: change.revision, reason: decodeUtf8(change.reason), variables })) {
      hasRotation = true;
      if (!seen.has(variable)) rotated.add(variable);
    }
    if (change.kind === 'created') return { rotated, isCertain: !hasRotation && change.previous.revision === 0 };
    for (const variable of variables) seen.add(variable.name);
    position = change.previous;
  }
  return { rotated, isCertain: false };
}
