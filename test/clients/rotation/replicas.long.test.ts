import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { PgBouncer, pgBouncerMissing } from '../../support/pgbouncer.ts';
import { PostgresServer } from '../../support/postgres-server.ts';
import { client, describePostgres, server, started } from './postgres-suite.ts';
import { dayMs } from './rotation.ts';

const at = ({ port }: { readonly port: number }) => [{ host: '127.0.0.1', port }];
const ended = /terminat|not queryable|database removed/i;

describePostgres(15, () =>
  describeWhere('with a replica and PgBouncer', pgBouncerMissing(), () => {
    const [replica, pooler, fixedPooler] = [new PostgresServer(), new PgBouncer(), new PgBouncer()];
    beforeAll(async () => {
      await Promise.all([replica.follow(server, 0), pooler.start(server, 'auth_user'), fixedPooler.start(server, 'auth_file')]);
      await until(async () => (await server.sql('SELECT FROM pg_stat_replication')).length === 1);
    });
    afterAll(() => Promise.all([replica.close(), pooler.close(), fixedPooler.close()]));

    async function whilePaused(work: () => Promise<void>): Promise<void> {
      await caughtUp();
      await replica.sql('SELECT pg_wal_replay_pause()');
      await until(async () => (await replica.sql("SELECT WHERE pg_get_wal_replay_pause_state() = 'paused'")).length === 1);
      try {
        await work();
      } finally {
        await replica.sql('SELECT pg_wal_replay_resume()');
      }
      await caughtUp();
    }

    async function caughtUp(): Promise<void> {
      const [{ position }] = (await server.sql('SELECT pg_current_wal_lsn() AS position')) as [{ position: string }];
      await until(async () => (await replica.sql(`SELECT WHERE pg_last_wal_replay_lsn() >= '${position}'`)).length === 1);
    }

    test('a password is published only when the replica has it, and a connection there keeps the old login', async () => {
      const rotation = await started('lagging');
      rotation.setPostgres({ replicas: at(replica) });
      const first = await rotation.read(client);
      await whilePaused(async () => {
        expect(await rotation.due()).toMatchObject({ phase: 'prepared', waitsFor: [{ kind: 'replica' }] });
        expect((await rotation.read(client)).user).toBe('lagging_a');
      });
      const session = await replica.connect(first);
      expect(await rotation.step()).toMatchObject({ done: ['publish'], waitsFor: [{ kind: 'connection' }, { kind: 'reader' }] });
      const next = await replica.connect(await rotation.read(client));
      await session.end();
      await until(async () => (await rotation.step()).phase === 'idle');
      await next.end();
      expect(replica.log).not.toMatch(/FATAL.*lagging/);
    });

    test('a replica that the file does not name gets five minutes and a warning, and one that is down holds the rotation', async () => {
      const rotation = await started('unnamed');
      rotation.set({ drain: '1h' });
      rotation.aheadMs = 30 * dayMs;
      expect(await rotation.run()).toMatchObject({
        exitCode: 0,
        stdout: expect.stringMatching(/not published yet, because:\n {2}- 1 replica that postgres.replicas lacks/),
        stderr: expect.stringContaining('has 1 replica that the rotator has not checked. Name each one in postgres.replicas.'),
      });
      rotation.aheadMs += 300_000;
      expect((await rotation.step()).done).toEqual(['publish']);
      expect(await rotation.failure('--now')).toMatch(/^0 [^]*1 replica .*, where sessions of the old password remain/);

      const down = new PgBouncer();
      await down.start(server, 'auth_file');
      await down.close();
      rotation.setPostgres({ replicas: at(down) });
      expect((await rotation.due()).waitsFor[0]!.message).toMatch(/^the replica at .* cannot be checked: .*ECONNREFUSED/);
      rotation.aheadMs += dayMs;
      expect(await rotation.failure()).toMatch(/^1 .*is stuck.*Check the listed servers/);
    });

    test('--now ends the sessions at a replica, does not end while it lags, and names the commands for PgBouncer', async () => {
      const rotation = await started('leaked');
      rotation.setPostgres({ replicas: at(replica), poolers: at(pooler) });
      const leaked = await rotation.read(client);
      await caughtUp();
      const [direct, pooled] = [await replica.connect(leaked), await server.connect({ ...leaked, port: pooler.port })];
      let messages = '';
      await whilePaused(async () => {
        const { exitCode, stdout, stderr } = await rotation.run('--now');
        expect([exitCode, stdout]).toEqual([
          1,
          expect.stringContaining('lags, and still accepts the earlier password of leaked_a'),
        ]);
        await expect(direct.query('SELECT 1')).rejects.toThrow(ended);
        messages = stderr;
      });
      expect((await rotation.follow(messages)).stderr).toContain('Disabled the login of leaked_a, and ended its connections.');
      await expect(replica.connect(leaked)).rejects.toThrow('not permitted to log in');
      await pooler.command(/KILL .*/.exec(messages)![0]);
      await expect(pooled.query('SELECT 1')).rejects.toThrow(ended);
    });

    test('a password that PgBouncer rejects is not published', async () => {
      const rotation = await started('pooled');
      rotation.setPostgres({ replicas: [], poolers: at(fixedPooler) });
      rotation.aheadMs = 30 * dayMs;
      const stop = await rotation.failure();
      expect(stop).toMatch(/^1 [^]*was not published \(the pooler at .* rejects it: .*auth_query/);
      expect((await rotation.read(client)).user).toBe('pooled_a');
      rotation.setPostgres({ poolers: at(pooler) });
      expect((await rotation.follow(stop)).stderr).toContain('Published pooled_b');
    });

    test('a rotator that connects through PgBouncer holds the lock during its run, and leaves none', async () => {
      const rotation = await started('through');
      rotation.setPostgres({ port: pooler.port, replicas: [] });
      rotation.aheadMs = 30 * dayMs;
      const runs = await Promise.all([rotation.step(), rotation.step(), rotation.step()]);
      expect(runs.map(({ done }) => done.slice(0, 3).join()).filter((steps) => steps.includes(','))).toEqual([
        'prepare,install,publish',
      ]);
      // The pooler closes a connection with an open transaction at once, and keeps any other one.
      expect(pooler.log).toMatch(
        /through_rotator.*closing because: (?:unclean server|client disconnect while server was not ready)/,
      );
      await until(async () => (await server.sql("SELECT FROM pg_locks WHERE locktype = 'advisory'")).length === 0);
    });
  }),
);
