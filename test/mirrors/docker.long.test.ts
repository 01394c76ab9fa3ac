import { type Client, connect } from '@env-cli/client';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { LocalCluster } from '../support/cluster.ts';
import { DockerEngine, dockerOrSkip } from '../support/docker-engine.ts';

const root = dockerOrSkip();

(root === null ? describe.skip : describe)('mirrors of a cluster to Docker Swarm', () => {
  let engine: DockerEngine;
  let cluster: LocalCluster;
  let client: Client;

  beforeAll(async () => {
    engine = await DockerEngine.start(root!);
    cluster = await LocalCluster.start({ memberCount: 1, env: { DOCKER_HOST: `unix://${engine.socketPath}` } });
    client = await connect(cluster.addresses, { timeoutMs: 30_000 });
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await engine?.stop();
  });

  test('a committed environment arrives as secrets, and only members choose the engine', async () => {
    const target = { provider: 'docker-swarm', updateServices: true, rolloutTimeoutMs: 90_000 } as const;
    const { mirror } = await client.mirrors.create({ name: 'swarm', target });
    expect(mirror.target).toMatchObject({ ...target, server: '', layout: 'per-variable', configs: false, onFailure: 'rollback' });
    const { revision, mirrorsStuck } = await client.environments.set(
      'shop/prod',
      { DB_URL: 'postgres://db' },
      { createIfAbsent: true, awaitMirrors: { names: ['swarm'], timeoutMs: 60_000 } },
    );
    expect(mirrorsStuck).toEqual([]);
    const secrets = await engine.call<readonly { readonly Spec: { readonly Name: string } }[]>('GET', '/secrets');
    expect(secrets?.map(({ Spec }) => Spec.Name)).toEqual([`shop-prod--db_url-r${revision}`]);
    await expect(
      client.mirrors.create({ name: 'other', target: { provider: 'docker-swarm', server: 'unknown' } }),
    ).rejects.toThrow('DOCKER_HOST_UNKNOWN is not set');
  });
});
