import { fork } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';

import { assert } from '@env-cli/support';

/** One part of the work. `at` is 0 to `count` − 1. */
export interface Part {
  readonly at: number;
  readonly count: number;
}

/** Maximum number of processes. */
const partsMax = 4;

/** Parses `--part 0/2`. Null means all work. */
export function partOf(text: string | undefined): Part | null {
  if (text === undefined) return null;
  const [at = NaN, count = NaN] = text.split('/').map(Number);
  assert(Number.isSafeInteger(at) && at >= 0 && at < count, '--part has the form 0/2');
  return { at, count };
}

/** Runs this program once per core, each with a part of the work. Returns the results in order. */
export async function inParts<T>(args: readonly string[]): Promise<T[]> {
  const count = Math.min(availableParallelism(), partsMax);
  return Promise.all(Array.from({ length: count }, (_, at) => onePart<T>([...args, '--part', `${at}/${count}`])));
}

async function onePart<T>(args: readonly string[]): Promise<T> {
  const child = fork(process.argv[1]!, args);
  let sent: { readonly result: T } | null = null;
  child.on('message', (result) => (sent = { result: result as T }));
  await once(child, 'close');
  assert(sent !== null, 'each process sends a result');
  return (sent as { readonly result: T }).result;
}

/** Adds the counts of two parts, recursively. */
export function sumOf<T>(a: T, b: T): T {
  if (typeof a === 'number') return (a + (b as number)) as T;
  const fields = Object.entries(a as object).map(([name, value]) => [
    name,
    sumOf(value as unknown, (b as Record<string, unknown>)[name]),
  ]);
  return Object.fromEntries(fields) as T;
}
