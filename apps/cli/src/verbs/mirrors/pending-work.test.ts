import { type Client, EnvCliError } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import type { Io } from '../../output/io.ts';
import { awaitPendingWork } from './pending-work.ts';

const io = { stderr: { write: () => true }, now: () => new Date(0) } as unknown as Io;

/** A client whose first wait fails. */
function failingOnce(reason: EnvCliError['reason']): Client {
  const errors = [new EnvCliError({ reason, message: 'the call failed' })];
  const wait = () => (errors.length > 0 ? Promise.reject(errors.pop()!) : Promise.resolve({ behind: [], stuck: [] }));
  return { mirrors: { wait, list: async () => ({ mirrors: [{ name: 'm', pendingCount: 0 }] }) } } as unknown as Client;
}

test.each(['DEADLINE_EXCEEDED', 'UNREACHABLE'] as const)(
  'a wait for a mirror continues after %s, but not beyond its limit',
  async (reason) => {
    expect(await awaitPendingWork(io, failingOnce(reason), 'm', {})).toMatchObject({ behind: [] });
    await expect(awaitPendingWork(io, failingOnce(reason), 'm', { totalMsMax: 0 })).rejects.toMatchObject({ reason });
  },
);
