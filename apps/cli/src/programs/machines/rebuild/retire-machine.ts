import type { FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import { parseConfiguration } from '../../../cluster-folder/member-configuration.ts';
import { CliError, ErrorWithAdvice } from '../../../errors/cli-error.ts';
import type { Job } from '../job.ts';
import { quoted } from './restore-machine.ts';

/** The configuration stays, because it tells a repeated job whose machine this is. */
function scriptFor(sent: readonly string[]): string {
  const names = [...sent, 'master.key', 'member-key.pem', 'region-key.pem', 'member.env', '.record.json'];
  return `set -e
systemctl disable --now env-cli-server
rm -rf /etc/env-cli.next /etc/env-cli.overwritten
cd /etc/env-cli
rm -f -- ${names
    .filter((name) => name !== 'member.toml')
    .map(quoted)
    .join(' ')}
sync -f .`;
}

/** Stops a removed member for good, and deletes its keys. Returns a sentence about the result, also after a failure. */
export async function retireMachine(job: Job, { id, host }: FolderMember, inherited: readonly string[]): Promise<string> {
  const failed = (reason: string): string =>
    `${host} may still have the keys of member ${id} (${reason}).\nErase its disk. If you cannot, replace the master key and the CA: see docs/security/encryption.md.`;
  try {
    const machine = await job.machine(host);
    const { configuration, record } = await machine.inspect();
    const text = configuration ?? (await machine.run('cat /etc/env-cli.next/member.toml')).stdout;
    const found = text === '' ? null : parseConfiguration(text, `member.toml on ${host}`);
    if (found?.clusterId !== job.folder.clusterId || found.memberId !== id)
      return `${host} does not have member ${id}, and was not changed.`;
    await job.step(`Stopping member ${id} on ${host}, and deleting its keys`);
    const { code, stderr } = await machine.run(
      configuration === null ? 'rm -rf /etc/env-cli.next' : scriptFor([...Object.keys(record.hashes), ...inherited]),
    );
    if (code !== 0) return failed(stderr.trim());
    return `Member ${id} on ${host} is disabled, and its keys are deleted. Its data, audit log and local backups, and files that the folder lacks, remain there.`;
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    // ssh and the machine can print several lines.
    return failed((error instanceof ErrorWithAdvice ? error.problem : error.message).split('\n')[0]!);
  }
}
