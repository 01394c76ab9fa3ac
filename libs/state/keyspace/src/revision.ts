import { assert, type Brand, integerMax } from '@env-cli/support';

/**
 * The number of a write that changed something, from 1. 0 is the state before the first write. At most 2^53 − 1.
 *
 * Revisions count the writes of the whole cluster and not log entries. Elections, refused writes and writes without an effect do
 * not increase it.
 */
export type Revision = Brand<number, 'Revision'>;

/** Converts a number to a revision. Asserts 0 … 2^53 − 1, so validate user input first. */
export function toRevision(value: number): Revision {
  assert(Number.isSafeInteger(value) && value >= 0 && value <= integerMax, 'a revision is an integer from 0 to 2^53 - 1');
  return value as Revision;
}
