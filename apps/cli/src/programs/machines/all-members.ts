import type { ClusterFolder } from '../../cluster-folder/cluster-folder.ts';
import { refusedError } from '../../errors/cli-error.ts';
import type { Job } from './job.ts';

/** A member that misses a new CA or master key could no longer work with the others. */
export async function requireAllMembers(job: Job, folder: ClusterFolder): Promise<void> {
  const { members } = await (await job.client({ folder })).cluster.members();
  const missing = members.find(({ memberId }) => !folder.members.some(({ id }) => id === memberId))?.memberId;
  if (missing !== undefined)
    throw refusedError(
      `${folder.pathOf('machines')} lacks member ${missing}, which needs the new files too. Nothing was changed. Add its line and its folder member-${missing}, or remove the member from the cluster`,
    );
}
