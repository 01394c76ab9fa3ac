import { InvalidArgumentError } from 'commander';

/** An alarm as an argument names it. */
export interface AlarmArgument {
  readonly kind: (typeof kinds)[number];
  /** 0: the alarm has no member. */
  readonly memberId: number;
}

// Not imported from the client, which is loaded only when a verb runs.
const kinds = [
  'state-diverged',
  'state-disagreed',
  'state-rotten',
  'space-low',
  'emergency-access',
  'audit-deleted-early',
  'emergency-write',
  'protection-changed',
  'protected-mirror-changed',
  'protected-person-invited',
  'backup-newer',
  'backups-lost',
  'frozen',
] as const;

/** Parses `KIND` or `KIND:MEMBER`, and adds the alarm to those of earlier arguments. */
export function alarmArgument(text: string, previous: readonly AlarmArgument[] = []): readonly AlarmArgument[] {
  const [kind, member, ...rest] = text.split(':');
  const known = kinds.find((one) => one === kind);
  const memberId = member === undefined ? 0 : /^[1-9]\d{0,9}$/.test(member) ? Number(member) : NaN;
  if (known === undefined || rest.length > 0 || !(memberId <= 0xffff_ffff)) {
    throw new InvalidArgumentError(
      `Write an alarm as KIND or KIND:MEMBER, such as state-rotten:3. Kinds are ${kinds.join(', ')}.`,
    );
  }
  return [...previous, { kind: known, memberId }];
}
