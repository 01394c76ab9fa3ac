import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { type LineCost, measureAccessCost } from './access-cost.ts';
import { formatAccessCosts } from './access-report.ts';
import { alternatingOf, formatAlternating, type SlicePair } from './alternating-writes.ts';
import { measureConsole } from './console.ts';
import { measureCounters } from './counters.ts';
import { measureCurves } from './curve.ts';
import { curveChart } from './curve-chart.ts';
import { EtcdCluster } from './etcd-cluster.ts';
import { stoppableEtcd, type Failovers, measureOurs, measurePauses } from './failover.ts';
import { buildGoPrograms, type GoPrograms } from './go-programs.ts';
import { measureHttp } from './http.ts';
import { measureLinks } from './links.ts';
import { machine, noise, type Noise } from './machine.ts';
import { summary, type Measurement, type Summary } from './measurement.ts';
import { measureDeliveries } from './mirror-deliveries.ts';
import { helpText, readBenchOptions, type BenchOptions } from './options.ts';
import { startOurs } from './our-cluster.ts';
import { killOwnChildren } from '../support/own-children.ts';
import { measureMirrorBurst, type MirrorBurst } from './mirror-burst.ts';
import { profileOf } from './profile-run.ts';
import { measureRegions } from './regions.ts';
import { ratioOf, formatReport, type BenchReport } from './report.ts';
import { comparedRuns, measureRound } from './round.ts';
import { measureScale } from './scale.ts';
import { measureSdks } from './sdks.ts';
import { measureStretched } from './stretched.ts';
import { figure } from './text-table.ts';
import { ourRuns, timesOf, type EtcdRun, type OurRun, type WatchRun } from './workloads.ts';

const cache = '.cache/bench';
const results = '.results';
/** Number of times that each leader is stopped in a round. */
const stopsPerRound = 3;
/** Maximum time for the cleanup after a stop signal, in milliseconds. */
const cleanUpMsMax = 2000;

/** The measurements of each run, one per round. */
type Rounds<Run> = Map<Run, Measurement[]>;

function printLine(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Records a measurement and prints it immediately, so that a long run shows its progress. */
function note<Run extends { readonly id: string }>(rounds: Rounds<Run>, run: Run, measured: Measurement): void {
  rounds.set(run, [...(rounds.get(run) ?? []), measured]);
  noteLine(run.id, measured);
}

function noteLine(id: string, measured: Measurement): void {
  const { ratePerSecond, p50Ms, failures, firstFailure } = measured;
  const failed = failures === 0 ? '' : `; ${failures} failed, the first with: ${firstFailure}`;
  process.stderr.write(`bench: ${id}: ${figure(ratePerSecond)} per second, p50 ${figure(p50Ms)} ms${failed}\n`);
}

/** Stops the leaders of both systems, one after the other. */
async function failoversOf(programs: GoPrograms | null, data: string, { rounds }: BenchOptions): Promise<Failovers> {
  const stops = rounds * stopsPerRound;
  let etcdKilledMs: readonly number[] = [];
  if (programs !== null) {
    const etcd = await EtcdCluster.start(programs.etcd, join(data, 'etcd'));
    try {
      etcdKilledMs = await measurePauses(stoppableEtcd(etcd), 'SIGKILL', stops);
    } finally {
      await etcd.close();
    }
  }
  const directory = join(data, 'ours');
  const ours = await startOurs(directory);
  try {
    const killedMs = await measureOurs(ours, 'SIGKILL', stops);
    return { etcdKilledMs, killedMs, stoppedMs: await measureOurs(ours, 'SIGTERM', stops) };
  } finally {
    await ours.cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Runs once, because it takes a minute and compares rates of the same run. */
async function burstOfMirrors(data: string, options: BenchOptions): Promise<MirrorBurst> {
  const directory = join(data, 'ours');
  try {
    return await measureMirrorBurst((env) => startOurs(directory, undefined, env), options);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measure(data: string, options: BenchOptions): Promise<void> {
  const isCompared = comparedRuns.some(({ work }) => options.only.has(work));
  const built = isCompared || options.only.has('F1') ? await buildGoPrograms(cache) : { missing: 'M1 needs no other system' };
  const programs = 'missing' in built ? null : built;
  if ('missing' in built) printLine(`Only env-cli is measured: ${built.missing}`);
  const etcd: Rounds<EtcdRun> = new Map();
  const ours: Rounds<OurRun | WatchRun> = new Map();
  const noises: Noise[] = [noise(data)];
  const rounds = isCompared ? options.rounds : 0;
  const alternating: (readonly SlicePair[])[] = [];
  let elections = 0;
  for (let round = 0; round < rounds; round++) {
    elections += await measureRound({
      programs,
      data,
      options,
      onEtcd: (run, measured) => note(etcd, run, measured),
      onAlternating: (pairs) => {
        alternating.push(pairs);
        process.stderr.write(`bench: ${formatAlternating(alternatingOf([pairs]))}\n`);
      },
      onOurs: (run, measured) => note(ours, run, measured),
    });
    noises.push(noise(data));
  }
  const failovers = options.only.has('F1') ? await failoversOf(programs, data, options) : null;
  const mirrors = options.only.has('M1') ? await burstOfMirrors(data, options) : null;
  const etcds = summaries(etcd);
  const report: BenchReport = {
    machine: machine(),
    rounds: options.rounds,
    warmMs: options.warmMs,
    measureMs: options.measureMs,
    noises,
    etcd: etcds,
    ours: summaries(ours).map(({ run, summary: own }) => {
      const against = etcds.find(({ run: { id } }) => id === run.against)?.run;
      return { run, summary: own, ratio: ratioOf(run, ours.get(run)!, against && etcd.get(against)) };
    }),
    alternating: alternating.length === 0 ? null : alternatingOf(alternating),
    elections,
    failovers,
    mirrors,
  };
  printLine(formatReport(report));
  writeFileSync(join(results, 'bench.json'), `${JSON.stringify(report, null, 2)}\n`);
}

function summaries<Run>(rounds: Rounds<Run>): { readonly run: Run; readonly summary: Summary }[] {
  return [...rounds].map(([run, measured]) => ({ run, summary: summary(measured) }));
}

async function profile(data: string, options: BenchOptions): Promise<void> {
  for (const run of ourRuns.filter(({ work, profiled }) => profiled && options.only.has(work))) {
    const directories = { data: join(data, 'ours'), profiles: join(results, 'profiles') };
    printLine(`\n${await profileOf(run, timesOf(run, options), directories)}`);
    rmSync(directories.data, { recursive: true, force: true });
  }
}

async function curve(data: string, options: BenchOptions): Promise<void> {
  const programs = await buildGoPrograms(cache);
  if ('missing' in programs) throw new Error(programs.missing);
  const panels = await measureCurves(programs, data, options, noteLine);
  writeFileSync(join(results, 'curve.json'), `${JSON.stringify({ machine: machine(), panels }, null, 2)}\n`);
  writeFileSync(join(results, 'curve.svg'), curveChart(panels));
  printLine(`The picture is in ${join(results, 'curve.svg')}.`);
}

async function accessCost(data: string, options: BenchOptions): Promise<void> {
  const costs: LineCost[] = [];
  await measureAccessCost(join(data, 'ours'), options, (cost) => {
    costs.push(cost);
    process.stderr.write(`bench: ${cost.line.id} is measured\n`);
  });
  printLine(formatAccessCosts(costs));
  writeFileSync(join(results, 'access.json'), `${JSON.stringify({ machine: machine(), costs }, null, 2)}\n`);
}

async function scale(data: string, { scale: environments, pauseMs, withEtcd }: BenchOptions): Promise<void> {
  printLine(
    await measureScale({ environments: environments!, pauseMs, withEtcd, cache, data, results: join(results, 'scale.json') }),
  );
}

const options = readBenchOptions(process.argv.slice(2));
if (options.help) {
  printLine(helpText);
} else if (options.counters) {
  printLine(await measureCounters());
} else {
  mkdirSync(cache, { recursive: true });
  mkdirSync(results, { recursive: true });
  // Use the disk of the repository. The temporary directory can be in memory, where a sync costs nothing.
  const data = mkdtempSync(join(cache, 'data-'));
  const remove = (): void => rmSync(data, { recursive: true, force: true });
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      killOwnChildren();
      // Wait for the running operations, which end because their processes were killed. Then exit even if some did not end.
      setTimeout(() => {
        killOwnChildren();
        remove();
        process.exit(1);
      }, cleanUpMsMax);
    });
  }
  try {
    if (options.regions !== null) await measureRegions(data, options, join(results, 'regions.json'));
    else if (options.stretched) printLine(await measureStretched(data));
    else if (options.http) printLine(await measureHttp(data));
    else if (options.sdks) printLine(await measureSdks(data));
    else if (options.links) printLine(await measureLinks(data));
    else if (options.deliveries) await measureDeliveries(data, options.against, printLine);
    else if (options.console) printLine(await measureConsole(data));
    else
      await (
        options.scale !== null ? scale : options.access ? accessCost : options.curve ? curve : options.profile ? profile : measure
      )(data, options);
  } finally {
    remove();
  }
}
