import { once } from 'node:events';
import { createServer } from 'node:net';

import { expect, test } from '@jest/globals';

import { freePorts } from '../../server/src/testing/free-ports.ts';
import { withFreeHttpPorts } from './http-ports.ts';
import { trialSettings } from './settings.ts';

const portOf = async (...flags: string[]): Promise<number> => (await withFreeHttpPorts(trialSettings(flags)!)).httpPort;

test.each([
  [[], 7391],
  [['--api-port=8371'], 8391],
  [['--api-port=65530'], 7391],
])('a trial with the flags %j prefers the HTTP port %i', (flags, port) => expect(trialSettings(flags)?.httpPort).toBe(port));

test('a trial avoids used ports and its own other ports for HTTP, unless --http-port names them', async () => {
  const first = (await freePorts(9))[0]!;
  const taken = createServer().listen(first + 4, '127.0.0.1');
  await once(taken, 'listening');
  try {
    expect(await portOf(`--api-port=${first - 20}`, `--peer-port=${first}`)).toBe(first + 5);
    expect(await portOf(`--http-port=${first + 4}`)).toBe(first + 4);
  } finally {
    taken.close();
  }
});
