import { beforeEach, expect, test } from '@jest/globals';
import { toRevision } from '@env-cli/keyspace';

import { PendingProposals } from './pending-proposals.ts';

let pending: PendingProposals;
let codes: Map<number, string>;

beforeEach(() => {
  pending = new PendingProposals();
  codes = new Map();
});

async function wait(counter: number, deadlineMs = 1e9): Promise<void> {
  const outcome = pending.add(counter, deadlineMs);
  outcome.then(
    ({ appliedIndex }) => codes.set(counter, `applied at ${appliedIndex}`),
    (error: unknown) => codes.set(counter, (error as { code: string }).code),
  );
  await Promise.resolve();
}

async function outcomes(): Promise<[number, string][]> {
  await new Promise((resolve) => setImmediate(resolve));
  return [...codes];
}

const applied = { kind: 'applied', revision: toRevision(1) } as const;

test('a command gets exactly one result after it was applied', async () => {
  await wait(1);
  pending.applied(1, 30, applied);
  pending.refused([1], 'outcome-unknown');
  expect(await outcomes()).toEqual([[1, 'applied at 30']]);
  expect(pending.size).toBe(0);
});

test('a forwarded command is lost once an entry of a later term is applied', async () => {
  await wait(1);
  await wait(2);
  await wait(3);
  pending.forwarded([1, 2], 5);
  pending.forwarded([3], 6);
  pending.termApplied(5);
  pending.applied(2, 30, applied);
  pending.termApplied(6);
  expect(await outcomes()).toEqual([
    [2, 'applied at 30'],
    [1, 'no-leader'],
  ]);
  pending.termApplied(7);
  expect((await outcomes()).at(-1)).toEqual([3, 'no-leader']);
});

test('a command that was proposed on this member is not affected by a later term', async () => {
  await wait(1);
  pending.termApplied(9);
  expect(await outcomes()).toEqual([]);
});

test('the outcome of pending commands is unknown after a snapshot replaced the state', async () => {
  await wait(1);
  await wait(2);
  pending.forwarded([1], 5);
  pending.stateReplaced();
  pending.termApplied(6);
  expect(await outcomes()).toEqual([
    [1, 'outcome-unknown'],
    [2, 'outcome-unknown'],
  ]);
});

test('the outcome of a command is unknown shortly after its deadline', async () => {
  await wait(1, 1_000);
  pending.sweep(1_100);
  expect(await outcomes()).toEqual([]);
  pending.sweep(1_200);
  expect(await outcomes()).toEqual([[1, 'outcome-unknown']]);
});
