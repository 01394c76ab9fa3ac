import { hexOf } from '@env-cli/support';

import type { Log } from '../../../base/observability/log.ts';
import type { OptionValues } from '../../../base/options/table.ts';
import { every, type Service } from '../../../base/services.ts';
import type { Member } from '../../../member/member.ts';
import type { AuditLog } from '../../audit/audit-log.ts';
import { AuditCopies, type RoundOutcome } from './audit-copies.ts';
import type { Destination } from './destination.ts';

/** What the copies of the audit files need from the backups. */
export interface BackupLink {
  /** With stores that no backup uses. */
  readonly destinations: readonly Destination[];
  /** The number of backups since the start. Each further one starts a round. */
  readonly takenCount: () => number;
  /** While it returns true, no copy is deleted. */
  readonly isHeld: () => boolean;
}

interface ScheduleOptions extends Pick<BackupLink, 'takenCount'> {
  readonly audit: Pick<AuditLog, 'end' | 'flush'>;
  readonly location: string;
  /** The least time in milliseconds between two rounds for new records, and before the retry of a failed one. */
  readonly pauseMs: number;
  readonly log: Pick<Log, 'error'>;
}

const tickMs = 1_000;
/** Maximum time in milliseconds between two rounds, because copies expire and a place can lose them. */
const roundIntervalMsMax = 3_600_000;
/** The time in milliseconds that a stop waits for the last copies. With the last backup, it stays below the minute that the service files allow. */
const lastCopiesMsMax = 15_000;

/** Copies the audit files of a standalone member to each of its backup places. Null for other members. */
export function auditCopyService(
  member: Member,
  audit: AuditLog,
  options: OptionValues,
  log: Log,
  { destinations, takenCount, isHeld }: BackupLink,
): Service<readonly AuditCopySchedule[]> | null {
  if (!options['server.standalone']) return null;
  const { 'audit.keep_size': keepBytes, 'backup.change_pause': pauseMs } = options;
  const clusterId = hexOf(member.identity.clusterId);
  return {
    start: () =>
      destinations.map((destination) => {
        const copies = new AuditCopies({ audit, clusterId, destination, keepBytes, isHeld, log });
        return new AuditCopySchedule(copies, { audit, location: destination.store.location, pauseMs, takenCount, log });
      }),
    stop: async (schedules) => void (await Promise.all(schedules.map((schedule) => schedule.stop()))),
  };
}

/** Starts a round of copies at the start, after new records, after each backup, and at the stop. */
class AuditCopySchedule {
  readonly #copies: AuditCopies;
  readonly #options: ScheduleOptions;
  readonly #abort = new AbortController();
  readonly #stopTicks = every(tickMs, () => this.#tick());
  #running: Promise<unknown> | null = null;
  /** The state at the start of the last round. */
  #last = { atMs: -Infinity, sequence: 0, takenCount: 0 };
  #outcome: RoundOutcome | 'failed' = 'unfinished';

  constructor(copies: AuditCopies, options: ScheduleOptions) {
    this.#copies = copies;
    this.#options = options;
  }

  /** Copies the last records. A failure is only logged, because the records are still in the data directory. */
  async stop(): Promise<void> {
    const { audit, location, log } = this.#options;
    this.#stopTicks();
    const copyAll = async (): Promise<void> => {
      await audit.flush();
      await this.#running;
      do await this.#round();
      while (this.#outcome === 'unfinished');
    };
    // A folder on a hanging disk ignores the signal.
    const late = Promise.withResolvers<'late'>();
    const timer = setTimeout(() => late.resolve('late'), lastCopiesMsMax);
    const isLate = (await Promise.race([copyAll(), late.promise])) === 'late';
    clearTimeout(timer);
    this.#abort.abort();
    if (isLate || this.#outcome !== 'finished')
      log.error(
        { folder: location },
        'the last audit records can be missing at the backup place. Keep the folder audit of the data directory',
      );
  }

  #tick(): void {
    if (this.#running === null && this.#isDue()) this.#running = this.#round().finally(() => (this.#running = null));
  }

  #isDue(): boolean {
    const { audit, pauseMs, takenCount } = this.#options;
    if (this.#outcome === 'unfinished' || takenCount() !== this.#last.takenCount) return true;
    const hasWork = this.#outcome !== 'finished' || audit.end.sequence !== this.#last.sequence;
    return performance.now() - this.#last.atMs >= Math.min(hasWork ? pauseMs : Infinity, roundIntervalMsMax);
  }

  async #round(): Promise<void> {
    const { audit, location, takenCount, log } = this.#options;
    const { signal } = this.#abort;
    this.#last = { atMs: performance.now(), sequence: audit.end.sequence, takenCount: takenCount() };
    try {
      signal.throwIfAborted();
      this.#outcome = await this.#copies.round(signal);
    } catch (error) {
      this.#outcome = 'failed';
      if (!signal.aborted)
        log.error({ folder: location, problem: (error as Error).message }, 'the audit files were not copied to the backup place');
    }
  }
}
