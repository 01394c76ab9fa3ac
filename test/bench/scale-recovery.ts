import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { type Build, ownBuild } from './build.ts';
import { quantile } from './quantile.ts';
import { writeEnvironments } from './scale-environments.ts';
import { envCli, quotaBytes, type ScaleCluster, timeBackup, timeReplacement, withCluster } from './scale-operations.ts';
import { figure, textTable } from './text-table.ts';

export interface RecoveryOptions {
  readonly environments: number;
  readonly isEncrypted: boolean;
  readonly rounds: number;
  readonly against: Build | null;
}

/** Times are in seconds. */
type Sample = Readonly<Record<'stateMib' | 'fileMib' | 'backup' | 'start' | 'replacement', number>>;

/** The medians of one build. The times of the empty cluster are the fixed costs. */
type Result = Readonly<Record<'empty' | 'full', Sample>>;

const mib = 2 ** 20;

const lines: Readonly<Record<string, (result: Result) => number>> = {
  'state, MiB': ({ full }) => full.stateMib,
  'backup file, MiB': ({ full }) => full.fileMib,
  'backup, s': ({ full }) => full.backup,
  'backup of the empty cluster, s': ({ empty }) => empty.backup,
  'backup, additional s per GiB of state': (result) => perGib(result, 'backup'),
  'start of the new process, s': ({ full }) => full.start,
  'replacement after that, s': ({ full }) => full.replacement,
  'replacement in the empty cluster, s': ({ empty }) => empty.replacement,
  'replacement, additional s per GiB of state': (result) => perGib(result, 'replacement'),
};

function perGib({ empty, full }: Result, operation: 'backup' | 'replacement'): number {
  return (1024 * (full[operation] - empty[operation])) / (full.stateMib - empty.stateMib);
}

/** Measures backups and replacements of a member, in turn with those of another build. Returns the report. */
export async function measureRecovery(data: string, options: RecoveryOptions): Promise<string> {
  const { against } = options;
  const results = await withCluster(join(data, 'ours'), ownBuild, (ours) =>
    against === null
      ? measure([ours], options)
      : withCluster(join(data, 'other'), against, (other) => measure([ours, other], options)),
  );
  const rows = Object.entries(lines).map(([what, valueOf]) => {
    const [ours, other] = results.map(valueOf);
    return [what, figure(ours), figure(other), figure((other ?? Number.NaN) / ours!)];
  });
  return textTable([`medians of ${options.rounds} rounds`, 'this build', 'other build', 'other / this'], rows);
}

async function measure(
  clusters: readonly ScaleCluster[],
  { environments, isEncrypted, rounds }: RecoveryOptions,
): Promise<Result[]> {
  const empty = await mediansOf(clusters, rounds, 'empty');
  for (const { build, cluster, client } of clusters) {
    const file = join(cluster.directory, 'environments.jsonl');
    writeEnvironments(file, 0, environments);
    await client.cluster.setQuota(quotaBytes);
    await envCli(build, cluster, ['import', file, '--create', ...(isEncrypted ? [] : ['--no-secret'])]);
    rmSync(file);
  }
  return (await mediansOf(clusters, rounds, 'full')).map((full, at) => ({ empty: empty[at]!, full }));
}

async function mediansOf(clusters: readonly ScaleCluster[], rounds: number, state: keyof Result): Promise<Sample[]> {
  const samples = clusters.map((): Sample[] => []);
  for (let round = 0; round < rounds; round++)
    for (const [at, cluster] of clusters.entries()) samples[at]!.push(await sampleOf(cluster, state));
  return samples.map((all) => {
    const median = (name: keyof Sample): number =>
      quantile(
        all.map((sample) => sample[name]),
        0.5,
      );
    return { ...all[0]!, backup: median('backup'), start: median('start'), replacement: median('replacement') };
  });
}

async function sampleOf(run: ScaleCluster, state: keyof Result): Promise<Sample> {
  const { stateBytes, term } = await run.client.cluster.status();
  const backup = await timeBackup(run);
  rmSync(backup.file);
  const { startSeconds, seconds, usedSnapshot } = await timeReplacement(run);
  if (state === 'full' && !usedSnapshot) throw new Error('--recovery: the new member needed no snapshot. Use more environments');
  if ((await run.client.cluster.status()).term !== term)
    throw new Error(`--recovery: the members of ${run.build.directory} held an election`);
  process.stderr.write(
    `bench: ${run.build.directory}, ${state}: backup ${figure(backup.seconds)} s, replacement ${figure(seconds)} s\n`,
  );
  return {
    stateMib: stateBytes / mib,
    fileMib: backup.bytes / mib,
    backup: backup.seconds,
    start: startSeconds,
    replacement: seconds,
  };
}
