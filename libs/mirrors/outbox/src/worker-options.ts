import type { OutboxLimits } from './outbox-limits.ts';
import type { Host, ImportSink, OutboxObserver, OutboxSource, ReportSink } from './ports.ts';
import type { KeyedHash, OpenProvider } from './provider.ts';

/** The parts of an outbox worker. */
export interface OutboxWorkerOptions {
  /** The cluster ID (16 bytes in hexadecimal digits) and the epoch in the stamps of this cluster. */
  readonly cluster: { readonly clusterId: string; readonly epoch: number };
  readonly source: OutboxSource;
  readonly reports: ReportSink;
  readonly imports: ImportSink;
  readonly open: OpenProvider;
  readonly hash: KeyedHash;
  readonly host: Host;
  readonly observer: OutboxObserver;
  readonly limits: OutboxLimits;
}
