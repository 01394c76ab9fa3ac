import {
  binaryString,
  bytesOfBinaryString,
  keptEndsLevel,
  readClusterIdentity,
  type ReadTables,
  type StateProgress,
} from '@env-cli/keyspace';

/** Rows that list the grants and tokens with an end, in the order of their ends: the prefix, the end as 6 bytes, the key of the row. */
const endPrefix = 'x';
const endBytes = 6;

/** A transaction of the state machine. */
export interface TimedState {
  readonly progress: Pick<StateProgress, 'peopleTimeMs'>;
  readonly entryStampMs: number;
  readonly tables: ReadTables;
}

/** The time for a row of the table `access`. Members compare it with their clocks, so it must return from a jump. */
export function accessTimeMs({ tables, progress, entryStampMs }: TimedState): number {
  return (readClusterIdentity(tables)?.featureLevel ?? 0) < keptEndsLevel ? progress.peopleTimeMs : entryStampMs;
}

/** Whether a grant or a token has ended at a time in milliseconds since 1970. */
export function isEnded({ untilMs }: { readonly untilMs: number }, nowMs: number): boolean {
  return untilMs > 0 && untilMs <= nowMs;
}

export function endKey(untilMs: number, rowKey: string): string {
  let end = '';
  for (let byte = endBytes - 1; byte >= 0; byte--) end += String.fromCharCode(Math.floor(untilMs / 256 ** byte) % 256);
  return `${endPrefix}${end}${rowKey}`;
}

/** The keys of the grants and tokens that have ended, the earliest first. */
export function readEndedKeys(tables: ReadTables, nowMs: number, limit: number): string[] {
  return tables
    .range('access', { from: bytesOfBinaryString(endPrefix), to: bytesOfBinaryString(endKey(nowMs + 1, '')), limit })
    .map(({ key }) => binaryString(key).slice(endPrefix.length + endBytes));
}

/** The first end of a grant or a token at `fromMs` or later. Null if there is none. */
export function readNextEndMs(tables: ReadTables, fromMs: number): number | null {
  const [from, to] = [bytesOfBinaryString(endKey(fromMs, '')), bytesOfBinaryString(`${endPrefix}\xff`)];
  const [next] = tables.range('access', { from, to, limit: 1 });
  return next?.key.subarray(endPrefix.length, endPrefix.length + endBytes).reduce((end, byte) => end * 256 + byte, 0) ?? null;
}
