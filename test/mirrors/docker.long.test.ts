import type { Client } from '@env-cli/client';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { stoppedAtEnd } from '../kit/lifetime.ts';
import { DockerEngine, dockerOrSkip } from '../support/docker-engine.ts';

const root = dockerOrSkip();

(root === null ? describe.skip : describe)('mirrors of a cluster to Docker Swarm', () => {
  let engine: DockerEngine;
  let client: Client;

  beforeAll(async () => {
    engine = stoppedAtEnd(await DockerEngine.start(root!));
    ({ client } = await useCluster({ needs: 'mirrors', env: { DOCKER_HOST: `unix://${engine.socketPath}` } }));
  });

  test('a committed environment arrives as secrets, and only members choose the engine', async () => {
    const target = { provider: 'docker-swarm', updateServices: true, rolloutTimeoutMs: 90_000 } as const;
    const { mirror } = await client.mirrors.create({ name: 'swarm', scope: '/', target });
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
      client.mirrors.create({ name: 'other', scope: '/', target: { provider: 'docker-swarm', server: 'unknown' } }),
    ).rejects.toThrow('DOCKER_HOST_UNKNOWN is not set');
  });
});
