import type { FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import { hasExpired } from '../certificate-checks.ts';
import type { Job } from '../job.ts';
import { belongsTo, surveyMachines } from '../machine-survey.ts';

/**
 * The unreachable or empty minority that a renewal leaves out after the certificates have expired, or without the key of the CA.
 * A replacement of these members needs a leader and that key, so the renewal must come first. `wasLeftOut` continues such a renewal.
 */
export async function lostMembers(job: Job, wasLeftOut: boolean): Promise<FolderMember[]> {
  const { members } = job.folder;
  const { reached } = await surveyMachines(
    job,
    members.map(({ host }) => host),
  );
  const intact = reached.filter(
    (each) => belongsTo(job.folder.clusterId, each) && (each.found.hasData || each.found.hasPermit || each.found.isRunning),
  );
  const lost = members.filter(({ host }) => !intact.some((each) => each.host === host));
  if (lost.length === 0 || lost.length >= members.length / 2) return [];
  const isKeyless = !job.folder.has('certs/ca-key.pem');
  return wasLeftOut || isKeyless || intact.some(({ found }) => hasExpired(found.certificate, job.invocation.io.now()))
    ? lost
    : [];
}
