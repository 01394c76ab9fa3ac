import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** What one run of a suite takes on two cores, beside two other suites. Both numbers are seconds. */
export interface Cost {
  /** The processor time of the suite, with the programs that it starts. */
  readonly processor: number;
  readonly duration: number;
}

const costsFile = 'test/costs.json';
/** The cost of a suite that has no record yet. */
const defaultCost: Cost = { processor: 5, duration: 10 };

function readCosts(): Record<string, Cost> {
  return existsSync(costsFile) ? (JSON.parse(readFileSync(costsFile, 'utf8')) as Record<string, Cost>) : {};
}

const costs = readCosts();

/** `suite` is a path relative to the repository. */
export function costOf(suite: string): Cost {
  return costs[suite] ?? defaultCost;
}

/** Writes the file at once, so that an interrupted run keeps its results. Removes the suites that no longer exist. */
export function recordCost(suite: string, { processor, duration }: Cost): void {
  const lines = Object.entries({ ...readCosts(), [suite]: { processor, duration } })
    .filter(([path]) => existsSync(path))
    .map(([path, cost]) => `  "${path}": { "processor": ${rounded(cost.processor)}, "duration": ${rounded(cost.duration)} }`);
  writeFileSync(costsFile, `{\n${lines.toSorted().join(',\n')}\n}\n`);
}

const rounded = (seconds: number): number => Math.round(seconds * 10) / 10;
