import type { Client, MembersAnswer } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { type ClusterFolder, type FolderEdits, markerEdit } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes } from '../../../errors/cli-error.ts';
import { printMessage } from '../../../output/io.ts';
import { withOptions } from '../edited-configuration.ts';
import type { Job } from '../job.ts';
import { machinesEdit, regionAddressChanges } from '../moved-member.ts';
import { leftoverEdits, moveInheritedFiles } from './inherited-files.ts';
import { hasVote } from './replacement-checks.ts';
import type { Replacement } from './replacement-plan.ts';
import { retireMachine } from './retire-machine.ts';

/** Whether the command names the machine of the old member, which still runs there and votes. */
export function isCancellation(
  { leaving, joining }: Replacement,
  known: MembersAnswer,
  { id, host }: { readonly id: number; readonly host: string },
): boolean {
  const old = leaving[0]!;
  const isConnected = known.members.some(({ memberId, connected }) => memberId === id && connected);
  return old.id === id && old.host === host && isConnected && hasVote(known, old) && !hasVote(known, joining);
}

/** Removes the new members of all attempts, and gives the old member its files back. Can be repeated. */
export async function cancel(job: Job, { cluster }: Client, replacement: Replacement): Promise<void> {
  const { folder, invocation } = job;
  const old = replacement.leaving[0]!;
  const attempts = [...replacement.leaving.slice(1), replacement.joining];
  const summary = `The replacement of member ${old.id} is cancelled.`;
  if (!(await job.confirm(null, [`${summary} The member stays on ${old.host}, and the new machine loses its keys.`]))) return;
  for (const { id, host } of attempts) {
    // A learner can become a voter at any time.
    const known = await cluster.level();
    if (!hasVote(known, old))
      throw new CliError(
        exitCodes.conflict,
        `member ${old.id} has been replaced meanwhile. To finish, run: env-cli cluster replace ${shellWord(folder.path)} ${old.id} ${shellWord(replacement.joining.host)}`,
      );
    if (!known.members.some(({ memberId }) => memberId === id)) continue;
    await job.step(`Removing member ${id} on ${host} from the cluster`);
    await cluster.removeMember(id);
  }
  for (const member of attempts) {
    await printMessage(invocation.io, await retireMachine(job, member, folder.list(member.name)));
    moveInheritedFiles(folder, { leaving: [member], joining: old });
  }
  folder.write({
    ...revertedEdits(folder, replacement),
    ...leftoverEdits({ leaving: attempts }),
    ...markerEdit(replacement.suspended),
  });
  await printMessage(invocation.io, summary);
}

function revertedEdits(folder: ClusterFolder, { leaving, joining, restarted }: Replacement): FolderEdits {
  const move = { from: joining, to: leaving[0]! };
  const others = folder.members
    .filter(({ id }) => restarted.includes(id))
    .map((member) => {
      const file = `${member.name}/member.toml`;
      return [file, withOptions(folder.read(file), regionAddressChanges(folder, member, [move]))] as const;
    });
  return {
    ...Object.fromEntries(others),
    ...machinesEdit(folder.members.map((member) => (member.id === joining.id ? move.to : member))),
  };
}
