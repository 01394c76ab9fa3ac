import { sharedLimits } from '../limits.ts';
import { list, natural, object, type Of, text } from '../shape.ts';

/** One region during one period in which it shares a placement. A restored region, or one that had deleted its copy, is a new writer. */
export const writerShape = text(32, /^[0-9a-z.]+$/);

export const writeIdFields = { writer: writerShape, counter: natural };
export const vectorShape = list(object(writeIdFields), sharedLimits.writersMax);

/** A set of writes: those of each writer up to a counter. */
export type VersionVector = Of<typeof vectorShape>;

/** Names one write to a shared placement. Each writer counts its writes from 1. */
export type WriteId = VersionVector[number];

export function counterIn(vector: VersionVector, writer: string): number {
  return vector.find((last) => last.writer === writer)?.counter ?? 0;
}

export function hasWrite(vector: VersionVector, { writer, counter }: WriteId): boolean {
  return counterIn(vector, writer) >= counter;
}

export function hasAll(vector: VersionVector, writes: readonly WriteId[]): boolean {
  return writes.every((write) => hasWrite(vector, write));
}

/** The result is sorted by writer, so equal sets have equal bytes. */
export function unionOf(a: VersionVector, b: VersionVector): VersionVector {
  const counters = new Map<string, number>();
  for (const { writer, counter } of [...a, ...b]) counters.set(writer, Math.max(counter, counters.get(writer) ?? 0));
  return [...counters.keys()].toSorted().map((writer) => ({ writer, counter: counters.get(writer)! }));
}

export function intersectionOf(a: VersionVector, b: VersionVector): VersionVector {
  return a.map(({ writer, counter }) => ({ writer, counter: Math.min(counter, counterIn(b, writer)) }));
}
