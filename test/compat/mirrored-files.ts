import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';

import { type Client, connect } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { bundledMember, LocalCluster } from '../support/cluster.ts';
import { serverOf } from './packed-build.ts';

/** Waits until the mirror is up to date. Returns the content of the file of `shop/prod`. */
async function mirrored(client: Client, directory: string): Promise<string> {
  expect(await client.mirrors.wait({ timeoutMs: 30_000 })).toMatchObject({ behind: [], stuck: [] });
  const states: string[] = [];
  for await (const { state } of client.mirrors.status('files')) states.push(state);
  expect(states).toEqual(['synced']);
  return readFileSync(join(directory, 'shop', 'prod.env'), 'utf8');
}

export function mirroredFilesTests(builds: readonly string[]): void {
  test.each(builds)(
    'a mirror that reports drift accepts its files after an upgrade from %s, and after the return to that build',
    async (build) => {
      const folder = mkdtempSync(join(tmpdir(), 'env-cli-compat-'));
      const directory = join(folder, 'mirrored');
      const earlier = serverOf(build);
      let program = earlier;
      const cluster = await LocalCluster.start({ memberCount: 1, program: () => program });
      const client = await connect(cluster.addresses);
      try {
        await client.mirrors.create({
          name: 'files',
          target: { provider: 'file', directory, format: 'dotenv' },
          drift: 'report',
        });
        const values = { PORT: '5432', TEXT: 'two words' };
        for (const [index, next] of [earlier, bundledMember, earlier].entries()) {
          if (index > 0) {
            await cluster.end(1, 'SIGTERM');
            program = next;
            cluster.startMember(1);
            await cluster.ready();
          }
          await client.environments.set('shop/prod', { ...values, ROUND: `${index}` }, { createIfAbsent: true });
          expect(parseEnv(await mirrored(client, directory))).toEqual({ ...values, ROUND: `${index}` });
        }
      } finally {
        await client.close();
        await cluster.close();
        rmSync(folder, { recursive: true, force: true });
      }
    },
    180_000,
  );
}
