import { existsSync, readFileSync, writeFileSync } from 'node:fs';

import { type Tier, tierOf } from './tier.ts';

/** What one run of a suite takes on two cores, beside two other suites. Both numbers are seconds. */
export interface Cost {
  /** The processor time of the suite, with the programs that it starts. */
  readonly processor: number;
  readonly duration: number;
}

const costsFile = 'test/costs.json';
/** The costs of suites that have no record yet. */
const defaultCosts: Readonly<Record<Tier, Cost>> = {
  quick: { processor: 0.5, duration: 1 },
  system: { processor: 5, duration: 10 },
  platforms: { processor: 10, duration: 20 },
  long: { processor: 100, duration: 240 },
};

function readCosts(): Record<string, Cost> {
  return existsSync(costsFile) ? (JSON.parse(readFileSync(costsFile, 'utf8')) as Record<string, Cost>) : {};
}

const costs = readCosts();

export const recordedSuites: readonly string[] = Object.keys(costs);

/** `suite` is a path relative to the repository. */
export function costOf(suite: string): Cost {
  return costs[suite] ?? defaultCosts[tierOf(suite)];
}

/** The time of a run on two cores with three workers. The processors, the workers or the longest suite limit it. */
export function expectedMinutesOf(suites: readonly string[]): number {
  const all = suites.map((suite) => costOf(suite));
  const sum = (field: keyof Cost): number => all.reduce((total, cost) => total + cost[field], 0);
  return Math.max(sum('processor') / 2, sum('duration') / 3, ...all.map(({ duration }) => duration)) / 60;
}

/** Adds each candidate, in their order, with which the expected time stays within the limit. */
export function suitesThatFit(required: readonly string[], candidates: readonly string[], minutesMax: number): string[] {
  const chosen = [...required];
  for (const suite of candidates) if (expectedMinutesOf([...chosen, suite]) <= minutesMax) chosen.push(suite);
  return chosen;
}

/** Writes the file at once, so that an interrupted run keeps its results. Removes the suites that no longer exist. */
export function recordCost(suite: string, { processor, duration }: Cost): void {
  const lines = Object.entries({ ...readCosts(), [suite]: { processor, duration } })
    .filter(([path]) => existsSync(path))
    .map(([path, cost]) => `  "${path}": { "processor": ${rounded(cost.processor)}, "duration": ${rounded(cost.duration)} }`);
  writeFileSync(costsFile, `{\n${lines.toSorted().join(',\n')}\n}\n`);
}

const rounded = (seconds: number): number => Math.round(seconds * 10) / 10;
