import { formatCount } from '@env-cli/support';

import type { MemberReport } from './facts.ts';

/** The command refuses while a leader serves, and its plan names the data that it would take. */
const planRecovery = 'env-cli cluster restore FOLDER --machines HOSTS --dry-run';

/** What to do if too few voters run to elect a leader. Null if enough run. A replacement cannot help, because it needs a leader. */
export function lostMajorityOf(reports: readonly MemberReport[]): { readonly message: string; readonly command: string } | null {
  const voters = reports.filter(({ member }) => member.role !== 'learner');
  const running = voters.filter(({ member, status }) => status !== null || member.connected).length;
  if (voters.length === 0 || running > voters.length / 2) return null;
  const message =
    `Only ${running} of ${formatCount(voters.length, 'voter')} can be reached. If the others still have their disks, start them and check the network. ` +
    'If they are lost, rebuild the cluster from the remaining data: see "A lost majority" in docs/operate/operating.md.';
  return { message, command: planRecovery };
}
