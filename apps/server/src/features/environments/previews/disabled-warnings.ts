import { parseReason } from '@env-cli/editing';
import { getEnvironment } from '@env-cli/environments';
import { decodeStatus, readDelivery } from '@env-cli/mirroring';
import { decodeUtf8, equalBytes } from '@env-cli/support';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { plaintextOf } from '../../../calls/secrets/secrets.ts';
import type { NameUsers } from './name-users.ts';
import { aboutVariables, listed, type Warning } from './warning.ts';
import type { WrittenEnvironment } from './written-environment.ts';

/** Disabled values that one preview looks for. */
const valuesMax = 16;

interface DisabledValue {
  readonly mirror: string;
  readonly environment: string;
  readonly name: string;
  readonly value: Uint8Array;
}

/** About a rename, a move or a copy of a value that was disabled at a target. The result shows equality, so it needs `reveal` on both sides. */
export function warningsOfDisabledValues(snapshot: Snapshot, named: readonly WrittenEnvironment[], users: NameUsers): Warning[] {
  const receivers = named.filter(
    (each) => each.change && each.allows('reveal') && users.mirrorsOf(each.name, each.change.labelsAfter()).length > 0,
  );
  if (receivers.length === 0) return [];
  const { namespace, change } = receivers[0]!;
  const sources = new Set([...named.map(({ name }) => name), parseReason(decodeUtf8(change!.reason)).copiedFrom ?? []].flat());
  const disabled = [...sources]
    .filter((name) => snapshot.rights.allows('reveal', { namespace, name }))
    .flatMap((name) => disabledValuesOf(snapshot, namespace, name, users))
    .slice(0, valuesMax);
  return disabled.flatMap((source) =>
    receivers.flatMap((written) => {
      const { name: environment } = written;
      const variables = written.changed(
        ({ name, after }) =>
          after?.origin === '' &&
          !(environment === source.environment && name === source.name) &&
          !written.sight?.hidingsOf(environment)?.has(name) &&
          equalBytes(plaintextOf(snapshot.secrets, { namespace, environment }, after), source.value),
      );
      const message =
        `${source.name} of ${source.environment} is disabled at the target of the mirror ${source.mirror}, as after a leak. ` +
        `The write gives the same value to ${listed(variables)} in ${environment}, where a mirror can make it readable again. Set a new value first.`;
      return aboutVariables({ code: 'MIRROR_CHANGES', environment, variables, message, needsConfirmation: true });
    }),
  );
}

/** The present values that the last report of a mirror calls disabled. */
function disabledValuesOf(
  { tables, secrets }: Snapshot,
  namespace: string,
  environment: string,
  users: NameUsers,
): DisabledValue[] {
  const found = getEnvironment(tables, { namespace, name: environment, revision: null });
  if (found.kind !== 'found') return [];
  const values: DisabledValue[] = [];
  for (const { id, definition } of users.mirrorsOf(environment, found.environment.labels())) {
    const failed = readDelivery(tables, id, environment)?.failed;
    if (failed == null || failed.detail.length === 0) continue;
    const { variables, others } = decodeStatus(failed.detail);
    const byName = new Map(variables.map((each) => [each.variable, each]));
    const cursor = found.environment.variables();
    while (cursor.next() && values.length < valuesMax) {
      const { name } = cursor;
      if (cursor.changedRevision > failed.revision || (byName.get(name) ?? others).cause !== 'disabled') continue;
      values.push({
        mirror: definition.name,
        environment,
        name,
        value: plaintextOf(secrets, { namespace, environment }, cursor),
      });
    }
  }
  return values;
}
