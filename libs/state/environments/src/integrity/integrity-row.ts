import { assert, ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

/** Kinds of alarms in the order of their codes, from 1. Append new kinds, with a new feature level. */
export const alarmKinds = [
  /** At some log index, the state of this member differs from the state of the majority. */
  'state-diverged',
  /** At some log index, members have different states and no state has a majority. The correct state is unknown. */
  'state-disagreed',
  /** Rows on the disk of a member do not match the hashes that were calculated when they were written. */
  'state-rotten',
  /** The state has reached {@link spaceLowPercent} of the quota. This alarm belongs to no member. */
  'space-low',
  /** An operator with access to the disk of this member became an administrator. Feature level 3. */
  'emergency-access',
  /** A member deleted audit records before their time, because they exceeded its space for them. Feature level 3. */
  'audit-deleted-early',
  /** The leader has frozen a dependent. This alarm belongs to no member, and ends when no environment is frozen. Feature level 4. */
  'frozen',
  /** An administrator wrote to a protected environment without a request. This alarm belongs to no member. Feature level 5. */
  'emergency-write',
  /** An administrator changed or removed a protection. This alarm belongs to no member. Feature level 5. */
  'protection-changed',
  /** An administrator changed the delivery of a protected environment. This alarm belongs to no member. Feature level 6. */
  'protected-mirror-changed',
  /** An administrator created a login link for a person whom a protection lists. This alarm belongs to no member. Feature level 8. */
  'protected-person-invited',
  /** This leader found a backup with a newer state than its own. Mirrors and backups wait. Feature level 9. */
  'backup-newer',
  /** The last backup that this member stored is gone, and no later one exists. Feature level 9. */
  'backups-lost',
] as const;

export type AlarmKind = (typeof alarmKinds)[number];

/** Whether an alarm says that the state of its member can be wrong. */
export function isAboutState({ kind }: Pick<Alarm, 'kind'>): boolean {
  return kind === 'state-diverged' || kind === 'state-disagreed' || kind === 'state-rotten';
}

/** A fault that an operator must check. The alarm stays until an operator clears it. */
export interface Alarm {
  readonly kind: AlarmKind;
  /** The member with the fault, or 0 if the alarm belongs to no member. */
  readonly member: number;
  /** The log index at which the fault was found. */
  readonly index: number;
  /** Displayed cluster time in milliseconds since 1970. */
  readonly raisedAtMs: number;
}

/** The state hashes of the members right after one entry. */
export interface HashMark {
  readonly index: number;
  /** One report for each member, in the order of arrival. */
  readonly reports: readonly { readonly member: number; readonly hashes: Uint8Array }[];
}

/** The row `integrity` of `meta`. */
export interface Integrity {
  /** Oldest first. */
  readonly marks: readonly HashMark[];
  readonly alarms: readonly Alarm[];
  /** The newest entry after which a majority of all members had the same state. 0 if there is none. */
  readonly agreedIndex: number;
}

const format = 1;

/** Format u8, agreed index, the marks (index, reports: member, hashes), the alarms (kind u8, member, index, time). */
export function encodeIntegrity({ marks, alarms, agreedIndex }: Integrity): Uint8Array {
  const writer = new ByteWriter(512).u8(format).varint(agreedIndex).varint(marks.length);
  for (const { index, reports } of marks) {
    writer.varint(index).varint(reports.length);
    for (const { member, hashes } of reports) writer.u32(member).bytes(hashes);
  }
  writer.varint(alarms.length);
  for (const { kind, member, index, raisedAtMs } of alarms) {
    writer.u8(codeOfAlarm(kind)).u32(member).varint(index).varint(raisedAtMs);
  }
  return writer.take();
}

/** Decodes the result of {@link encodeIntegrity}. */
export function decodeIntegrity(bytes: Uint8Array): Integrity {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('the row "integrity" of the table "meta" has an unknown format');
  const agreedIndex = reader.varint();
  const marks: HashMark[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const index = reader.varint();
    const reports: HashMark['reports'][number][] = [];
    for (let more = reader.varint(); more > 0; more--) reports.push({ member: reader.u32(), hashes: reader.bytes().slice() });
    marks.push({ index, reports });
  }
  const alarms: Alarm[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const kind = alarmOfCode(reader.u8());
    alarms.push({ kind, member: reader.u32(), index: reader.varint(), raisedAtMs: reader.varint() });
  }
  reader.end();
  return { marks, alarms, agreedIndex };
}

export function codeOfAlarm(kind: AlarmKind): number {
  const place = alarmKinds.indexOf(kind);
  assert(place >= 0, 'an alarm has a known kind');
  return place + 1;
}

export function alarmOfCode(code: number): AlarmKind {
  const kind = alarmKinds[code - 1];
  if (kind === undefined) throw new MalformedBytes(`${code} is not the code of an alarm (1 to ${alarmKinds.length})`);
  return kind;
}
