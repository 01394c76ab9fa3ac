import { type AlarmKind, commandLevel, type CommandBody, readIntegrity } from '@env-cli/environments';
import { readProgress } from '@env-cli/keyspace';
import { backupsIn, highestMarked, type HistoryMark, isFromFuture, type StoredBackup } from '@env-cli/provider-registry';

import type { Log } from '../../../base/observability/log.ts';
import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { localReadNeed } from '../../../calls/secrets/keyring-proposals.ts';
import { epochOfRestore } from '../../../member/bootstrap/first-entry.ts';
import { type Member, MemberUnavailable } from '../../../member/member.ts';
import type { BackupRecord } from './backup-record.ts';

export interface GuardOptions {
  readonly record: BackupRecord;
  /** Whether only this member writes the backups of its history. */
  readonly isStandalone: boolean;
  readonly log: Pick<Log, 'error' | 'warn'>;
  readonly nowMs: () => number;
}

const proposalTimeoutMs = 10_000;

/** The number of losses that the record keeps for each place. */
const gapsMax = 100;

export const heldProblem = "a backup has a newer state than this cluster, so mirrors and backups wait. See 'env-cli doctor'";

/**
 * Compares the backups at each place with the history of the leader, and raises the alarms `backup-newer` and `backups-lost`
 * (docs/decisions/0177-backups-and-histories.md).
 */
export class HistoryGuard {
  readonly #member: Member;
  readonly #options: GuardOptions;
  /** By place, the backup beyond this history in its last list. */
  readonly #newer = new Map<string, StoredBackup>();
  /** The places that have lost backups while the feature level had no alarm for that. */
  readonly #lost = new Set<string>();
  #isAlarmed = false;
  /** `index`: the highest one that a backup of an earlier leader can have. Null until it is read. */
  #leadership: { index: number | null } | null = null;

  constructor(member: Member, options: GuardOptions) {
    this.#member = member;
    this.#options = options;
  }

  get rank(): number {
    return this.#options.record.rankAt(this.#member.identity.epoch);
  }

  /** Stands for the present leadership of this member. Null on a follower. */
  get leadership(): object | null {
    return this.#leadership;
  }

  /** Whether this leader has read the alarms. */
  get isCurrent(): boolean {
    return (this.#leadership?.index ?? null) !== null;
  }

  /** Whether mirrors, backups and the retention must wait for an administrator. */
  get isHeld(): boolean {
    return this.#isAlarmed || this.#newer.size > 0;
  }

  findingsAt(location: string): { readonly newerBackup: string | undefined; readonly hasLostBackups: boolean } {
    return { newerBackup: this.#newer.get(location)?.url, hasLostBackups: this.#lost.has(location) };
  }

  /** Call it when this member gains or loses leadership. */
  lead(isLeader: boolean): void {
    this.#leadership = isLeader ? { index: null } : null;
    this.#newer.clear();
  }

  /** Reads whether the alarm is active. Call it periodically. Rejects with {@link MemberUnavailable}. */
  async refresh(): Promise<void> {
    const leadership = this.#leadership;
    // After a strong read, the state contains the first entry of this leader.
    const kind = leadership?.index === null ? 'strong' : 'any';
    await this.#member.read({ ...localReadNeed(), freshness: { kind } }, (tables) => {
      this.#isAlarmed = readIntegrity(tables).alarms.some((alarm) => alarm.kind === 'backup-newer');
      if (leadership !== null) leadership.index ??= readProgress(tables).appliedIndex - 1;
    });
  }

  /**
   * Lists a place with `list`, and judges the result. Returns the backups, and whether the place has lost some. Rejects with the error
   * of `list`, and with {@link MemberUnavailable}.
   */
  async compare(
    location: string,
    list: () => Promise<StoredBackup[]>,
  ): Promise<{ readonly backups: StoredBackup[]; readonly isLost: boolean }> {
    const { record, isStandalone, log } = this.#options;
    const leadership = this.#leadership;
    await this.refresh();
    const backups = await list();
    const highest = highestMarked(backups)?.mark;
    // Other members have written these backups. One of them may have received the command to overrule.
    if (!isStandalone && highest?.epoch === this.#member.identity.epoch) {
      if (highest.rank > this.rank) await record.raiseRank(highest.rank);
      const isUnknown = (mark: HistoryMark | null): boolean => mark?.rank === this.rank && mark.index > record.at(location).index;
      // A member knows each backup that it has stored, unless its disk was rolled back.
      const isRolledBack = backups.some(({ mark }) => isUnknown(mark) && mark?.memberId === this.#member.identity.memberId);
      if (isUnknown(highest) && !isRolledBack && highest.index <= (leadership?.index ?? 0))
        await record.update(location, { index: highest.index, takenAtMs: 0 });
    }
    const newer = record.newerIn(location, backups, this.#member.identity.epoch);
    if (newer !== undefined) {
      // The backups of a later leader are no other history.
      await this.#confirm(leadership);
      if (!this.#newer.has(location)) log.error({ file: newer.url }, heldProblem);
      this.#newer.set(location, newer);
      await this.#raise('backup-newer');
      return { backups, isLost: false };
    }
    this.#newer.delete(location);
    const { stored, index, takenAtMs, gaps } = record.at(location);
    const isLost = stored !== '' && this.#lacks(stored, backups);
    if (isLost) {
      log.error({ folder: location, file: stored }, 'the place for backups has lost the last backup of this member');
      this.#lost.add(location);
    }
    if (this.#lost.has(location) && (await this.#raise('backups-lost'))) this.#lost.delete(location);
    // The time in the name of a backup has no milliseconds.
    const gap = { index, takenAtMs, untilMs: Math.floor(this.#options.nowMs() / 1_000) * 1_000 };
    if (isLost) await record.update(location, { stored: '', ...(isStandalone && { gaps: [...gaps, gap].slice(-gapsMax) }) });
    return { backups, isLost };
  }

  /**
   * Records a backup before and after `add` stores it. `leadership` is from before its copy. Rejects if that has ended, because a copy
   * with entries of the next leader would look like another history to that leader.
   */
  async store(
    location: string,
    { name, index }: { readonly name: string; readonly index: number },
    leadership: object | null,
    add: (rank: number) => Promise<void>,
  ): Promise<void> {
    const { record, isStandalone } = this.#options;
    await this.#confirm(leadership);
    const takenAtMs = isStandalone ? Math.max(record.at(location).takenAtMs, backupsIn([name], '')[0]!.takenAtMs) : 0;
    await record.update(location, { index, takenAtMs });
    await add(this.rank);
    await record.update(location, { stored: name });
  }

  /** Ranks this history above the newer ones in the last lists, and ends the hold. */
  async overrule(): Promise<void> {
    const ranks = Array.from(this.#newer.values(), ({ mark }) => mark!.rank);
    const alarms = await this.#alarmsOf('backup-newer');
    if (ranks.length === 0 && alarms.length === 0) return;
    // As that of a restore, the rank is also above earlier histories whose backups are out of sight.
    await this.#options.record.raiseRank(epochOfRestore(Math.max(this.rank, ...ranks), this.#options.nowMs(), 0));
    for (const { member } of alarms) await this.#propose({ kind: 'clear-alarm', alarm: 'backup-newer', member });
    this.#newer.clear();
    this.#isAlarmed = false;
    this.#options.log.warn('an administrator has overruled the newer backups');
  }

  /** The retention of another leader deletes a backup only after it has stored a later one. */
  #lacks(stored: string, backups: readonly StoredBackup[]): boolean {
    const { takenAtMs } = backupsIn([stored], '')[0]!;
    const nowMs = this.#options.nowMs();
    return !backups.some((backup) => backup.name === stored || (backup.takenAtMs > takenAtMs && !isFromFuture(backup, nowMs)));
  }

  async #confirm(leadership: object | null): Promise<void> {
    await this.#member.read({ ...localReadNeed(), freshness: { kind: 'strong' } }, () => null);
    if (leadership === null || leadership !== this.#leadership)
      throw new MemberUnavailable('no-leader', 'this member is no longer the leader');
  }

  /** Returns false if the feature level has no such alarm. */
  async #raise(alarm: AlarmKind): Promise<boolean> {
    const { memberId: member, appliedIndex: index, featureLevel } = this.#member.view();
    const body = { kind: 'raise-alarm', alarm, member, index } as const;
    if (featureLevel < commandLevel(body)) return false;
    if (!(await this.#alarmsOf(alarm)).some((active) => active.member === member)) await this.#propose(body);
    await this.refresh();
    return true;
  }

  async #alarmsOf(kind: AlarmKind): Promise<{ readonly member: number }[]> {
    return (await this.#member.read(localReadNeed(), readIntegrity)).alarms.filter((alarm) => alarm.kind === kind);
  }

  async #propose(body: CommandBody): Promise<void> {
    const principal = `member ${this.#member.identity.memberId}`;
    await this.#member.propose(internalProposal(body, { principal }), performance.now() + proposalTimeoutMs);
  }
}
