import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, relative } from 'node:path';

import { suitesThatFit } from './costs.ts';
import { testOptions } from './options.ts';
import { readsPages } from './page-readers.ts';

/** The number of suites in a turn. The nightly workflow runs all suites. */
const turnSuiteCount = 5;

/** A turn must also fit on a machine that is this many times slower, or that must install the tools of its suites first. */
const slownessMax = 3;

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Chooses the next suite of a run, for the options `--turn`, `--minutes` and `--continue`. Suites are relative paths. */
export class Schedule {
  readonly #pending: string[];
  readonly #incomplete: string[] = [];
  /** The file that lists the suites which have passed, each with the hash of the pages if it reads them. Null without `--continue`. */
  readonly #record = testOptions.continues ? `.cache/passed/${hashOfFiles(':!*.md')}${testOptions.isFull ? '-full' : ''}` : null;
  readonly #pagesHash = testOptions.continues ? hashOfFiles('*.md') : '';
  #startedCount = 0;

  constructor(suites: readonly string[]) {
    const { turn } = testOptions;
    const passed = this.#record !== null && existsSync(this.#record) ? readFileSync(this.#record, 'utf8').split('\n') : [];
    const left = suites.filter((suite) => !passed.includes(suite) && !passed.includes(`${suite} ${this.#pagesHash}`));
    this.#pending = turn === undefined ? left : suitesOfTurn(suites, turn);
    const passedCount = suites.length - left.length;
    if (passedCount > 0) print(`Suites that have already passed: ${passedCount}. To repeat them, delete ${this.#record}.`);
    if (turn !== undefined && this.#pending.length > 0)
      print(`To repeat this turn, pass --turn=${this.#pending[0]} --minutes-max=${testOptions.minutesMax}.`);
  }

  next(): string | undefined {
    const { minutes } = testOptions;
    return this.#startedCount++ === 0 || process.uptime() < minutes * 60 ? this.#pending.shift() : undefined;
  }

  /** Records the suite at once, so that an interruption loses only the running suites. */
  passed(suite: string, hasSkippedTests: boolean): void {
    if (this.#record === null) return;
    if (hasSkippedTests) return void this.#incomplete.push(suite);
    mkdirSync(dirname(this.#record), { recursive: true });
    appendFileSync(this.#record, readsPages(suite) ? `${suite} ${this.#pagesHash}\n` : `${suite}\n`);
  }

  /** Names the suites that are left. */
  end(): void {
    const left = Object.entries({ 'that were not reached': this.#pending, 'with skipped tests': this.#incomplete });
    for (const [reason, suites] of left)
      if (suites.length > 0) print([`Suites ${reason}: ${suites.length}`, ...suites.toSorted()].join('\n  '));
    if (left.every(([, suites]) => suites.length === 0)) return;
    if (this.#record !== null) print('To continue, run the same command again.');
    process.on('exit', () => (process.exitCode ||= 3));
  }
}

/**
 * The suites form a ring in the order of their hashes, which mixes the subjects. `turn` is the first suite, or a commit that chooses it.
 * The turn passes over a suite whose recorded cost does not fit into `--minutes-max`.
 */
function suitesOfTurn(suites: readonly string[], turn: string): string[] {
  const ring = suites.toSorted((a, b) => (hashOf(a) < hashOf(b) ? -1 : 1));
  const first = /^[\da-f]{7,}$/.test(turn)
    ? Number.parseInt(turn.slice(0, 7), 16) % ring.length
    : ring.indexOf(relative('.', turn));
  if (first < 0) throw new Error(`--turn=${turn} is neither a commit nor a suite of this run. --listTests prints the suites.`);
  const candidates = [...ring.slice(first), ...ring.slice(0, first)];
  const fitting = suitesThatFit([], candidates, testOptions.minutesMax / slownessMax);
  if (fitting.length === 0)
    throw new Error(`No suite fits into --minutes-max=${testOptions.minutesMax}. The turn needs more time.`);
  return fitting.slice(0, turnSuiteCount);
}

/** Covers all matching files that Git does not ignore, because tests also read the deployment files. */
function hashOfFiles(pathspec: string): string {
  const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard', pathspec], {
    encoding: 'utf8',
  });
  const hash = createHash('sha256');
  for (const file of files.split('\0').toSorted())
    if (statSync(file, { throwIfNoEntry: false })?.isFile()) hash.update(`\0${file}\0`).update(readFileSync(file));
  return hash.digest('hex').slice(0, 16);
}

function print(text: string): void {
  process.stderr.write(`${text}\n`);
}
