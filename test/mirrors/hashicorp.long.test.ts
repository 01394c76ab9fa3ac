import type { Client } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { stoppedAtEnd } from '../kit/lifetime.ts';
import { DueEnvironments } from '../support/due-environments.ts';
import { HashicorpServer, hashicorpOrSkip, managementToken } from '../support/hashicorp-servers.ts';

const bins = { consul: hashicorpOrSkip('consul'), nomad: hashicorpOrSkip('nomad') };
const isMissing = Object.values(bins).includes(null);

(isMissing ? describe.skip : describe)('mirrors of a real member to real servers of Consul and Nomad', () => {
  let consul: HashicorpServer;
  let nomad: HashicorpServer;
  let client: Client;

  beforeAll(async () => {
    [consul, nomad] = await Promise.all([
      HashicorpServer.start('consul', bins.consul!).then(stoppedAtEnd),
      HashicorpServer.start('nomad', bins.nomad!).then(stoppedAtEnd),
    ]);
    const env = {
      CONSUL_HTTP_ADDR: consul.address,
      CONSUL_HTTP_TOKEN: managementToken,
      NOMAD_ADDR: nomad.address,
      CONSUL_HTTP_ADDR_DEAD: 'http://127.0.0.1:1',
      CONSUL_HTTP_ADDR_NO_TOKEN: consul.address,
    };
    ({ client } = await useCluster({ needs: 'mirrors', env }));
  });

  test('a committed environment arrives as keys of Consul and as items of a Nomad variable', async () => {
    await client.mirrors.create({ name: 'keys', scope: '/', target: { provider: 'consul-kv' } });
    await client.mirrors.create({ name: 'jobs', scope: '/', target: { provider: 'nomad-variables', prefix: 'nomad/jobs' } });
    const { mirrorsStuck } = await client.environments.set(
      'web',
      { DB_URL: 'postgres://db', EMPTY: '' },
      { createIfAbsent: true, awaitMirrors: { names: ['keys', 'jobs'], timeoutMs: 60_000 } },
    );
    expect(mirrorsStuck).toEqual([]);
    const key = await fetch(`${consul.address}/v1/kv/env-cli/web/DB_URL?raw`, { headers: { 'X-Consul-Token': managementToken } });
    expect(await key.text()).toBe('postgres://db');
    const variable = (await (await fetch(`${nomad.address}/v1/var/nomad/jobs/web`)).json()) as { readonly Items: object };
    expect(variable.Items).toMatchObject({ DB_URL: 'postgres://db', EMPTY: '' });
    const { mirrors } = await client.mirrors.list();
    expect(mirrors.map(({ target }) => target.provider).toSorted()).toEqual(['consul-kv', 'nomad-variables']);
  });

  test('a write waits for a mirror as long as requested, also if the client hears nothing meanwhile', async () => {
    await client.mirrors.create({
      name: 'dead',
      scope: '/',
      target: { provider: 'consul-kv', server: 'dead' },
    });
    const { mirrorsBehind, mirrorsStuck } = await client.environments.set(
      'web',
      { DB_URL: 'postgres://next' },
      // The client gives up a connection on which it hears nothing for 5 seconds.
      { awaitMirrors: { names: ['dead'], timeoutMs: 8_000 } },
    );
    expect([mirrorsBehind, mirrorsStuck]).toEqual([['dead'], []]);
    await client.mirrors.delete('dead');
  });

  test('a token without permissions fails the delivery, and the status says what to do', async () => {
    await client.mirrors.create({
      name: 'denied',
      scope: '/',
      target: { provider: 'consul-kv', server: 'no-token' },
    });
    // The server leaves out what the token must not read. That must not count as an empty target.
    await expect(client.clouds.list({ mirror: 'denied' }).pages().next()).rejects.toThrow('the token');
    await expect(
      client.mirrors.create({ name: 'x', scope: '/', target: { provider: 'consul-kv', server: 'unknown' } }),
    ).rejects.toThrow('CONSUL_HTTP_ADDR_UNKNOWN is not set');
    const { mirrorsStuck } = await client.environments.set(
      'web',
      { DB_URL: 'postgres://other' },
      { awaitMirrors: { names: ['denied'], timeoutMs: 60_000 } },
    );
    expect(mirrorsStuck).toMatchObject([{ mirror: 'denied', reason: 'dead-letter', state: 'target-error' }]);
    expect(mirrorsStuck[0]?.error).toMatch(/the token (has no permission|is missing)/);
  });

  const call = (key: string, init: RequestInit = {}): Promise<string> =>
    fetch(`${consul.address}/v1/kv/${key}?raw`, { ...init, headers: { 'X-Consul-Token': managementToken } }).then((response) =>
      response.text(),
    );

  test('among deliveries that share transactions, a foreign key blocks only its own environment', async () => {
    const due = new DueEnvironments(100);
    const keys = due.keysOf('shared');
    await call(keys[42]!, { method: 'PUT', body: 'foreign' });
    await due.create(client, ['shared'], 200);
    await client.mirrors.resume('shared');
    await until(async () => (await client.mirrors.list()).mirrors.find(({ name }) => name === 'shared')?.pendingCount === 0);
    const values: string[] = [];
    for (const key of keys) values.push(await call(key));
    expect(values).toEqual(due.values.with(42, 'foreign'));
  });
});
