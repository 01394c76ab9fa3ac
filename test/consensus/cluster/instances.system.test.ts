import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';

const { admin, client, origins, processes: cluster } = await useCluster({ members: 3, http: true });

/** Linux accepts each address of 127.0.0.0/8 as a source. */
async function fetchFrom(localAddress: string, memberId: number, path: string, etag = ''): Promise<IncomingMessage> {
  const headers = { 'x-env-cli': 'true', 'x-vault-token': 'trial', 'if-none-match': etag };
  const request = get(origins[memberId - 1] + path, { headers, localAddress });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  await once(response.resume(), 'end');
  return response;
}

test('--wait sent reaches a live environment and a long poll of a dependent, and a client of Vault stays behind', async () => {
  await client.environments.create('base', { variables: { KEY: { value: 'first', secret: true } } });
  await client.links.grant('base', { scope: 'app' });
  await client.environments.create('app', { parents: ['base'] });
  expect(await admin.attempt('set base LEVEL=1 --wait sent')).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining('no instance'),
  });

  const live = await client.live('app').ready;
  await fetchFrom('127.0.0.3', 3, '/v1/secret/data/app');
  const { etag } = (await fetchFrom('127.0.0.2', 2, '/v1/environments/app')).headers;
  const poll = fetchFrom('127.0.0.2', 2, '/v1/environments/app?wait=50', etag);
  await until(async () => (await client.instances.list('app')).instances.filter((each) => each.subscribed).length === 2);
  expect(await admin.attempt('set base LEVEL=2 --wait sent')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('Sent to 2'),
  });
  expect((await poll).statusCode).toBe(200);

  const { exitCode, stdout } = await admin.attempt('instances app');
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/127\.0\.0\.1 +\d+ +current +yes[^]*127\.0\.0\.2 +\d+ +current[^]*127\.0\.0\.3 +\d+ +behind +no/);
  await live.close();
});

test('the list is incomplete while a member is down, and after its restart', async () => {
  await client.environments.create('restart');
  const { leaderId } = await client.cluster.status();
  const id = leaderId === 3 ? 2 : 3;
  await cluster.end(id);
  expect((await client.instances.list('restart')).incomplete).toEqual([`member ${id} does not respond`]);
  cluster.startMember(id);
  await until(async () => (await client.instances.list('restart')).incomplete.join().includes(`member ${id} has restarted`));
  expect(await admin.attempt('set restart A=1 --wait sent')).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining('incomplete'),
  });
});
