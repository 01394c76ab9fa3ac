import { readFileSync } from 'node:fs';
import { type Profiler, Session } from 'node:inspector';

/** The files of libs/consensus/raft that implement the protocol. */
export const roleFiles = [
  'appending.ts',
  'applying.ts',
  'catch-up.ts',
  'election.ts',
  'following.ts',
  'leading.ts',
  'membership.ts',
  'membership-change.ts',
  'raft.ts',
  'reading.ts',
  'receiving.ts',
  'replication.ts',
  'roles.ts',
  'rounds.ts',
  'transfer.ts',
] as const;

/** A branch that no run reached. */
export interface Missed {
  /** The name of the file in `libs/consensus/raft/src`. */
  readonly file: string;
  readonly line: number;
  /** The source of the branch on one line. For a short branch, its complete line. */
  readonly text: string;
}

/** Measures the branch coverage of the protocol with the inspector of V8. Create it before the core is imported. */
export class RoleCoverage {
  readonly #session = new Session();

  constructor() {
    this.#session.connect();
    this.#session.post('Profiler.enable');
    this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  }

  /** Stops the measurement and returns the branches that did not run. */
  take(): Uncovered {
    let scripts: readonly Profiler.ScriptCoverage[] = [];
    this.#session.post('Profiler.takePreciseCoverage', (error, { result }) => {
      if (error !== null) throw error;
      scripts = result;
    });
    this.#session.disconnect();
    const uncovered: Record<string, FileUncovered> = {};
    for (const file of roleFiles) {
      const script = scripts.find(({ url }) => url.endsWith(sourceOf(file)));
      if (script === undefined)
        throw new Error(`libs/consensus/raft/src/${file} was not loaded: the list of role files is out of date`);
      const called = script.functions.map(({ ranges }) => ranges[0]!).filter(({ count }) => count > 0);
      const ranges = script.functions.flatMap((one) => one.ranges).filter(({ count }) => count === 0);
      uncovered[file] = { called: called.map(rangeOf), ranges: outermost(ranges.map(rangeOf)) };
    }
    return uncovered;
  }
}

/** A range of UTF-16 code units in a source file. */
type Range = readonly [from: number, to: number];

/**
 * The uncovered code of one file. V8 may report nothing for a function that was not called. Code in neither list ran, unless it
 * is in such a function.
 */
export interface FileUncovered {
  /** The functions that were called, including nested ones. */
  readonly called: readonly Range[];
  /** The ranges that did not run, without nested ones. */
  readonly ranges: readonly Range[];
}

/** By file name. */
export type Uncovered = Readonly<Record<string, FileUncovered>>;

/** Returns the code that ran in neither of the two. */
export function inNeither(a: Uncovered, b: Uncovered): Uncovered {
  return Object.fromEntries(
    Object.entries(a).map(([file, one]) => {
      const other = b[file]!;
      const notInOne = other.called.filter((range) => !includes(one.called, range));
      const notInOther = one.called.filter((range) => !includes(other.called, range));
      const otherRanges = outermost([...other.ranges, ...notInOther]);
      const ranges = outermost([...one.ranges, ...notInOne]).flatMap(([from, to]) =>
        otherRanges
          .map(([otherFrom, otherTo]) => [Math.max(from, otherFrom), Math.min(to, otherTo)] as const)
          .filter(([begin, end]) => begin < end),
      );
      return [file, { called: [...one.called, ...notInOne], ranges }];
    }),
  );
}

function rangeOf({ startOffset, endOffset }: Profiler.CoverageRange): Range {
  return [startOffset, endOffset];
}

function includes(ranges: readonly Range[], [from, to]: Range): boolean {
  return ranges.some((one) => one[0] === from && one[1] === to);
}

/** Removes ranges that are inside another range, and sorts the others. */
function outermost(ranges: readonly Range[]): Range[] {
  const outer: Range[] = [];
  for (const range of ranges.toSorted((a, b) => a[0] - b[0] || b[1] - a[1])) {
    const before = outer.at(-1);
    if (before === undefined || range[1] > before[1]) outer.push(range);
  }
  return outer;
}

/** Returns the branches that did not run, and the number of functions. */
export function missedOf(uncovered: Uncovered): { readonly functions: number; readonly missed: Missed[] } {
  const missed: Missed[] = [];
  let functions = 0;
  for (const [file, { called, ranges }] of Object.entries(uncovered)) {
    // Node.js replaces types with spaces, so offsets match the source.
    const source = readFileSync(new URL(`../../../..${sourceOf(file)}`, import.meta.url), 'utf8');
    for (const { 1: name, index } of source.matchAll(/(?<=^(?:export )?)function (\w+)\(/gm)) {
      functions++;
      if (!called.some(([from]) => from === index))
        missed.push({ file, line: source.slice(0, index).split('\n').length, text: `function ${name}` });
    }
    for (const [from, to] of ranges) {
      const text = source.slice(from, to).replaceAll(/\s+/g, ' ').trim();
      // After the last `return` or `default` of a function, only its closing brace remains.
      if (/^[}\s;]*$/.test(text) || /^(export )?function /.test(text)) continue;
      const line = source.slice(0, from).split('\n').length;
      // Print the whole line of a short branch such as `return;`.
      missed.push({ file, line, text: text.length < 20 ? source.split('\n')[line - 1]!.trim() : text });
    }
  }
  return { functions, missed };
}

function sourceOf(file: string): string {
  return `/libs/consensus/raft/src/${file}`;
}
