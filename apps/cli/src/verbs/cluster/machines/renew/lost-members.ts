import { CliError, exitCodes } from '../../../../errors/cli-error.ts';
import { hasExpired } from '../certificate-checks.ts';
import type { FolderMember } from '../cluster-folder.ts';
import type { Job } from '../job.ts';

/**
 * The unreachable minority that a renewal leaves out after the certificates have expired, or without the key of the CA. A
 * replacement of these members needs a leader and that key, so the renewal must come first. `wasLeftOut` continues such a renewal.
 */
export async function lostMembers(job: Job, wasLeftOut: boolean): Promise<FolderMember[]> {
  const { members } = job.folder;
  const machines = await Promise.all(
    members.map(({ host }) =>
      job.machine(host).catch((error: unknown) => {
        if (error instanceof CliError && error.exitCode === exitCodes.unavailable) return null;
        throw error;
      }),
    ),
  );
  const lost = members.filter((_, at) => machines[at] === null);
  if (lost.length === 0 || lost.length >= members.length / 2) return [];
  const states = await Promise.all(machines.flatMap((machine) => machine?.inspect() ?? []));
  const isKeyless = !job.folder.has('certs/ca-key.pem');
  return wasLeftOut || isKeyless || states.some(({ certificate }) => hasExpired(certificate, job.invocation.io.now()))
    ? lost
    : [];
}
