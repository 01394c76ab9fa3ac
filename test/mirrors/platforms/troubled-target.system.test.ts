import type { MirrorStatusPage } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { underTest as github } from '../../../libs/mirrors/providers/lists/src/github/testing/under-test.ts';
import { usePlatformCluster } from './platform-cluster.ts';

test('each client shows a failing delivery during its next attempt, and a retry through a follower ends the wait', async () => {
  const { cluster, fake, target, values } = await usePlatformCluster(github, { members: 3 });
  const { admin, client } = cluster;
  await admin.runAll('create shop/ci A=1', `mirror create ci ${target} --scope shop/ci`, 'mirror wait ci --timeout 60s');
  const [hung, released] = [Promise.withResolvers<void>(), Promise.withResolvers<undefined>()];
  let count = 0;
  fake.intercept = () => {
    if (++count <= 2) return { status: 502 };
    hung.resolve();
    return released.promise;
  };
  await admin.run('set shop/ci A=2');
  await hung.promise;
  const page = (await client.mirrors.status('ci').pages()[Symbol.asyncIterator]().next()).value as MirrorStatusPage;
  // On a slow machine, the attempt that hangs can reach its time limit meanwhile.
  const error = expect.stringMatching(/HTTP 502|did not respond/);
  expect(page).toMatchObject({ retryingCount: 1, items: [{ state: 'target-error', error, nextAttemptTime: expect.any(Date) }] });
  expect(page.items[0]!.attempts).toBeGreaterThanOrEqual(2);
  const { stdout, stderr } = await admin.run('mirror status ci');
  expect([stdout, stderr]).toEqual([error, expect.stringContaining('1 environment failed and will be tried again')]);
  expect((await client.clouds.overview()).mirrors).toMatchObject([{ state: 'retrying', problems: [error] }]);
  expect((await admin.attempt('doctor')).stdout).toMatch(/ci repeats a delivery after \d failed attempts/);

  // Without a retry, this response would delay the delivery for an hour.
  fake.intercept = () => ({ status: 429, headers: { 'retry-after': '3600' } });
  await admin.run('mirror retry ci');
  await admin.waitFor('mirror status ci', 'limits the rate');
  fake.intercept = () => undefined;
  const { leaderId } = await client.cluster.status();
  const follower = cluster.addresses.split(',').find((_address, at) => at + 1 !== leaderId)!;
  expect(await admin.with({ env: { ENV_CLI_ENDPOINT: follower } }).output('mirror retry ci shop/ci')).toContain(
    'retries shop/ci',
  );
  await admin.run('mirror wait ci');
  expect(values()).toEqual({ A: '2' });
  released.resolve(undefined);
});

test('each client shows a stuck deletion as a deletion, with what follows a repair and how to leave the objects', async () => {
  const { cluster, fake, target, values } = await usePlatformCluster(github);
  const { admin, client } = cluster;
  await admin.runAll('create shop/ci A=1', `mirror create ci ${target} --scope shop/ci`, 'mirror wait ci');
  fake.token = 'another-token';
  const outputs = [await admin.output('mirror delete ci --yes')];
  await admin.waitFor('mirror list', 'deleting, 1 failed');
  for (const line of ['mirror status ci', 'mirror wait ci', 'cloud list', 'doctor']) {
    const { stdout, stderr } = await admin.attempt(line);
    outputs.push(`${stdout}${stderr}`);
  }
  const note = /is being deleted.*deletes the objects that it created for shop\/ci.*'env-cli mirror delete ci --abandon'/;
  for (const output of outputs) expect(output.replaceAll(/\s+/g, ' ')).toMatch(note);
  expect((await client.mirrors.list()).mirrors).toMatchObject([{ deletionNote: expect.stringMatching(note) }]);
  expect((await client.clouds.overview()).mirrors).toMatchObject([{ state: 'deleting' }]);

  await admin.run('mirror delete ci --abandon --yes');
  expect([(await client.mirrors.list()).mirrors, values()]).toEqual([[], { A: '1' }]);
});
