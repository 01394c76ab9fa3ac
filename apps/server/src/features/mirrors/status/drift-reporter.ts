import type { AttemptEvent, MirrorRecord } from '@env-cli/outbox';

import type { Log } from '../../../base/observability/log.ts';
import type { Audit } from '../../../calls/audit/audit.ts';
import { driftRecordsOf } from '../../audit/mirror-deliveries.ts';
import { DriftHistory } from './drift-history.ts';

/** Reports drift to the log, the audit log, the metrics and the status. */
export class DriftReporter {
  readonly history = new DriftHistory();
  readonly #log: Log;
  readonly #audit: Audit;
  readonly #counts = new Map<number, { repaired: number; reported: number }>();

  constructor(log: Log, audit: Audit) {
    this.#log = log;
    this.#audit = audit;
  }

  attempted(event: AttemptEvent): void {
    const { mirror, environment } = event;
    for (const drift of this.history.add(event, Date.now())) {
      const { key, variables, deleted, repaired } = drift;
      this.#countsOf(mirror.id)[repaired ? 'repaired' : 'reported']++;
      this.#log.warn(
        {
          mirror: mirror.definition.name,
          namespace: mirror.namespace,
          environment,
          object: key,
          names: variables.join(','),
          deleted,
        },
        repaired ? 'a mirror repaired drift' : 'a mirror found drift and kept it',
      );
      for (const record of driftRecordsOf(event, drift)) this.#audit.record(record);
    }
  }

  /** The counters of the existing mirrors. They start at 0, so that the first repair is an increase. */
  figures(mirrors: readonly Pick<MirrorRecord, 'id' | 'namespace' | 'definition'>[]): Record<string, number> {
    const ids = new Set(mirrors.map(({ id }) => id));
    for (const id of this.#counts.keys()) if (!ids.has(id)) this.#counts.delete(id);
    this.history.retain(ids);
    return Object.fromEntries(
      mirrors.flatMap(({ id, namespace, definition }) =>
        Object.entries(this.#countsOf(id)).map(([outcome, count]) => [
          `mirror_drift_total{mirror="${namespace}/${definition.name}",outcome="${outcome}"}`,
          count,
        ]),
      ),
    );
  }

  #countsOf(id: number) {
    if (!this.#counts.has(id)) this.#counts.set(id, { repaired: 0, reported: 0 });
    return this.#counts.get(id)!;
  }
}
