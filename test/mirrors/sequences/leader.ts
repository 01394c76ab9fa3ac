import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';

import { readClusterIdentity } from '@env-cli/keyspace';
import { defaultOutboxLimits, type KeyedHash, type OpenProvider, OutboxWorker, TargetError } from '@env-cli/outbox';
import { hexOf } from '@env-cli/support';

import { plainSecrets } from '../../../apps/server/src/calls/secrets/secrets.ts';
import { MemberOutboxSource } from '../../../apps/server/src/features/mirrors/delivery/outbox-source.ts';
import { MemberReportSink } from '../../../apps/server/src/features/mirrors/delivery/report-sink.ts';
import type { Member } from '../../../apps/server/src/member/member.ts';
import type { Cluster } from '../../../libs/consensus/simulation/src/regions/cluster.ts';
import type { Scheduler } from '../../../libs/consensus/simulation/src/regions/scheduler.ts';

export const scanIntervalMs = 8_000;
/** The state can change before the worker gets the result of a read. */
const readMs = 2;

/** The real source ends a batch by the real clock, which a seed does not determine. */
class UnbatchedSource extends MemberOutboxSource {
  override snapshots(mirror: number, environments: readonly string[]): ReturnType<MemberOutboxSource['snapshots']> {
    return super.snapshots(mirror, environments.slice(0, 1));
  }
}

export function keyedHashOf({ name }: Cluster): KeyedHash {
  return (bytes) => createHmac('sha256', name).update(bytes).digest('hex');
}

/** Runs the mirror worker of a member, with its real source and reports, on a simulated cluster. Returns a function that kills it. */
export function startLeader(cluster: Cluster, scheduler: Scheduler, open: OpenProvider): () => void {
  const { clusterId, epoch } = readClusterIdentity(cluster.first.tables)!;
  let isAlive = true;
  const member: Pick<Member, 'read' | 'propose'> = {
    read: async (_need, work) => {
      const result = work(cluster.first.tables);
      await scheduler.sleep(readMs);
      return result;
    },
    propose: async ({ body }) => {
      await scheduler.sleep(cluster.commitMsMax);
      if (!isAlive) return new Promise(() => {});
      return { result: cluster.commit(body), appliedIndex: cluster.first.appliedIndex };
    },
  };
  const worker = new OutboxWorker({
    cluster: { clusterId: hexOf(clusterId), epoch },
    source: new UnbatchedSource(member as Member, plainSecrets),
    reports: new MemberReportSink(member as Member),
    imports: { import: () => assert.fail('no mirror imports drift') },
    open,
    hash: keyedHashOf(cluster),
    host: {
      nowMs: () => scheduler.nowMs,
      cpuMs: () => scheduler.nowMs,
      after: (delayMs, callback) => scheduler.after(delayMs, callback),
      random: () => 0.5,
      hasWrites: () => false,
      isBusy: () => false,
    },
    observer: {
      attempted: ({ environment, outcome, status }) =>
        scheduler.trace?.(`${cluster.name} ${environment} ${outcome} ${status.reason}`),
      alarm: ({ reason }) => scheduler.trace?.(`${cluster.name} ${reason}`),
      // The scan of a store that is down fails.
      transientError: ({ error }) =>
        error instanceof TargetError && error.class === 'unavailable' ? undefined : scheduler.fail(error),
    },
    limits: { ...defaultOutboxLimits, scanIntervalMs },
  });
  scheduler.spawn(worker.run());
  const unsubscribe = cluster.first.onApplied(() => worker.changed());
  // All entries of a simulated cluster have this term.
  worker.leadership({ term: 1 });
  return () => {
    isAlive = false;
    unsubscribe();
    worker.leadership(null);
  };
}
