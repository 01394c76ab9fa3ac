import { featureLevelMin, floorRefusal } from '@env-cli/operating';

import { refusedError } from '../../../errors/cli-error.ts';
import { requireAllMembers } from '../all-members.ts';
import type { Job } from '../job.ts';
import type { Plan } from '../plan.ts';
import { waitFor } from '../wait-for.ts';
import { levelOf } from './way-back.ts';

export const outageFlag = '--allow-outage';
export const outageLine = `All members restart together, and the feature level rises to ${featureLevelMin} at once. The cluster is unavailable meanwhile.`;

/** Whether all members must restart together. Throws a refusal if they must, and `isAllowed` is false. */
export async function needsOutage(job: Job, { members, isOutage }: Plan, isAllowed: boolean): Promise<boolean> {
  const supported = members.flatMap(({ found }) => (found.package === null ? [] : levelOf(found.package.version)));
  // Without a leader, only the versions are known.
  const level = isOutage ? featureLevelMin : (await (await job.client()).cluster.status()).featureLevel;
  const refusal = floorRefusal({ level, supported }, `run '${job.command('upgrade', outageFlag)}'`);
  if (refusal === null) return false;
  if (!isAllowed) throw refusedError(`the members cannot restart one at a time: ${refusal}. Nothing was changed`);
  if (!isOutage) await requireAllMembers(job, job.folder);
  return true;
}

/** The members serve no calls until their leader has raised the level, which can wait for a backup. */
export async function awaitFloor(job: Job): Promise<void> {
  const { cluster } = await job.client();
  const failure = `the feature level has not risen to ${featureLevelMin}`;
  await waitFor(job, failure, async () => (await cluster.level()).level >= featureLevelMin);
}
