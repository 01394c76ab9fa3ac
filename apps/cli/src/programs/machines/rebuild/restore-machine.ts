import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';

import { isShellName } from '@env-cli/formats';
import { programResultIn, programResultVariable } from '@env-cli/support';

import type { FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import { environmentOf, installedDirectories } from '../../../cluster-folder/member-environment.ts';
import { refusedError } from '../../../errors/cli-error.ts';
import { printMessage } from '../../../output/io.ts';
import type { Job } from '../job.ts';

const staged = { files: '/etc/env-cli.next', program: '/opt/env-cli.next' } as const;
const work = '/var/lib/env-cli-restore';

/** Unlike `shellWord`, it does not depend on the system of the command line. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Creates the data directory of a staged member, unless an earlier run of this job has completed it. */
export async function restoreMachine(
  job: Job,
  member: FolderMember,
  file: string,
  accessAdmin: string | undefined,
): Promise<void> {
  const machine = await job.machine(member.host);
  const { dataDir } = job.folder.configurationOf(member);
  const data = quoted(dataDir === '/var/lib/env-cli' ? '/var/lib/private/env-cli' : dataDir);
  if ((await machine.run(`[ -e ${data}/identity ] && [ ! -e ${data}/restoring ]`)).code === 0) return;
  const run = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await machine.run(script);
    if (code !== 0)
      throw refusedError(`the restore failed on ${member.host}: ${stderr.trim()}\nCorrect the cause, and run the command again`);
    return stdout;
  };
  await job.step(`Sending the backup to ${member.host}`);
  await run(`install -d -m 700 ${work} /var/lib/private`);
  await machine.upload(`${work}/backup`, createReadStream(file));
  await job.step(`Restoring member ${member.id} on ${member.host}`);
  // Credentials must not appear in a command line.
  const lines = Object.entries(environmentOf(job.folder, member.name, staged.files))
    .filter(([name]) => isShellName(name))
    .map(([name, value]) => `export ${name}=${quoted(value)}`);
  await machine.upload(`${work}/variables`, Readable.from([Buffer.from(`${lines.join('\n')}\n`)]));
  const output = await run(
    restoreScript(data, accessAdmin === undefined ? '--access keep' : `--access-admin ${quoted(accessAdmin)}`),
  );
  // Only the server decodes the requests of a backup. All members print the same list.
  if (member.id === job.folder.members[0]!.id)
    for (const line of droppedRequestsIn(output)) await printMessage(job.invocation.io, line);
}

/** The lines about requests in the output of `env-cli-server restore`. */
export function droppedRequestsIn(output: string): readonly string[] {
  return programResultIn(output)?.droppedRequests ?? [];
}

function restoreScript(data: string, accessFlag: string): string {
  const toStaged = installedDirectories.map((directory) => `s#${directory}#${staged.files}/#g`).join(';');
  return `set -e
umask 077
trap 'rm -rf ${work}' EXIT
cd ${staged.files}
sed '${toStaged}' member.toml >${work}/member.toml
. ${work}/variables
export ${programResultVariable}=1
${staged.program}/node_modules/.bin/node ${staged.program}/apps/server/bin/env-cli-server.js \\
  restore --from ${work}/backup --config ${work}/member.toml --data-dir ${data} ${accessFlag}
chown -R --reference=${data} ${data}/`;
}
