import { type AccessEdit, originsLevel } from '@env-cli/access';
import type { CommandBody } from '@env-cli/environments';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { loginIdOf, serviceTokenIdOf } from '../../calls/rights/token-proofs.ts';
import type { Member } from '../../member/member.ts';

/** The command for a caller's change of the rules. It names the caller's credential, so that a revocation finds the new rows. */
export function accessChangeOf(
  member: Member,
  context: CallContext,
  edits: readonly AccessEdit[],
  version: number | null,
): CommandBody {
  const via = loginIdOf(context) || serviceTokenIdOf(context);
  return { kind: 'change-access', version, edits, ...(member.view().featureLevel >= originsLevel && { via }) };
}
