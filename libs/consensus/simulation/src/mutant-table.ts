import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { importMutant } from './mutant-loader.ts';
import { mutants } from './mutants.ts';
import type { Part } from './parallel-parts.ts';

/** The result of a planted bug. */
export interface Found {
  readonly name: string;
  /** The first seed whose run breaks a rule, or null. Seeds count from 1. */
  readonly seed: number | null;
  /** The rule that the run breaks. */
  readonly rule: string;
}

const recordedFile = fileURLToPath(new URL('../mutants-found.json', import.meta.url));

/** Reads the results of the last `--write`. */
export function recordedIn(): Found[] {
  return JSON.parse(readFileSync(recordedFile, 'utf8')) as Found[];
}

export interface FindOptions {
  /** Plants only bugs whose name contains this string. Defaults to all. */
  readonly name?: string;
  /** The share of the bugs that this process plants. Defaults to all. */
  readonly part?: Part;
  /** Starts each bug at its recorded seed. Null starts at seed 1. */
  readonly recorded: readonly Found[] | null;
  readonly seedsMax: number;
  /** Shrinks each failed run. */
  readonly shrinks: boolean;
  readonly report: (text: string) => void;
}

/** Plants one bug after the other and runs seeds until a rule breaks. */
export async function findMutants({ name, part, recorded, seedsMax, shrinks, report }: FindOptions): Promise<Found[]> {
  const found: Found[] = [];
  const selected = mutants.filter((mutant) => name === undefined || mutant.name.includes(name));
  for (const [at, mutant] of selected.entries()) {
    if (part !== undefined && at % part.count !== part.at) continue;
    const firstSeed = recorded?.find((one) => one.name === mutant.name)?.seed ?? 1;
    const { runSeeds, shrink, flagsOf } = await importMutant(mutant);
    const { failed } = runSeeds({ firstSeed, goesOn: (runs) => firstSeed + runs <= seedsMax });
    const one = { name: mutant.name, seed: failed?.seed ?? null, rule: failed?.violation?.rule ?? '' };
    report(`${one.seed === null ? 'NOT FOUND' : `seed ${one.seed}`}: ${mutant.name}${one.seed === null ? '' : ` (${one.rule})`}`);
    if (shrinks && failed !== null) {
      const { reduction, run, tries } = shrink(failed);
      report(
        `  shrunk by ${tries} runs from ${failed.events} events to ${run.events}: --seed ${failed.seed}${flagsOf(reduction)}`,
      );
    }
    found.push(one);
  }
  return found;
}

/** Sorts results in the order of `mutants`. */
export function inPlantingOrder(found: readonly Found[]): Found[] {
  const place = ({ name }: Found): number => mutants.findIndex((mutant) => mutant.name === name);
  return found.toSorted((a, b) => place(a) - place(b));
}

/** The results as a table for the terminal. */
export function tableOf(found: readonly Found[]): string {
  const rows = found.map(({ name, seed, rule }) => {
    const bug = mutants.find((mutant) => mutant.name === name)?.bug;
    return [String(bug ?? '–'), name, seed === null ? 'not found' : String(seed), rule];
  });
  const table = [['bug', 'planted', 'seed', 'broken rule'], ...rows];
  const widths = [0, 1, 2, 3].map((column) => Math.max(3, ...table.map((row) => row[column]!.length)));
  const lines = table.map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |`);
  return `${[lines[0], `| ${widths.map((width) => '-'.repeat(width)).join(' | ')} |`, ...lines.slice(1)].join('\n')}\n`;
}

/** Records the results in mutants-found.json. */
export function writeRecorded(found: readonly Found[]): void {
  writeFileSync(recordedFile, `${JSON.stringify(found, null, 2)}\n`);
}
