import { expect, test } from '@jest/globals';

import type { WriteOptions } from '../calls/options.ts';
import type { WriteAnswer } from '../environments/environment-calls.ts';
import { EnvCliError } from '../errors/error.ts';
import type { TemporaryValue } from './change-request.ts';
import { notedWrite } from './noted-write.ts';

const timeoutMs = 600_000;
const temporary = { environment: 'a', variable: 'X', endTime: new Date(0), problem: '' } as TemporaryValue;
const failure = (reason: EnvCliError['reason']): EnvCliError => new EnvCliError({ reason, message: 'no list' });
const unknown = [{ environment: 'a', effect: 'unknown', problem: expect.stringContaining('no list') }];

/** Sets X. Each list call takes the next of `lists`. */
async function set(lists: (TemporaryValue | EnvCliError)[]): Promise<{ sent: WriteOptions[]; returns: unknown }> {
  const sent: WriteOptions[] = [];
  const requests = {
    async *temporaryValues(options: WriteOptions) {
      expect(options.timeoutMs).toBe(timeoutMs / 2);
      const next = lists.shift()!;
      if (next instanceof EnvCliError) throw next;
      yield next;
    },
  };
  const { returns } = await notedWrite(
    { requests, environments: { batchGet: () => Promise.resolve({ environments: [] }) } },
    [{ kind: 'set', environment: 'a', variables: { X: '1' } }],
    { returns: 'cancel' },
    { timeoutMs, send: async (_operations, options) => ({ changed: sent.push(options) > 0 }) as WriteAnswer },
  );
  return { sent, returns };
}

test.each(['DEADLINE_EXCEEDED', 'HOME_UNREACHED'] as const)(
  'after a list that fails with %s, the write is sent as permanent, and its result names the gap',
  async (reason) => {
    expect(await set([failure(reason)])).toEqual({ sent: [{ permanent: true }], returns: unknown });
  },
);

test.each(['ACCESS_DENIED', 'EARLIER_VERSION'] as const)('a list that is refused with %s changes no write', async (reason) => {
  expect(await set([failure(reason)])).toEqual({ sent: [{}], returns: undefined });
});

test('a list that fails after the write does not reject, and the result names the gap', async () => {
  expect(await set([temporary, failure('DEADLINE_EXCEEDED')])).toEqual({ sent: [{}], returns: unknown });
});

test('a write does not wait a second time for members that the list could not reach', async () => {
  await expect(set([failure('UNREACHABLE')])).rejects.toMatchObject({ reason: 'UNREACHABLE' });
});
