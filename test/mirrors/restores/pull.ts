import { hash } from 'node:crypto';

import type { Operation } from '@env-cli/environments';
import { readClusterIdentity } from '@env-cli/keyspace';
import { type MirrorRow, readMirrors } from '@env-cli/mirroring';
import { TargetError, userOwner } from '@env-cli/outbox';
import { hexOf } from '@env-cli/support';
import type { WriteRequest } from '@env-cli/wire';

import { plainSecrets } from '../../../apps/server/src/calls/secrets/secrets.ts';
import { type OpenEnvironment, planImport, type PlannedImport } from '../../../apps/server/src/features/clouds/store-import.ts';
import { contentOf } from '../../../apps/server/src/features/clouds/stored-content.ts';
import type { Cluster } from '../../../libs/consensus/simulation/src/regions/cluster.ts';
import { namespace, setOf } from '../../../libs/consensus/simulation/src/regions/commands.ts';
import { liveIn } from '../../../libs/consensus/simulation/src/regions/write-record.ts';
import { keyedHashOf } from '../sequences/leader.ts';
import type { Variable } from './model.ts';
import type { Target, TargetName } from './target.ts';

export function setVariableOf(environment: string, name: string, { value, secret }: Variable): Operation {
  return setOf(environment, name, value, { secret, hash: secret ? hash('sha256', value, 'buffer').subarray(0, 16) : null });
}

/** `cloud sync pull --mirrors NAME --overwrite --yes`, with the real import of a member. A store that is down is left out. */
export async function pull(
  cluster: Cluster,
  targets: ReadonlyMap<TargetName, Target>,
  { name, onlyLost }: { readonly name: TargetName; readonly onlyLost: boolean },
): Promise<Map<string, PlannedImport>> {
  const { tables } = cluster.first;
  const identity = readClusterIdentity(tables)!;
  const clusterId = hexOf(identity.clusterId);
  const context = { owner: { clusterId, mirror: userOwner }, hash: keyedHashOf(cluster), epoch: identity.epoch };
  const mirror = readMirrors(tables, namespace).find(({ definition }) => definition.name === name)!;
  const results = new Map<string, PlannedImport>();
  if (targets.get(name)!.isDown) return results;
  const listed = [...targets.get(name)!.objects.values()].filter(({ content }) => content !== null);
  for (const environment of new Set(listed.map((object) => object.environment).toSorted())) {
    const opened = async ({ definition }: MirrorRow): Promise<OpenEnvironment> => {
      const target = targets.get(definition.name as TargetName)!;
      return {
        clusterId,
        context,
        calls: { read: (call) => call(new AbortController().signal) },
        provider: target.open(context.hash),
        content: contentOf(await target.stored(environment)),
      };
    };
    const planned = await planImport(
      {
        read: (work) => Promise.resolve(work({ tables, secrets: plainSecrets })),
        open: (work) => opened(mirror).then(work),
        openOther: (other, work) =>
          opened(other).then(work, (error: unknown) => (error instanceof TargetError ? null : Promise.reject(error as Error))),
      },
      {
        namespace,
        environment,
        stored: environment,
        definition: mirror.definition,
        onlyLost,
        apply: true,
        overwrite: true,
        allowEmpty: false,
        reason: '',
        skipped: 'disabled',
      },
    );
    if (planned.write !== null) commit(cluster, environment, planned.write);
    results.set(environment, planned);
  }
  return results;
}

function commit(cluster: Cluster, environment: string, { operations, reason }: WriteRequest): void {
  const written = operations.flatMap(({ action }) =>
    action.case === 'set' || action.case === 'create' ? (action.value.variables ?? []) : [],
  );
  const secrets = new Set<string>();
  for (const cursor = liveIn(cluster, environment)?.variables(); cursor?.next();) if (cursor.secret) secrets.add(cursor.name);
  const sets = written.map(({ name, value, secret = secrets.has(name) }) => setVariableOf(environment, name, { value, secret }));
  const variables = sets.flatMap((operation) => (operation.kind === 'set' ? operation.variables : []));
  cluster.commit(
    { kind: 'write', conditions: [], operations: [{ kind: 'set', environment, createIfAbsent: true, variables }] },
    'admin',
    reason,
  );
}
