import { type ReadCalls, TargetError } from '@env-cli/outbox';
import { expect, test } from '@jest/globals';

import { readEntries, type TransactionResult } from './consul-transaction.ts';
import { SharedTransactions } from './shared-transactions.ts';

const atOnce: ReadCalls['read'] = (call) => call(new AbortController().signal);

/** Each letter is a key. The key `x` has changed, and the keys `r` and `u` fail the whole call. */
function consul() {
  const sent: string[] = [];
  const shared = new SharedTransactions(async (operations): Promise<TransactionResult> => {
    const keys = operations.map(({ Key }) => Key);
    sent.push(keys.join(''));
    if (keys.includes('r')) throw new TargetError('refused', 'refused');
    if (keys.includes('u')) throw new TargetError('unavailable', 'unavailable');
    if (keys.includes('x')) return { kind: 'rejected', problems: new Map([[keys.indexOf('x'), 'changed']]) };
    return {
      kind: 'committed',
      entries: new Map(
        keys.map((key) => [key, { bytes: new Uint8Array(), index: 1, createdIndex: 1, flags: '', isLocked: false }]),
      ),
    };
  });
  const write = (keys: string, call = atOnce, Value = ''): Promise<string> =>
    shared
      .execute(
        keys.split('').map((Key) => ({ Verb: 'cas', Key, Value })),
        call,
      )
      .then(
        (result) => (result.kind === 'committed' ? 'ok' : [...result.problems].join()),
        ({ message }: Error) => message,
      );
  return { sent, shared, write };
}

const many = 'a'.repeat(63);

test.each([
  // rule, parts, calls, results
  ['parts of one turn share a call', [many, 'b'], [`${many}b`], ['ok', 'ok']],
  ['a part is never divided', [many, 'bc', 'd'], [many, 'bcd'], ['ok', 'ok', 'ok']],
  ['a conflict fails only its own part', ['a', 'bx', 'c'], ['abxc', 'a', 'c'], ['ok', '1,changed', 'ok']],
  ['a refusal fails only its own part', ['a', 'r'], ['ar', 'a', 'r'], ['ok', 'refused']],
  ['a refused part without others is not repeated', ['r'], ['r'], ['refused']],
  ['a call with an unknown result is not repeated', ['a', 'u'], ['au'], ['unavailable', 'unavailable']],
])('in transactions of Consul, %s', async (_rule, parts, calls, results) => {
  const { sent, write } = consul();
  expect(await Promise.all(parts.map((keys) => write(keys)))).toEqual(results);
  expect(sent).toEqual(calls);
});

test('large values do not share a transaction', async () => {
  const { sent, write } = consul();
  await Promise.all(['a', 'b'].map((key) => write(key, atOnce, 'v'.repeat(40_000))));
  expect(sent).toEqual(['a', 'b']);
});

test('a transaction accepts parts while it waits for the rate limit, but not after it was sent', async () => {
  const { sent, write } = consul();
  const later: Promise<string>[] = [];
  await write('a', (call) => {
    later.push(write('b'));
    const result = atOnce(call);
    later.push(write('c'));
    return result;
  });
  await Promise.all(later);
  expect(sent).toEqual(['ab', 'c']);
});

test('no part of an aborted transaction is sent', async () => {
  const { sent, write } = consul();
  expect(await Promise.all([write('a', () => Promise.reject(new Error('aborted'))), write('b')])).toEqual(['aborted', 'aborted']);
  await write('c');
  expect(sent).toEqual(['c']);
});

test('a read returns no keys of other parts of its transaction', async () => {
  const { sent, shared } = consul();
  const found = await Promise.all(['a', 'b'].map((key) => readEntries([key], (part) => shared.execute(part, atOnce))));
  expect([sent, ...found.map((entries) => [...entries.keys()])]).toEqual([['ab'], ['a'], ['b']]);
});
