import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';

import type { EnvCliError } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { userAt } from '../../kit/user.ts';

const environments = 40;
const keys = ['A', 'B', 'C'];

const { admin, client, processes } = await useCluster({ members: 3 });
const readers = await Promise.all(processes.members.map(({ apiAddress }) => userAt(apiAddress).client({ followLeader: false })));

function secretOf(place: number, round: number): string {
  return `secret of ${place} in round ${round}`;
}

/** Writes secrets and reads them at other members until the signal aborts. Returns the wrong results. */
async function loadUntil(over: AbortSignal, progress: { rounds: number }): Promise<string[]> {
  const wrong: string[] = [];
  const one = async (place: number): Promise<void> => {
    for (let round = 1; !over.aborted; round++) {
      const value = secretOf(place, round);
      const variables = Object.fromEntries(keys.map((key) => [key, { value, secret: true }]));
      const { header } = await client.environments.set(`load/e${place}`, variables, { createIfAbsent: true });
      const reader = readers[(place + round) % readers.length]!;
      const { environment } = await reader.environments.get(`load/e${place}`, { view: 'full', token: header.token });
      for (const variable of environment.variables)
        if (variable.value !== value) wrong.push(`${place}: ${String(variable.value)} instead of ${value}`);
      progress.rounds++;
    }
  };
  const caught = (error: unknown): void => void wrong.push((error as EnvCliError).message);
  await Promise.all(Array.from({ length: environments }, (_, place) => one(place).catch(caught)));
  return wrong;
}

test('data keys and the master key can be replaced under load without a refused write or a wrong read', async () => {
  // Secrets that are not written again are encrypted again too.
  await client.environments.create('still', { variables: { S: { value: 'quiet', secret: true } } });
  const over = new AbortController();
  const progress = { rounds: 0 };
  const load = loadUntil(over.signal, progress);
  const further = async (): Promise<void> => {
    const goal = progress.rounds + 200;
    await until(() => progress.rounds >= goal, 60_000);
  };
  await further();
  expect((await client.cluster.rotateDataKey()).dataKeyId).toBe(2);
  for (let resealed = 0; resealed < 2;) {
    await further();
    ({ resealedDataKeyId: resealed } = await client.cluster.keys());
  }
  expect((await client.cluster.keys()).sealingDataKeyId).toBe(2);

  appendFileSync(processes.masterKeyFile, `${randomBytes(32).toString('base64')}\n`);
  const { stderr } = await admin.run('cluster rotate-master-key');
  expect(stderr).toMatch(/All data keys are encrypted with the master key [0-9a-f]{16}/);
  await further();
  over.abort();
  expect(await load).toEqual([]);

  // The old master key is no longer needed, and cannot decrypt the keys any more.
  const [old, fresh] = readFileSync(processes.masterKeyFile, 'utf8').trim().split('\n');
  writeFileSync(processes.masterKeyFile, `${fresh}\n`);
  await processes.end(2, 'SIGKILL');
  processes.startMember(2);
  await processes.ready();
  const { environment } = await readers[1]!.environments.get('still', { view: 'full' });
  expect(environment.variables).toMatchObject([{ name: 'S', value: 'quiet' }]);
  writeFileSync(processes.masterKeyFile, `${old}\n`);
  await processes.end(3, 'SIGKILL');
  processes.member(3).log = '';
  processes.startMember(3);
  expect(await processes.exited(3)).toBe(5);
  expect(processes.member(3).log).toMatch(/is the wrong master key for this cluster/);
  writeFileSync(processes.masterKeyFile, `${fresh}\n`);
  processes.startMember(3);
  await processes.ready();
}, 240_000);
