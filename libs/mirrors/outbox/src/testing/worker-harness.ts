import { createHmac } from 'node:crypto';

import { defaultOutboxLimits, type OutboxLimits } from '../outbox-limits.ts';
import { OutboxWorker } from '../outbox-worker.ts';
import type { AttemptEvent, OutboxSource, ReportSink } from '../ports.ts';
import type { OpenProvider } from '../provider.ts';
import { FakeCloud } from './fake-cloud.ts';
import { FakeCluster } from './fake-cluster.ts';
import { FakeHost } from './fake-host.ts';

function hash(bytes: Uint8Array): string {
  return createHmac('sha256', 'a key').update(bytes).digest('hex');
}

/** The worker in one process of a member, and its notifications. */
export interface Process {
  readonly worker: OutboxWorker;
  readonly events: AttemptEvent[];
  readonly alarms: string[];
  readonly errors: string[];
  /** Disconnects the process from the cluster. It does not notice that another member becomes the leader. */
  readonly cut: () => void;
}

/** The cluster as a process sees it until it is disconnected. */
function reachedUntil(cluster: FakeCluster, cut: AbortSignal): OutboxSource & ReportSink {
  const reach = <T>(call: () => Promise<T>) => (cut.aborted ? Promise.reject(new Error('no leader')) : call());
  return {
    mirrors: () => reach(() => cluster.mirrors()),
    due: (...query) => reach(() => cluster.due(...query)),
    held: (...query) => reach(() => cluster.held(...query)),
    snapshots: (...query) => reach(() => cluster.snapshots(...query)),
    recentNames: (mirror, environment) => reach(() => cluster.recentNames(mirror, environment)),
    earlier: (...query) => reach(() => cluster.earlier(...query)),
    reported: (...query) => reach(() => cluster.reported(...query)),
    deliveredMs: (...query) => reach(() => cluster.deliveredMs(...query)),
    deliveryOf: (...query) => reach(() => cluster.deliveryOf(...query)),
    withheld: (...query) => reach(() => cluster.withheld(...query)),
    namesIn: (mirror, range) => reach(() => cluster.namesIn(mirror, range)),
    record: (mirror, change) => cluster.record(mirror, change),
    propose: (...reports) => reach(() => cluster.propose(...reports)),
  };
}

/** Workers with a fake cluster, store and clock. */
export class Harness {
  readonly host = new FakeHost();
  readonly cluster = new FakeCluster();
  readonly cloud = new FakeCloud();
  readonly workers: OutboxWorker[] = [];
  open: OpenProvider = this.cloud.open;

  start(limits: Partial<OutboxLimits> = {}, epoch = 1): Process {
    const cut = new AbortController();
    const events: AttemptEvent[] = [];
    const alarms: string[] = [];
    const errors: string[] = [];
    const worker = new OutboxWorker({
      cluster: { clusterId: 'c1', epoch },
      source: reachedUntil(this.cluster, cut.signal),
      reports: reachedUntil(this.cluster, cut.signal),
      imports: this.cluster,
      open: this.open,
      hash,
      host: this.host,
      observer: {
        attempted: (event) => events.push(event),
        alarm: ({ reason }) => alarms.push(reason),
        transientError: ({ doing }) => errors.push(doing),
      },
      limits: { ...defaultOutboxLimits, ...limits },
    });
    this.cluster.onChange(() => worker.changed());
    this.workers.push(worker);
    return { worker, events, alarms, errors, cut: () => cut.abort() };
  }

  /** Starts a worker with leadership that has waited for the last calls of the previous leader. */
  async startLeader(limits: Partial<OutboxLimits> = {}): Promise<Process> {
    const process = this.start(limits);
    process.worker.leadership({ term: this.cluster.term });
    await this.host.advance(1_100);
    return process;
  }

  /** Resolves when no delivery is pending. */
  settled(id = 1): Promise<void> {
    return this.host.until(() => this.cluster.dueOf(id).length === 0);
  }
}
