import type { Client } from '@env-cli/client';
import { beforeAll, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { describeWhere } from '../../support/capability.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { generatedPassword, Rotation } from './rotation.ts';

export let server: PostgresServer;
export let cluster: LocalCluster;
export let client: Client;

/** Runs `tests` with a database and a member. */
export function describePostgres(version: 15 | 18, tests: () => void): void {
  describeWhere(`PostgreSQL ${version}`, postgresMissing(version), () => {
    beforeAll(async () => {
      server = closedAtEnd(new PostgresServer());
      await server.start(version);
      ({ processes: cluster, client } = await useCluster({ members: 1 }));
    });
    tests();
  });
}

export async function create(name: string, runSql?: (sql: string) => Promise<unknown>): Promise<Rotation> {
  await client.environments.create(name);
  const rotation = new Rotation(cluster.directory, name, { ENV_CLI_ENDPOINT: cluster.addresses });
  await rotation.usePostgres(server, name, runSql);
  return rotation;
}

export async function started(name: string): Promise<Rotation> {
  const rotation = await create(name);
  await rotation.step();
  return rotation;
}

export function wholeRotationTest(): void {
  test('the old login stays while it has a connection and until the new one has one, the users share tables, and no log has a password', async () => {
    const rotation = await started('shop');
    const first = await rotation.read(client);
    const old = await server.connect(first);
    await old.query('CREATE TABLE orders (id int)');
    expect((await rotation.due()).waitsFor.map(({ kind }) => kind)).toEqual(['connection', 'reader']);
    const second = await rotation.read(client);
    expect(await rotation.waits()).toEqual(['shop_a has 1 open connection']);
    await old.end();
    // A pooler that rejects the new user looks like this.
    expect(await rotation.waits()).toEqual([
      expect.stringMatching(/^shop_a had connections, and shop_b has shown none.*auth_query/),
    ]);
    const current = await server.connect(second);
    await current.query('ALTER TABLE orders ADD total int');
    expect((await rotation.step()).done).toEqual(['retire']);
    await expect(server.connect(first)).rejects.toThrow('not permitted to log in');
    await rotation.step('--unretire');
    await (await server.connect(first)).end();

    await rotation.step('--now');
    await expect(current.query('SELECT 1')).rejects.toThrow(/terminat|not queryable/);
    await expect(server.connect(first)).rejects.toThrow('password authentication failed');
    await expect(server.connect(second)).rejects.toThrow('not permitted to log in');
    await (await server.connect(await rotation.read(client))).end();
    const logs = server.log + cluster.member(1).log;
    expect(logs).toContain('ALTER ROLE "shop_b" LOGIN PASSWORD \'SCRAM-SHA-256$');
    expect([generatedPassword.test(logs), logs.includes('hush')]).toEqual([false, false]);
  });
}
