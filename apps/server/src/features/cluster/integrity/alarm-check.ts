import { alarmRequiringStop } from '@env-cli/environments';

import { StartRefused } from '../../../base/options/exit-codes.ts';
import type { Member } from '../../../member/member.ts';
import { readAtStart } from '../../../member/read-at-start.ts';
import { stopMessage } from './alarm-messages.ts';

/**
 * Throws if the state of this member contains an alarm that requires it to stop. Until the member stopped again, it would return
 * wrong results. `repairedIndex`: see `alarmRequiringStop`.
 */
export async function refuseMemberWithAlarm(member: Member, repairedIndex = 0): Promise<void> {
  const alarm = await readAtStart(member, (tables) => alarmRequiringStop(tables, member.identity.memberId, repairedIndex));
  if (alarm !== null) throw new StartRefused('data', `[state-wrong] ${stopMessage(alarm)}`);
}
