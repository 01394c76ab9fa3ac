import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { ownBuild } from '../../bench/build.ts';
import { serviceEnvironment, type SharedCluster, startShared } from '../../bench/isolation-cluster.ts';
import { loads } from '../../bench/greedy-loads.ts';

let shared: SharedCluster;
let service: Client;
let other: Client;

beforeAll(async () => {
  shared = await startShared(ownBuild, mkdtempSync(join(tmpdir(), 'env-cli-greedy-')));
  const { admin, cluster, caFile } = shared;
  const { leaderId } = await admin.cluster.status();
  const addresses = cluster.member(leaderId).apiAddress;
  const clientWith = (token: string): Promise<Client> =>
    connect(addresses, { tls: { caFile }, credentials: () => Promise.resolve(token), timeoutMs: 240_000 });
  const { token } = await admin.identities.createToken('other');
  other = await clientWith(token);
  service = await clientWith((await admin.identities.createToken('shop')).token);
});
afterAll(async () => {
  await Promise.all([service?.close(), other?.close()]);
  await shared?.[Symbol.asyncDispose]();
});

test.each([
  ['lists', 200],
  ['previews', 2_000],
  ['writes', 4_000],
] as const)(
  'the calls of a service overtake the waiting %s of another program, and all of those succeed',
  async (load, count) => {
    await loads[load](other, 0);
    let doneCount = 0;
    const calls = Array.from({ length: count }, (_, n) => loads[load](other, count + n).then(() => doneCount++));
    await Promise.race(calls);
    for (let n = 0; n < 3; n++) await service.environments.set(serviceEnvironment, { STEP: `${load} ${n}` });
    await service.environments.get(serviceEnvironment, { consistency: 'strong' });
    const overtakenCount = count - doneCount;
    await Promise.all(calls);
    expect(overtakenCount).toBeGreaterThan(0);
  },
  300_000,
);
