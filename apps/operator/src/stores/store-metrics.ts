import { Gauge, type Registry } from 'prom-client';

import type { ObjectName } from '../kube/resource.ts';
import type { Store } from './store-access.ts';
import { durationMs } from './units.ts';

/** Series that exist also while all members are down, so that alerts can rely on them. */
export class StoreMetrics {
  readonly #members: Gauge;
  readonly #backupTime: Gauge;
  readonly #backupInterval: Gauge;

  constructor(registry: Registry) {
    const gauge = (name: string, help: string): Gauge =>
      new Gauge({ name, help, labelNames: ['namespace', 'store'], registers: [registry] });
    this.#members = gauge('env_cli_store_members', 'Intended number of voters.');
    this.#backupTime = gauge(
      'env_cli_backup_last_timestamp_seconds',
      'End of the last backup that was restored as a test; 0 before the first.',
    );
    this.#backupInterval = gauge('env_cli_backup_interval_seconds', 'Intended time between two backups.');
  }

  update({ namespace, name }: ObjectName, store: Store | null): void {
    const series = { namespace, store: name };
    for (const gauge of [this.#members, this.#backupTime, this.#backupInterval]) gauge.remove(series);
    if (store === null || store.spec.external) return;
    const { spec, status } = store;
    this.#members.set(series, spec.members);
    // Members report their uploads under the same names. A successful Job must not hide a failed upload.
    if (!spec.backup.enabled || spec.backup.url) return;
    this.#backupTime.set(series, status?.lastRestoreProved ? Date.parse(status.lastRestoreProved) / 1_000 : 0);
    this.#backupInterval.set(series, durationMs(spec.backup.interval) / 1_000);
  }
}
