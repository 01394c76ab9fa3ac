// What a program must know to start a member.
export { exitCodes } from './base/options/exit-codes.ts';
export { withMemberSettings } from './base/process-settings.ts';
