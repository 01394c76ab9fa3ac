import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { killDescendants } from '../../support/descendants.ts';
import { Random } from '../../support/random.ts';
import { sides } from './faults.ts';
import { faultyMissing } from './faulty-disk.ts';
import { leaderKillGaps, medianOf } from './leader-kills.ts';
import { Namespaces, namespacesMissing } from './namespaces.ts';
import { Nemesis } from './nemesis.ts';
import type { FaultyNetwork } from './network.ts';
import { type FaultsOptions, helpText, readFaultsOptions } from './options.ts';
import { buildPorcupine } from './porcupine.ts';
import { Proxies, proxiesMissing } from './proxies.ts';
import { repairs, passFailpoints, passSnapshot, restoreOlderCopy, wipe } from './scenarios.ts';
import { longestFailure, longestGap, type Stretch, type StrongRead } from './strong-reads.ts';
import { exitOfRemoved, Swap } from './swap.ts';
import { electionMs, Trial } from './trial.ts';

/** Minimum duration of the faults in one trial. Each trial starts with a new cluster. */
const trialMs = 60_000;

/**
 * Duration of the baseline measurement in milliseconds. It shows how strong reads behave on this machine without membership
 * changes.
 */
const baselineMs = 10_000;

/** Pause in milliseconds between two operations of a client while members are swapped. */
const swapPauseMs = 40;

/** The current trial. */
let running: Trial | null = null;

const report = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs one trial and returns the violated guarantees. If there are any, the data is kept. */
async function runTrial(seed: number, options: FaultsOptions, network: FaultyNetwork, porcupine: string): Promise<string[]> {
  const faultyDisks = faultyMissing() === null;
  const directory = mkdtempSync(join(tmpdir(), 'env-cli-faults-'));
  const trial = await Trial.start({ seed, network, porcupine, directory, faultyDisks, memberCount: options.members });
  running = trial;
  let violations: string[] = ['the trial was interrupted'];
  try {
    const nemesis = new Nemesis(trial, (line) => report(`  ${line}`));
    const beganMs = performance.now();
    await nemesis.each();
    // Both scenarios take long, so that each trial runs only one of them.
    if (faultyDisks && seed % 2 === 0)
      await passFailpoints(
        trial,
        () => sides,
        (line) => report(`  ${line}`),
      );
    if (faultyDisks && seed % 2 === 1)
      await passSnapshot(
        trial,
        () => sides,
        (line) => report(`  ${line}`),
      );
    if (seed % 2 === 1) {
      const [ofWiped, ofOlder] = [trial.random.pick(repairs), trial.random.pick(repairs)];
      await wipe(trial, ofWiped);
      await restoreOlderCopy(trial, ofOlder);
      report(`  an empty data directory was refused, then ${ofWiped}; an older copy was refused, then ${ofOlder}`);
    }
    await nemesis.until(() => performance.now() - beganMs > trialMs);
    violations = await trial.violations();
    const { counts, failures } = trial.workload;
    report(`  ${JSON.stringify(counts)}; errors returned to clients: ${JSON.stringify(Object.fromEntries(failures))}`);
    return violations;
  } finally {
    running = null;
    await trial.close();
    if (violations.length > 0) report(`  the data, the history and its visualization are in ${directory}`);
    else rmSync(directory, { recursive: true, force: true });
  }
}

function networkOf(kind: 'namespaces' | 'proxies', seed: number, members: number): FaultyNetwork {
  const random = new Random(seed);
  if (kind === 'proxies') return new Proxies(() => random.fraction());
  return new Namespaces(Array.from({ length: members }, (_, i) => i + 1));
}

/**
 * Replaces all members, first one at a time and then two at a time. Strong reads may fail for at most one election timeout. All
 * other guarantees are the same as in a trial.
 */
async function runSwaps({ swaps, seed }: FaultsOptions): Promise<void> {
  const porcupine = await builtPorcupine();
  for (let trial = 0; trial < swaps; trial++) {
    const swap = await Swap.start({ seed: seed + trial, pauseMs: swapPauseMs, report: (line) => report(`  ${line}`) });
    try {
      await pause(baselineMs);
      reportReads('no members', swap.reads.made);
      for (const atOnce of [1, 2]) {
        const before = swap.reads.made.length;
        const removed = await swap.swapAll(atOnce);
        const failure = reportReads(`${atOnce} at a time`, swap.reads.made.slice(before));
        if ((failure?.lengthMs ?? 0) > electionMs) reportViolation('strong reads failed for longer than one election');
        for (const { memberId, code } of removed)
          if (code !== exitOfRemoved) reportViolation(`member ${memberId} was removed and ended with ${code}`);
      }
      for (const violation of await swap.violations(porcupine)) reportViolation(violation);
    } finally {
      await swap.close();
    }
  }
}

function reportReads(who: string, reads: readonly StrongRead[]): Stretch | null {
  const failure = longestFailure(reads);
  report(`${who} replaced: ${reads.length} strong reads, ${reads.filter((read) => read.failure !== null).length} failed`);
  report(`  longest period of failed strong reads: ${inElections(failure)}`);
  report(`  longest time without a successful strong read: ${inElections(longestGap(reads))}`);
  return failure;
}

function reportViolation(violation: string): void {
  report(`  VIOLATION: ${violation}`);
  process.exitCode = 1;
}

function inElections(stretch: Stretch | null): string {
  if (stretch === null) return 'none';
  const { startMs, lengthMs, reader, failure } = stretch;
  const length = `${lengthMs.toFixed(0)} ms (${(lengthMs / electionMs).toFixed(2)} election timeouts)`;
  return `${length} from ${startMs.toFixed(0)} ms at ${reader}${failure === null ? '' : ` (${failure})`}`;
}

async function builtPorcupine(): Promise<string> {
  const porcupine = await buildPorcupine();
  if (typeof porcupine !== 'string') throw new Error(`histories cannot be checked: ${porcupine.missing}`);
  return porcupine;
}

async function runTrials(options: FaultsOptions): Promise<void> {
  const porcupine = await builtPorcupine();
  const missing = { namespaces: namespacesMissing(), proxies: proxiesMissing() };
  const networks = (['namespaces', 'proxies'] as const).filter(
    (kind) => missing[kind] === null && (options.network ?? kind) === kind,
  );
  for (const kind of ['namespaces', 'proxies'] as const) if (missing[kind] !== null) report(`skipped: ${kind}: ${missing[kind]}`);
  if (faultyMissing() !== null) report(`skipped: disk faults: ${faultyMissing()}`);
  if (networks.length === 0) throw new Error('this machine supports neither network namespaces nor proxies');
  const beganMs = performance.now();
  let trials = 0;
  while (performance.now() - beganMs < options.minutes * 60_000) {
    const seed = (options.seed + trials) >>> 0;
    const kind = networks[trials++ % networks.length]!;
    report(`seed ${seed}, ${options.members} members, ${kind}`);
    const violations = await runTrial(seed, options, networkOf(kind, seed, options.members), porcupine);
    for (const violation of violations) report(`  VIOLATION: ${violation}`);
    if (violations.length > 0) {
      process.exitCode = 1;
      return report(
        `to repeat this trial: npm run test:faults -- --seed ${seed} --network ${kind} --members ${options.members} --minutes 1`,
      );
    }
  }
  report(`${trials} trials without a violation`);
}

async function main(): Promise<void> {
  const options = readFaultsOptions(process.argv.slice(2), Math.floor(Math.random() * 2 ** 32));
  if (options.help) return report(helpText);
  if (options.swaps > 0) return await runSwaps(options);
  if (options.leaderKills === 0) return await runTrials(options);
  const gaps = await leaderKillGaps(options.leaderKills, report);
  report(
    `time without an acknowledged write: median ${medianOf(gaps).toFixed(0)} ms, maximum ${Math.max(...gaps).toFixed(0)} ms`,
  );
}

/** Stops the run immediately, and removes all members and network namespaces. */
async function abortRun(): Promise<never> {
  // The trial ends when its members have stopped, and then clears `running`.
  const trial = running;
  if (trial === null) killDescendants();
  else {
    await trial.cluster.close();
    await trial.network.close();
  }
  process.exit(130);
}

process.once('SIGINT', () => void abortRun());
await main();
