import { expect, test } from '@jest/globals';

import type { WriteOptions } from '../calls/options.ts';
import type { WriteAnswer } from '../environments/environment-calls.ts';
import type { Environment } from '../environments/environment.ts';
import { EnvCliError } from '../errors/error.ts';
import { notedWrite } from './noted-write.ts';

const timeoutMs = 600_000;
const failure = (reason: EnvCliError['reason']): EnvCliError => new EnvCliError({ reason, message: 'no preview' });
const unknown = [{ environment: 'a', effect: 'unknown', problem: expect.stringContaining('no preview') }];
const noting = (...effects: string[]): unknown => ({
  preview: { hasTemporaryValues: effects.length > 0 },
  returns: effects.map((effect) => ({ environment: 'a', effect })),
});

/** Sets X. Each preview takes the next of `previews`. */
async function set(previews: unknown[]): Promise<{ sent: WriteOptions[]; returns: unknown }> {
  const sent: WriteOptions[] = [];
  const { returns } = await notedWrite(
    [{ kind: 'set', environment: 'a', variables: { X: '1' } }],
    { returns: 'cancel' },
    {
      timeoutMs,
      reader: { batchGet: () => Promise.resolve({ environments: [] }) },
      preview: async (_operations, options) => {
        expect(options).toMatchObject({ warningsOnly: true, timeoutMs: timeoutMs / 2 });
        const next = previews.shift();
        if (next instanceof EnvCliError) throw next;
        return next as WriteAnswer;
      },
      send: async (_operations, options) => ({ changed: sent.push(options) > 0 }) as WriteAnswer,
    },
  );
  return { sent, returns };
}

test('without temporary values, a write is sent unchanged after one preview', async () => {
  expect(await set([noting()])).toEqual({ sent: [{}], returns: undefined });
});

test('a write returns the notes of the preview in its final form, without those that concern only a restore', async () => {
  expect(await set([noting('kept'), noting('cancelled', 'absent')])).toEqual({
    sent: [{ permanent: true }],
    returns: [{ environment: 'a', effect: 'cancelled' }],
  });
});

test.each(['DEADLINE_EXCEEDED', 'HOME_UNREACHED'] as const)(
  'after a preview that fails with %s, the write is sent as permanent, and its result names the gap',
  async (reason) => {
    expect(await set([failure(reason)])).toEqual({ sent: [{ permanent: true }], returns: unknown });
  },
);

test('after a preview that is refused, the write is sent as permanent without a note', async () => {
  expect(await set([failure('ENVIRONMENT_NOT_FOUND')])).toEqual({ sent: [{ permanent: true }], returns: undefined });
});

test('a declared mark keeps a temporary value, also if the home of the previous release sends no notes', async () => {
  const variables = [{ name: 'X', value: '1', secret: false, type: null, expireTime: new Date(1) }];
  const sent: unknown[] = [];
  await notedWrite(
    [{ kind: 'set', environment: 'a', variables: { X: { value: '1', secret: false } } }],
    { returns: 'keep' },
    {
      timeoutMs,
      reader: { batchGet: async () => ({ environments: [{ name: 'a', variables } as unknown as Environment] }) },
      preview: async () => ({ preview: { hasTemporaryValues: true } }) as WriteAnswer,
      send: async (operations) => ({ changed: sent.push(...operations) > 0 }) as WriteAnswer,
    },
  );
  expect(sent).toEqual([{ kind: 'set', environment: 'a', variables: { X: { keepValue: true } } }]);
});

test.each(['UNREACHABLE', 'ACCESS_DENIED'] as const)('a write is not sent after a preview that fails with %s', async (reason) => {
  await expect(set([failure(reason)])).rejects.toMatchObject({ reason });
});
