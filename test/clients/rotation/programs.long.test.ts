import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import type { User } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { isFullRun } from '../../support/full-run.ts';
import { PgBouncer, pgBouncerMissing } from '../../support/pgbouncer.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { dayMs } from './rotation.ts';
import { useRotators } from './rotators.ts';

const rotations = isFullRun ? 50 : 4;
const lagMs = 1_000;
const requestIntervalMs = 200;
const waitMs = 120_000;

describeWhere('ordinary programs', postgresMissing(15) ?? pgBouncerMissing(), () => {
  const [server, replica, pooler] = [new PostgresServer(), new PostgresServer(), new PgBouncer()];
  beforeAll(async () => {
    await server.start(15);
    await Promise.all([replica.follow(server, lagMs), pooler.start(server, 'auth_user')]);
  });
  afterAll(async () => {
    await Promise.all([pooler.close(), replica.close()]);
    await server.close();
  });

  const logins = { count: 0, failures: [] as string[] };

  /** Starts login-program.mjs under plain `env-cli run`. */
  function start(name: string, user: User) {
    const program = user.spawn(['run', 'shop/db', '--', process.execPath, 'test/clients/rotation/login-program.mjs'], {
      stdin: null,
    });
    const child = program.process;
    const results = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    return {
      /** At the replica first, where a new password arrives last. */
      async logIn(): Promise<void> {
        for (const [place, { port }] of Object.entries({ replica, pooler, server })) {
          child.stdin.write(`${port}\n`);
          const { value } = await results.next();
          logins.count++;
          if (value !== 'ok') logins.failures.push(`${name} at the ${place}: ${value}`);
        }
      },
      async stop(): Promise<void> {
        child.stdin.end();
        await program.exited;
      },
    };
  }

  test(
    'no login of a service, an idle pool or a periodic job fails through PgBouncer and a lagging replica, with rollbacks in between',
    async () => {
      const { admin, addService, create, revision } = await useRotators();
      const rotation = await create('shop');
      await rotation.usePostgres(server, 'shop');
      // The clock of the rotator skips the days of `every`.
      rotation.set({ drain: '1s' });
      const [replicas, poolers] = [replica, pooler].map(({ port }) => [{ host: '127.0.0.1', port }]);
      rotation.setPostgres({ replicas, poolers });
      const runUntil = (phase: string): Promise<unknown> => until(async () => (await rotation.step()).phase === phase, waitMs);
      await runUntil('idle');
      const users = new Map<string, User>();
      for (const name of ['service', 'pool', 'job']) users.set(name, await addService(name, 'consumer shop/db'));
      const started = async (name: string) => {
        const program = start(name, users.get(name)!);
        await program.logIn();
        return program;
      };
      const job = async (): Promise<void> => await (await started('job')).stop();

      let pool = await started('pool');
      /** Connects for each request. */
      const startService = async () => {
        const program = await started('service');
        const stopped = new AbortController();
        const requests = (async () => {
          for (; !stopped.signal.aborted; await pause(requestIntervalMs)) await program.logIn();
          await program.stop();
        })();
        return () => (stopped.abort(), requests);
      };
      let stopService = await startService();
      let earlier = await revision();
      try {
        for (let round = 1; round <= rotations; round++) {
          const before = await revision();
          rotation.aheadMs += 30 * dayMs;
          await runUntil('draining');
          await job();
          await admin.run(`set shop/db POOL=${round}`);
          await admin.run(`rollback shop/db ${earlier}`);
          earlier = before;

          // The operator does nothing until the warning, and then restarts the programs that it names.
          let status = await rotation.step();
          for (; status.trouble === null; status = await rotation.step()) {
            await pool.logIn();
            rotation.aheadMs += 12 * dayMs;
          }
          await pool.logIn();
          expect([status.generation, status.trouble.kind]).toEqual([round + 1, 'waiting']);
          const named = status.waitsFor.flatMap(({ message }) => /^service:default\/(\w+) /.exec(message)?.[1] ?? []);
          expect(named.toSorted()).toEqual(['pool', 'service']);
          await Promise.all([stopService(), pool.stop()]);
          stopService = await startService();
          // In each fourth round, the pool is gone for good, and its read holds the old login to the end.
          if (round % 4 === 0) rotation.aheadMs += 6 * dayMs;
          else pool = await started('pool');
          await runUntil('idle');
          if (round % 4 === 0) pool = await started('pool');
          await admin.run(`rollback shop/db ${before}`);
          await Promise.all([job(), pool.logIn()]);
        }
      } finally {
        await Promise.all([stopService(), pool.stop()]);
      }
      process.stdout.write(`${rotations} rotations, ${logins.count} logins, ${logins.failures.length} failed\n`);
      expect([logins.failures, /FATAL.*"shop_[ab]".*/.exec(server.log + replica.log)?.[0]]).toEqual([[], undefined]);
    },
    waitMs + rotations * 60_000,
  );
});
