// The only place that reads sentences of env-cli.
//
// Versions up to 0.7.0 state these facts only in words. Those versions no longer change, so their words are no interface of today's code.
// Call these functions only if the field is absent. Add nothing here: a new fact needs a field.

import type { HoldCause, SilenceCause } from './causes.ts';

/** A status below feature level 8 has no place for a cause, so this list also has the two sentences that came after 0.7.0. */
const holdSentences: readonly (readonly [string, HoldCause])[] = [
  ['it was disabled at the target.', 'disabled'],
  ['it is newer than the restored backup.', 'newer'],
  ['it was removed from the target after the backup.', 'removed'],
  ['it comes from another variable, and the target is newer than the backup.', 'derived'],
  ['so the mirror changes nothing there for this one. To remove its variables', 'outranked-withdrawal'],
  ['has the same place at the target and needs more approvals', 'outranked-delivery'],
];

/** The cause in the error of a delivery, or in the reason of a stored status. */
export function releasedHoldCauseIn(reason: string): HoldCause | undefined {
  return holdSentences.find(([sentence]) => reason.includes(sentence))?.[1];
}

/** The key that the reason of a stored status is about. */
export function releasedKeyIn(reason: string): string | undefined {
  return /^(.+?): /s.exec(reason)?.[1];
}

/** The cause in the error of a `MemberReport`. */
export function releasedSilenceCauseIn(error: string): SilenceCause {
  if (/^cannot connect to |has this address now$|^the API address is not known/.test(error)) return 'no-api';
  return error.includes('Deadline exceeded') ? 'late' : 'other';
}

/** Whether the last line of a member's log is about a full disk. */
export function isReleasedDiskFull(line: string): boolean {
  return line.includes('Free space on this disk');
}

/** Whether `env-cli-server recover` has failed because the directory has no cluster. */
export function isReleasedWithoutCluster(stderr: string): boolean {
  return /was never bootstrapped|contain no cluster/.test(stderr);
}

/** Whether a warning about a rename says that a rule of a schema stays with the old name. */
export function isReleasedLeftRule(message: string, variable: string): boolean {
  return message.includes(` has a rule for ${variable},`);
}

/** The metadata `setting` of a refusal with the reason `INVALID_FIELD`. `text` is its problem, with a capital letter. */
export function releasedSettingIn(text: string): string | undefined {
  if (text.startsWith('Min ')) return 'min';
  return (
    /^Is not a valid target: the (?:option )?(\w+)/.exec(text)?.[1] ?? (/placement|slots/.test(text) ? 'follow_home' : undefined)
  );
}

/** Its metadata `short_problem`. */
export function releasedShortProblemIn(text: string): string {
  return text.replace(/^Is not a valid target: (?:the option \w+ )?/, '');
}

/** The lines about requests in the output of `env-cli-server restore`. */
export function releasedDroppedRequestsIn(stdout: string): string[] {
  return /^The restore drops .*(?:\n {2}.*)+/m.exec(stdout)?.[0].split('\n') ?? [];
}

/** Whether the error message of another region ends with a next step. */
export function hasReleasedNextStep(message: string): boolean {
  return message.includes('. ');
}
