import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { eventually } from '@env-cli/support/testing';

import type { LocalFederation } from '../regions/federation.ts';
import { read, write } from '../regions/values.ts';
import { offer, type Offered, place, type RegionRow, type RegionSizes } from './regions-line.ts';
import { environmentName, writeEnvironments } from './scale-environments.ts';
import { importFile } from './scale-ours.ts';
import { anonymousBytes } from './scale-result.ts';
import { secondsOf } from './scale-steps.ts';
import { figure } from './text-table.ts';

const sampleMs = 250;
const catchUpMsMax = 900_000;
const fillMsMax = 3_600_000;
const environmentsCount = 10_000;
const backlogWritesPerSecond = 2000;
const fillCount = 100_000;

/** Runs `work`. Returns the private memory of the largest member of each region, before it and at its peak. */
async function memoryDuring(federation: LocalFederation, line: string, work: () => Promise<void>): Promise<RegionRow[]> {
  const sample = (): number[] =>
    ['eu', 'us'].map(
      (name) => Math.max(...federation.cluster(name).members.map(({ process }) => anonymousBytes(process!.pid!))) / 2 ** 20,
    );
  const samples = [sample()];
  const done = work().then(() => true);
  for (let isDone = false; !isDone; samples.push(sample())) isDone = await Promise.race([done, pause(1000, false)]);
  return ['home', 'copy'].map((role, at) => [
    `${line}: memory of the ${role}, before / peak`,
    `${figure(samples[0]![at])} / ${figure(Math.max(...samples.map((each) => each[at]!)))} MiB`,
    '',
  ]);
}

function shareRow(when: string, { offered, succeeded }: Offered): RegionRow {
  return [
    `backlog: acknowledged ${when}`,
    `${figure((100 * succeeded) / offered)} % of ${offered.toLocaleString('en')}`,
    '≥ 95 %',
  ];
}

/** A copy returns after a cut, while the load at its home continues. */
export async function measureBacklog(federation: LocalFederation, { durationMs }: RegionSizes): Promise<RegionRow[]> {
  await place(federation, 'backlog/', 'eu');
  const writer = await federation.connect('eu');
  let count = 0;
  const load = (over: AbortSignal): Promise<Offered> =>
    offer(backlogWritesPerSecond, over, () => write(writer, `backlog/${++count % environmentsCount}`, String(count)));
  federation.cut('us');
  const rows = [shareRow('during the cut', await load(AbortSignal.timeout(durationMs ?? 600_000)))];
  const isCurrent = async (): Promise<boolean> => {
    await write(federation.client('eu'), 'backlog/clock', String(performance.now()));
    const copiedMs = Number(await read(federation.client('us'), 'backlog/clock', 'eventual'));
    return performance.now() - copiedMs < 1000;
  };
  const memory = await memoryDuring(federation, 'backlog', async () => {
    const over = new AbortController();
    const offered = load(over.signal);
    federation.heal();
    const seconds = await secondsOf(() => eventually('the lag is below 1 s', isCurrent, catchUpMsMax, sampleMs)).catch(
      () => null,
    );
    over.abort();
    const time = seconds === null ? `> ${catchUpMsMax / 1000}` : figure(seconds);
    rows.push(shareRow('after the return', await offered), ['backlog: time until the lag is below 1 s', `${time} s`, '< 300 s']);
  });
  return [...rows, ...memory];
}

/** A new copy of existing environments. */
export async function measureFill(federation: LocalFederation): Promise<RegionRow[]> {
  const file = join(federation.directory, 'environments.jsonl');
  writeEnvironments(file, 0, fillCount);
  await importFile(federation.cluster('eu'), file, '--no-secret');
  const line = `fill of ${fillCount.toLocaleString('en')}`;
  let seconds = 0;
  const memory = await memoryDuring(federation, line, async () => {
    seconds = await secondsOf(() => place(federation, 'tenants/', 'eu', fillMsMax));
  });
  // Only the copy itself can serve this read.
  federation.cut('us');
  await read(federation.client('us'), environmentName(fillCount - 1), 'eventual');
  return [[`${line}: time`, `${figure(seconds)} s`, 'linear'], ...memory];
}
