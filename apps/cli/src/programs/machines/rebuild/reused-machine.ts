import type { FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import { parseConfiguration } from '../../../cluster-folder/member-configuration.ts';
import { CliError, exitCodes, refusedError } from '../../../errors/cli-error.ts';
import type { Job } from '../job.ts';

/** Whether the machine still has the installation of a member that has lost its data. Refuses if the member has data. */
export async function hasInstallationOf(job: Job, { id, host }: FolderMember): Promise<boolean> {
  const { configuration, hasData, isRunning } = await (await job.machine(host)).inspect();
  if (configuration === null) return false;
  const { clusterId, memberId, dataDir } = parseConfiguration(configuration, `member.toml on ${host}`);
  if (clusterId !== job.folder.clusterId || memberId !== id) return false;
  if (!hasData && !isRunning) return true;
  throw new CliError(
    exitCodes.conflict,
    `${host} still has member ${id} with its data. Nothing was changed. Name an empty machine, or stop the member and move all files out of ${dataDir}/`,
  );
}

/** /etc/env-cli goes last, so that a repeated job finds the installation again. */
export async function uninstall(job: Job, { id, name, host }: FolderMember): Promise<void> {
  await job.step(`Uninstalling member ${id} on ${host}`);
  const machine = await job.machine(host);
  const { code, stderr } = await machine.run(`set -e
systemctl disable --now env-cli-server
rm -rf /opt/env-cli /etc/env-cli.next /etc/env-cli/master.key /etc/env-cli/*-key.pem
[ ! -L /var/lib/env-cli ] || rm /var/lib/env-cli
mv /etc/env-cli /etc/env-cli.${name}`);
  if (code !== 0) throw refusedError(`cannot uninstall member ${id} on ${host} (${stderr.trim()}). Use an empty machine`);
}
