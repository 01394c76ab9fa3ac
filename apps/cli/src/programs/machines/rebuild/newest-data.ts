import { createWriteStream, rmSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';

import { BackupReader } from '@env-cli/snapshot-file';
import { renameOverSync } from '@env-cli/system';
import { programResultIn, programResultVariable } from '@env-cli/support';

import { withBackupFile } from '../../../backups/stored-backups.ts';
import type { FolderBackups } from '../../../cluster-folder/folder-backups.ts';
import { CliError, refusedError } from '../../../errors/cli-error.ts';
import { printMessage } from '../../../output/io.ts';
import type { Job } from '../job.ts';
import { configurationOn, type Reached } from '../machine-survey.ts';
import { printable } from '../machine.ts';
import { quoted } from './restore-machine.ts';

/** In the folder, from the stop of the survivors to the end of the restore: the newest of their data, as a backup. */
export const recoveredFile = 'recovered.backup';
const work = '/var/lib/env-cli-recover';

/** Epoch, term and index. Raft has the same order for the logs of candidates. */
type Rank = readonly [number, number, number];

export interface NewestData {
  /** A file or the URL of one object. */
  readonly source: string;
  /** Completes "The cluster is restored from". */
  readonly description: string;
}

export function isNewer(one: Rank, other: Rank | undefined): boolean {
  return other === undefined || (one.map((each, at) => each - other[at]!).find((difference) => difference !== 0) ?? 0) > 0;
}

/**
 * Compares the data of the stopped survivors and the newest backup at `url`. Refuses if a survivor is unreadable, because it can have
 * the newest data. `commandWith` returns the restore from another source.
 */
export async function newestData(
  job: Job,
  backups: FolderBackups,
  survivors: readonly Reached[],
  { url, commandWith }: { readonly url: string | null; readonly commandWith: (source: string) => string },
): Promise<NewestData> {
  const { folder, invocation } = job;
  const [source, part] = [folder.pathOf(recoveredFile), folder.pathOf(`.${recoveredFile}`)];
  let best: (NewestData & { readonly rank: Rank }) | undefined;
  const offer = async (file: string, data: NewestData): Promise<boolean> => {
    const { epoch, revision } = (await backups.check(file)).facts;
    const reader = await BackupReader.open(file);
    await reader.close();
    const rank = [epoch, reader.lastEntry.term, reader.lastEntry.index] as const;
    await printMessage(invocation.io, `Found revision ${revision} in ${data.description}.`);
    if (!isNewer(rank, best?.rank)) return false;
    best = { ...data, rank };
    return true;
  };
  // An earlier attempt can have moved the data of its survivors aside.
  if (folder.has(recoveredFile)) await offer(source, { source, description: source });
  const problems: string[] = [];
  for (const survivor of survivors) {
    const description = `the data on ${survivor.host}`;
    await job.step(`Reading ${description}`);
    try {
      if ((await recover(job, survivor, part)) && (await offer(part, { source, description }))) renameOverSync(part, source);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      problems.push(`cannot read ${description}: ${error.message}`);
    } finally {
      rmSync(part, { force: true });
    }
  }
  if (url !== null)
    await withBackupFile(invocation, url, backups.sourceOptions(), (file, origin) =>
      offer(file, { source: origin, description: origin }),
    ).catch(async (error: unknown) => {
      if (!(error instanceof CliError) || (best === undefined && problems.length === 0)) throw error;
      await printMessage(invocation.io, `Warning: the stored backups were not compared: ${error.message}`);
    });
  if (problems.length === 0 && best !== undefined) return best;
  const without =
    best === undefined ? `To use a backup, run '${commandWith('FILE')}'` : `To do without it, run '${commandWith(best.source)}'`;
  throw refusedError(
    problems.length === 0
      ? `no machine has data of the cluster. ${without}`
      : `${problems.join('\n')}\nThat data can be the newest. Correct the cause, and run the command again. ${without}`,
  );
}

/** Lets the program of a stopped member write its data to a backup, and fetches that. Returns false if the member has no data. */
async function recover(job: Job, survivor: Reached, file: string): Promise<boolean> {
  const machine = await job.machine(survivor.host);
  const { dataDir, options } = configurationOn(survivor);
  const mapSize = options.get('storage.map_size') as string | number | undefined;
  const { code, stdout, stderr } = await machine.run(`umask 077
export ${programResultVariable}=1
rm -rf ${work} && mkdir ${work} && cd ${quoted(dataDir)} || exit 1
${mapSize === undefined ? '' : `export ENV_CLI_STORAGE_MAP_SIZE=${quoted(String(mapSize))}`}
/opt/env-cli/node_modules/.bin/node /opt/env-cli/apps/server/bin/env-cli-server.js recover --from-data-dir "$(pwd -P)" --to ${work}/backup
code=$?
chown -R --reference=. .
exit $code`);
  try {
    if (code !== 0 && programResultIn(stdout)?.lacksCluster) return false;
    if (code !== 0) throw refusedError(printable(stderr));
    await pipeline(machine.download(`${work}/backup`), createWriteStream(file, { mode: 0o600, flush: true })).catch(
      (error: Error) => {
        throw error instanceof CliError ? error : refusedError(`cannot write ${file} (${error.message})`);
      },
    );
    return true;
  } finally {
    await machine.call('remove', { path: work });
  }
}
