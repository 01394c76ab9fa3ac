import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';

import type { Client } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { bundledMember } from '../support/cluster.ts';
import { previousRelease, serverOf } from './packed-build.ts';

/** Waits until the mirror is up to date. Returns the content of the file of `shop/prod`. */
async function mirrored(client: Client, directory: string): Promise<string> {
  expect(await client.mirrors.wait({ timeoutMs: 30_000 })).toMatchObject({ behind: [], stuck: [] });
  const states: string[] = [];
  for await (const { state } of client.mirrors.status('files')) states.push(state);
  expect(states).toEqual(['synced']);
  return readFileSync(join(directory, 'shop', 'prod.env'), 'utf8');
}

test('a mirror that reports drift accepts its files after an upgrade from the previous release, and after the return to it', async () => {
  const earlier = serverOf(previousRelease);
  let program = earlier;
  const { client, folder, processes } = await useCluster({ program: () => program });
  const directory = join(folder, 'mirrored');
  await client.mirrors.create({
    name: 'files',
    target: { provider: 'file', directory, format: 'dotenv' },
    drift: 'report',
  });
  const values = { PORT: '5432', TEXT: 'two words' };
  for (const [index, next] of [earlier, bundledMember, earlier].entries()) {
    if (index > 0) {
      await processes.end(1, 'SIGTERM');
      program = next;
      await processes.startStopped();
    }
    await client.environments.set('shop/prod', { ...values, ROUND: `${index}` }, { createIfAbsent: true });
    expect(parseEnv(await mirrored(client, directory))).toEqual({ ...values, ROUND: `${index}` });
  }
}, 180_000);
