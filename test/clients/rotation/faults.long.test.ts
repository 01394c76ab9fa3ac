import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect as connectSocket, createServer } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

import type { Client } from '@env-cli/client';
import { stateIn } from '@env-cli/rotation';
import { eventually, until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';
import type { Client as Session } from 'pg';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { cliCommand } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { isFullRun } from '../../support/full-run.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { Random } from '../../support/random.ts';
import { generatedPassword, Rotation } from './rotation.ts';

/** For each version of PostgreSQL. */
const rotations = Number(process.env['ROTATIONS'] ?? (isFullRun ? 100 : 20));
const waitMs = 120_000;
const loginIntervalMs = 100;
const pausedRotatorsMax = 2;

const faults = ['kill', 'kill', 'kill', 'kill', 'kill', 'pause', 'pause', 'pause', 'kill leader', 'pause leader'] as const;

/** The statements around each step: the lock, the inspection before each step, and the changes. `count` is the occurrence in a run. */
const points = {
  publication: [
    { text: 'pg_advisory_lock', count: 1 },
    ...[1, 2, 3, 4].map((count) => ({ text: 'FROM pg_roles', count })),
    { text: 'LOGIN PASSWORD', count: 1 },
  ],
  retirement: [
    { text: 'FROM pg_roles', count: 1 },
    { text: 'NOLOGIN', count: 1 },
    { text: 'FROM pg_roles', count: 2 },
  ],
};

interface Point {
  readonly text: string;
  readonly count: number;
  /** Whether the database executes the statement before the fault. */
  readonly isAfter: boolean;
}

for (const version of [15, 18] as const)
  describeWhere(`faults with PostgreSQL ${version}`, postgresMissing(version), () => {
    let server: PostgresServer;
    let cluster: LocalCluster;
    let client: Client;
    beforeAll(async () => {
      server = closedAtEnd(new PostgresServer());
      await server.start(version);
      const { processes, admin } = await useCluster({ members: 3, flags: ['--reconnect-time=3s'] });
      cluster = processes;
      client = await admin.client({ timeoutMs: waitMs });
    });

    /** Starts a rotator as a process, behind a relay that holds its statement or the response at `point` until `release`. */
    async function heldRotator(rotation: Rotation, { text, count, isAfter }: Point) {
      const [reached, released] = [Promise.withResolvers<boolean>(), Promise.withResolvers<void>()];
      let seen = 0;
      const hold = (send: () => void): void => {
        reached.resolve(true);
        void released.promise.then(send);
      };
      const relay = createServer({ noDelay: true }, (socket) => {
        const upstream = connectSocket({ port: server.port, host: '127.0.0.1', noDelay: true });
        let holdsResponse = false;
        socket.on('data', (data: Buffer) => {
          const isPoint = data.includes(text) && ++seen === count;
          holdsResponse ||= isPoint && isAfter;
          if (isPoint && !isAfter) hold(() => upstream.write(data));
          else upstream.write(data);
        });
        upstream.on('data', (data: Buffer) => (holdsResponse ? hold(() => socket.write(data)) : socket.write(data)));
        socket.on('error', () => undefined).on('close', () => upstream.destroy());
        upstream.on('error', () => undefined).on('close', () => (holdsResponse ? hold(() => socket.end()) : socket.end()));
      });
      await once(relay.listen(0, '127.0.0.1'), 'listening');
      const own = new Rotation(cluster.directory, rotation.environment, rotation.env);
      own.set(rotation.fields);
      own.setPostgres({ port: (relay.address() as AddressInfo).port, passwordFile: `${rotation.folder}/db-password` });
      const env = { ...rotation.env, NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] };
      const child = spawn(process.execPath, [cliCommand[1]!, 'rotate', '-f', own.path], {
        env,
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      let messages = '';
      child.stderr.setEncoding('utf8').on('data', (message: string) => (messages += message));
      const exited = once(child, 'close').finally(() => {
        reached.resolve(false);
        relay.close();
      });
      const release = async (signal: NodeJS.Signals): Promise<string> => {
        child.kill(signal);
        if (signal === 'SIGKILL') await exited;
        released.resolve();
        await exited;
        expect([generatedPassword.test(messages), /^ +at |has stopped/m.test(messages) && messages]).toEqual([false, false]);
        return `${child.exitCode} ${messages}`;
      };
      return { isHeld: await reached.promise, child, release };
    }

    test('a rotator whose idle connection was closed names the timeout, and the next run continues', async () => {
      await client.environments.create('idle');
      const rotation = new Rotation(cluster.directory, 'idle', { ENV_CLI_ENDPOINT: cluster.addresses });
      await rotation.usePostgres(server, 'idle');
      rotation.setPostgres({ tls: false, caFile: undefined, idleTimeout: '1s' });
      const rotator = await heldRotator(rotation, { text: 'pg_advisory_lock', count: 1, isAfter: true });
      await until(
        async () => (await server.sql("SELECT 1 FROM pg_stat_activity WHERE usename = 'idle_rotator'")).length === 0,
        waitMs,
      );
      expect(await rotator.release('SIGCONT')).toMatch(/^5 .*idle-session timeout\. .*raise postgres\.idleTimeout/s);
      rotation.setPostgres({ idleTimeout: undefined });
      await rotation.step();
    });

    test(
      'no login of a service fails while rotators and leaders are killed or paused around each step',
      async () => {
        await client.environments.create('db');
        const rotation = new Rotation(cluster.directory, 'db', { ENV_CLI_ENDPOINT: cluster.addresses });
        await rotation.usePostgres(server, 'shop');
        rotation.set({ every: '1s' });
        await rotation.step();
        // On a slow machine, any later run can exceed this timeout.
        rotation.setPostgres({ tls: false, caFile: undefined, idleTimeout: '2s' });

        const stopped = new AbortController();
        const logins = { count: 0, failures: [] as string[] };
        const live = await client.live('db').ready;
        const service = (async () => {
          // Like a pool, it always has a connection.
          let session: Session | null = null;
          while (!stopped.signal.aborted) {
            try {
              const next = await server.connect({ user: live.get('DB_USER')!, password: live.get('DB_PASSWORD')! });
              await session?.end();
              session = next;
              logins.count++;
            } catch (error) {
              logins.failures.push((error as Error).message);
            }
            await pause(loginIntervalMs);
          }
          await session?.end();
        })();

        const random = new Random(version);
        const state = async () => stateIn((await client.environments.get(rotation.state)).environment)!;
        const paused: Awaited<ReturnType<typeof heldRotator>>[] = [];
        const injected: Record<string, number> = {};
        try {
          for (let generation = 2; generation <= rotations + 1; generation++) {
            const runUntil = (isReached: (now: Awaited<ReturnType<typeof state>>) => boolean): Promise<unknown> =>
              until(async () => {
                const before = await state();
                if (before.generation > generation || (before.generation === generation && isReached(before))) return true;
                expect(await rotation.failure()).toMatch(/^[05] /);
                return false;
              }, waitMs);
            const { sinceMs } = await state();
            await until(() => Date.now() > sinceMs + 1_000);
            const part = random.fraction() < 0.7 ? 'publication' : 'retirement';
            if (part === 'retirement') {
              rotation.set({ drain: '1h' });
              await runUntil(({ phase }) => phase !== 'prepared');
              rotation.set({ drain: '0s' });
            }
            const fault = faults[generation % faults.length]!;
            const rotator = await heldRotator(rotation, { ...random.pick(points[part]), isAfter: random.fraction() < 0.5 });
            if (rotator.isHeld) injected[fault] = (injected[fault] ?? 0) + 1;
            if (fault === 'kill' || !rotator.isHeld) await rotator.release('SIGKILL');
            else if (fault === 'pause') {
              // It continues after further rotations, when the user of its statement can be the published one.
              rotator.child.kill('SIGSTOP');
              paused.push(rotator);
            } else {
              const leaderId = await eventually('a leader', async () => (await client.cluster.status()).leaderId || null, waitMs);
              if (fault === 'kill leader') await cluster.end(leaderId);
              else cluster.signal(leaderId, 'SIGSTOP');
              await rotator.release('SIGCONT');
              if (fault === 'kill leader') cluster.startMember(leaderId);
              else cluster.signal(leaderId, 'SIGCONT');
              await cluster.ready();
            }
            await runUntil(({ phase }) => phase === 'idle');
            if (generation % faults.length === 0) process.stdout.write(`PostgreSQL ${version}: generation ${generation}\n`);
            if (paused.length > pausedRotatorsMax || (paused.length > 0 && fault !== 'pause'))
              await paused.shift()!.release('SIGCONT');
          }
        } finally {
          for (const rotator of paused) await rotator.release('SIGKILL');
          stopped.abort();
          await service;
        }
        const { generation } = await state();
        const figures = `${generation - 1} rotations, ${logins.count} logins, ${logins.failures.length} failed`;
        process.stdout.write(`PostgreSQL ${version}: ${figures}; faults: ${JSON.stringify(injected)}\n`);
        expect([logins.failures, generatedPassword.test(server.log)]).toEqual([[], false]);
        expect(logins.count).toBeGreaterThan(rotations);
      },
      waitMs + rotations * 30_000,
    );
  });
