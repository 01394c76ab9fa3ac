import { metaKeys, readMembers, type ReadTables, type StateTransaction } from '@env-cli/keyspace';
import { equalBytes, unreachable } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import {
  type Alarm,
  type AlarmKind,
  decodeIntegrity,
  encodeIntegrity,
  type HashMark,
  type Integrity,
  isAboutState,
} from './integrity-row.ts';
import type { CommandResult } from '../results/command-result.ts';

type Bodies = Extract<CommandBody, { readonly kind: 'mark-hashes' | 'report-hashes' | 'raise-alarm' | 'clear-alarm' }>;

/** Number of marks that still accept reports. A member that was offline for longer is compared at the next mark. */
const marksMax = 4;

/**
 * Compares the states of the members. This is a part of the log, so all members reach the same result.
 *
 * `mark-hashes` marks an entry, and each member, learners included, reports the hashes of its state right after it. The state of
 * the majority is correct. Members with another state get the alarm `state-diverged`. If members differ and no state has a
 * majority, the alarm is `state-disagreed`. An alarm stays until an operator clears it.
 */
export class IntegrityCommands {
  readonly #transaction: StateTransaction;

  readonly #caches: { spaceLow: boolean };

  constructor(transaction: StateTransaction, caches: { spaceLow: boolean }) {
    this.#transaction = transaction;
    this.#caches = caches;
  }

  apply(body: Bodies): CommandResult {
    const { revision } = this.#transaction.progress;
    const integrity = readIntegrity(this.#transaction.tables);
    const changed = this.#changed(body, integrity);
    if (changed === null) return { kind: 'unchanged', revision };
    this.#transaction.putMeta('integrity', encodeIntegrity(changed));
    this.#caches.spaceLow = isSpaceLow(changed);
    return { kind: 'applied', revision };
  }

  #changed(body: Bodies, integrity: Integrity): Integrity | null {
    switch (body.kind) {
      case 'mark-hashes': {
        const mark = { index: this.#transaction.progress.appliedIndex + 1, reports: [] };
        // An entry has at most one mark.
        if (integrity.marks.at(-1)?.index === mark.index) return null;
        return { ...integrity, marks: [...integrity.marks, mark].slice(-marksMax) };
      }
      case 'report-hashes':
        return this.#reported(body, integrity);
      case 'raise-alarm':
        return this.#isMember(body.member) ? this.#raised(integrity, body.alarm, body.member, body.index) : null;
      case 'clear-alarm': {
        const alarms = integrity.alarms.filter(({ kind, member }) => kind !== body.alarm || member !== body.member);
        return alarms.length === integrity.alarms.length ? null : { ...integrity, alarms };
      }
      default:
        return unreachable(body);
    }
  }

  #reported(
    { index, member, hashes }: Extract<Bodies, { readonly kind: 'report-hashes' }>,
    integrity: Integrity,
  ): Integrity | null {
    const before = integrity.marks.find((mark) => mark.index === index);
    if (before === undefined || !this.#isMember(member) || before.reports.some((report) => report.member === member)) return null;
    // Copy the array: it is a view of the entry, which is valid only during its transaction.
    const reports = [...before.reports, { member, hashes: hashes.slice() }].filter((report) => this.#isMember(report.member));
    const mark = { index, reports };
    const marks = integrity.marks.map((one) => (one === before ? mark : one));
    const majorityHashes = majorityOf(mark, readMembers(this.#transaction.tables).length);
    let next: Integrity = { ...integrity, marks };
    if (majorityHashes === null) return allEqual(mark) ? next : (this.#raised(next, 'state-disagreed', 0, index) ?? next);
    // A later report has created a majority, so the alarm is obsolete.
    const alarms = next.alarms.filter((alarm) => alarm.kind !== 'state-disagreed' || alarm.index !== index);
    next = { ...next, alarms, agreedIndex: Math.max(integrity.agreedIndex, index) };
    for (const report of mark.reports) {
      if (!equalBytes(report.hashes, majorityHashes)) next = this.#raised(next, 'state-diverged', report.member, index) ?? next;
    }
    return next;
  }

  /** Null if the member already has this alarm. */
  #raised(integrity: Integrity, kind: AlarmKind, member: number, index: number): Integrity | null {
    if (integrity.alarms.some((alarm) => alarm.kind === kind && alarm.member === member)) return null;
    const alarm = { kind, member, index, raisedAtMs: this.#transaction.progress.peopleTimeMs };
    return { ...integrity, alarms: [...integrity.alarms, alarm] };
  }

  #isMember(member: number): boolean {
    return readMembers(this.#transaction.tables).some(({ memberId }) => memberId === member);
  }
}

/** Whether the alarm `space-low` is active. */
export function isSpaceLow({ alarms }: Integrity): boolean {
  return alarms.some(({ kind }) => kind === 'space-low');
}

/** The hash reports and alarms of the cluster. */
export function readIntegrity(tables: ReadTables): Integrity {
  const bytes = tables.get('meta', metaKeys.integrity);
  return bytes === undefined ? { marks: [], alarms: [], agreedIndex: 0 } : decodeIntegrity(bytes);
}

/**
 * The alarm that requires this member to stop. Null if the member can continue.
 *
 * A member stops if its state is wrong and most other members have no alarm. If half of the members or more have one, no member
 * stops: that would end the quorum, and the alarms themselves can be wrong.
 *
 * `repairedIndex` is the applied index of the state that replaced a wrong one, or 0. Alarms up to this index are about the old
 * state, and stay until an operator clears them. An active alarm prevents a second one of its kind, so this function also checks
 * the newer reports of the member.
 */
export function alarmRequiringStop(tables: ReadTables, memberId: number, repairedIndex = 0): Alarm | null {
  const integrity = readIntegrity(tables);
  const alarms = integrity.alarms.filter(isAboutState);
  const members = readMembers(tables).map((member) => member.memberId);
  // An alarm can belong to a member that was removed. It does not count.
  const accused = members.filter((id) => alarms.some(({ member }) => member === id));
  if (members.length - accused.length <= members.length / 2) return null;
  const own = alarms.filter(({ member }) => member === memberId);
  const newAlarm = own.find(({ index }) => index > repairedIndex);
  if (newAlarm !== undefined) return newAlarm;
  const [oldAlarm] = own;
  const divergedIndex = oldAlarm === undefined ? null : divergedSince(integrity, members.length, memberId, repairedIndex);
  return divergedIndex === null ? null : { ...oldAlarm!, kind: 'state-diverged', index: divergedIndex };
}

/**
 * Whether the state of a member is correct: its newest comparable report equals the majority. Without a comparable report, the
 * member must have no alarm.
 */
export function isInAgreement(tables: ReadTables, memberId: number): boolean {
  const { marks, alarms: all } = readIntegrity(tables);
  const alarms = all.filter(isAboutState);
  const count = readMembers(tables).length;
  for (const mark of marks.toReversed()) {
    const majorityHashes = majorityOf(mark, count);
    const own = mark.reports.find(({ member }) => member === memberId);
    if (majorityHashes !== null && own !== undefined) return equalBytes(own.hashes, majorityHashes);
  }
  return !alarms.some(({ member }) => member === memberId);
}

/** The first mark after `index` at which the report of a member differed from the majority, or null. */
function divergedSince({ marks }: Integrity, members: number, memberId: number, index: number): number | null {
  const differs = marks.find((mark) => {
    const majorityHashes = mark.index > index ? majorityOf(mark, members) : null;
    return (
      majorityHashes !== null &&
      mark.reports.some(({ member, hashes }) => member === memberId && !equalBytes(hashes, majorityHashes))
    );
  });
  return differs?.index ?? null;
}

/** The hashes that more than half of all members reported, or null. */
function majorityOf({ reports }: HashMark, members: number): Uint8Array | null {
  for (const { hashes } of reports) {
    if (reports.filter((other) => equalBytes(other.hashes, hashes)).length > members / 2) return hashes;
  }
  return null;
}

function allEqual({ reports }: HashMark): boolean {
  return reports.every(({ hashes }) => equalBytes(hashes, reports[0]!.hashes));
}

/** Raises an alarm that belongs to no member. If it is active already, it gets the present time, so that observers notice each cause. */
export function raiseAlarm(transaction: StateTransaction, kind: AlarmKind): void {
  const { tables, progress } = transaction;
  const integrity = readIntegrity(tables);
  const alarm = { kind, member: 0, index: progress.appliedIndex + 1, raisedAtMs: progress.peopleTimeMs };
  const alarms = [...integrity.alarms.filter((each) => each.kind !== kind), alarm];
  transaction.putMeta('integrity', encodeIntegrity({ ...integrity, alarms }));
}
