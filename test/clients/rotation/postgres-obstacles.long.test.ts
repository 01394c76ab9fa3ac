import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useCluster } from '../../kit/cluster.ts';
import { client, create, describePostgres, server, started, wholeRotationTest } from './postgres-suite.ts';
import { dayMs, Rotation } from './rotation.ts';

/** How often the rotators have counted the connections. */
const looks = (): number => server.log.split('GROUP BY 1').length;

for (const version of [15, 18] as const)
  describePostgres(version, () => {
    wholeRotationTest();

    test.each(['RESET role', "PASSWORD 'changed'"])(
      'the holder of a leaked password cannot prevent --now by %s',
      async (change) => {
        const name = change.split(' ')[0]!.toLowerCase();
        const rotation = await started(name);
        const holder = await server.connect(await rotation.read(client));
        await holder.query(`SET ROLE NONE; ALTER ROLE ${name}_a ${change}`);
        expect((await rotation.step('--now')).done).toEqual(['prepare', 'install', 'publish', 'retire']);
        expect(await server.sql(`SELECT rolcanlogin FROM pg_roles WHERE rolname = '${name}_a'`)).toEqual([
          { rolcanlogin: false },
        ]);
      },
    );

    test('`rename` and `move` name the rotation, which continues with the new names, and cannot be repaired with the old ones', async () => {
      const rotation = await started('named');
      const cli = async (command: string): Promise<string> => (await run(command.split(' '), { env: rotation.env })).stderr;
      expect(await cli('rename named DB_PASSWORD PGPASSWORD --yes')).toContain(
        'The rotation with the state named-state writes to named.',
      );
      expect(await rotation.failure('--repair')).toMatch(/^1 .*DB_PASSWORD no longer exists in named. If it was renamed/);
      expect(await cli('move named moved --yes')).toContain('Set its field environment to moved.');
      rotation.set({ environment: 'moved', variables: { user: 'DB_USER', password: 'PGPASSWORD' } });
      expect(await rotation.due()).toMatchObject({ generation: 2, user: 'named_b' });
    });

    test('a wrong connection or a missing right is refused with its cause, and the published login works', async () => {
      const rotation = await started('refused');
      const setup = (await rotation.run('--print-setup')).stdout;
      const published = await rotation.read(client);
      const { version: stateVersion } = (await client.environments.get(rotation.state)).environment;
      const { postgres } = rotation.fields;
      writeFileSync(join(rotation.folder, 'wrong'), 'hush, but wrong');
      rotation.aheadMs = 30 * dayMs;
      const expectRefusal = async (message: RegExp): Promise<void> => {
        expect(await rotation.failure()).toMatch(message);
        expect((await client.environments.get(rotation.state)).environment.version).toBe(stateVersion);
        await (await server.connect(published)).end();
      };
      for (const [fields, message] of [
        [{ port: (await freePorts(1))[0] }, /^5 .*ECONNREFUSED/],
        [{ caFile: undefined }, /^1 .*certificate.*postgres\.caFile/],
        [{ caFile: 'wrong' }, /^1 .*certificate.*postgres\.caFile/],
        [{ host: 'localhost' }, /^1 .*altnames/],
        [{ passwordFile: 'wrong' }, /^1 .*password authentication failed/],
        [{ passwordFile: 'absent' }, /^1 .*rotation\.yaml, line \d+: cannot read/],
        [{ database: 'absent' }, /^1 .*"absent" does not exist/],
        [{ owner: 'absent' }, /^1 .*not a member of the owner absent/],
      ] as const) {
        rotation.setPostgres(fields);
        await expectRefusal(message);
        rotation.set({ postgres });
      }
      for (const [statement, message] of [
        ['ALTER ROLE refused_rotator NOCREATEROLE', /^1 .*needs CREATEROLE.*--print-setup/],
        ['DROP ROLE refused_b', /^1 .*refused_b does not exist/],
        ['ALTER ROLE refused_a RESET role', /^1 .*does not act as the owner/],
        ...(version > 15 ? ([['REVOKE refused_b FROM refused_rotator', /^1 .*cannot change refused_b/]] as const) : []),
      ] as const) {
        await server.sql(statement);
        await expectRefusal(message);
        await server.sql(setup);
      }
      expect((await rotation.step()).user).toBe('refused_b');
    });

    test('a login that was enabled by hand, and a published password that fails, each stop the rotation', async () => {
      const rotation = await started('stopped');
      await server.sql('ALTER ROLE stopped_b LOGIN');
      expect(await rotation.failure()).toMatch(/^1 .*not published can log in/);
      await server.sql("ALTER ROLE stopped_b NOLOGIN; ALTER ROLE stopped_a PASSWORD 'other'");
      expect(await rotation.failure()).toMatch(/^1 .*published credential does not work \(password authentication failed/);
      expect(await rotation.step('--repair')).toMatchObject({ user: 'stopped_b', phase: 'idle', trouble: null });
    });

    test('short connections of the old user keep its login for a whole drain after the last one', async () => {
      const rotation = await started('short');
      const first = await rotation.read(client);
      rotation.set({ drain: '1h' });
      await rotation.due();
      await rotation.read(client);
      await rotation.step('--status');
      // It connects only after the run has looked once.
      const before = looks();
      const running = rotation.step();
      await until(() => looks() > before + 1);
      const session = await server.connect(first);
      expect((await running).waitsFor.map(({ kind }) => kind)).toEqual(['connection']);
      await session.end();
      await until(async () => (await server.sql("SELECT FROM pg_stat_activity WHERE usename = 'short_a'")).length === 0);
      rotation.aheadMs += dayMs / 2;
      const next = await server.connect(await rotation.read(client));
      expect((await rotation.step()).waitsFor.map(({ kind }) => kind)).toEqual(['drain']);
      await next.end();
      rotation.aheadMs += 3_600_000;
      expect((await rotation.step()).done).toEqual(['retire']);
    });

    test('the SQL and --repair refuse the users of another rotation, and a moved state keeps them', async () => {
      const production = await started('twice');
      const published = await production.read(client);
      const staging = await create('staging');
      staging.set({ users: production.fields['users'] });
      await expect(server.sql((await staging.run('--print-setup')).stdout)).rejects.toThrow('belongs to another rotation');
      await server.sql('GRANT twice_a, twice_b TO staging_rotator WITH ADMIN OPTION');
      for (const flags of [[], ['--repair'], ['--repair', '--now']])
        expect(await staging.failure(...flags)).toMatch(
          /^1 .*twice_b belongs to another rotation .*state twice-state.*Name two other/,
        );
      await (await server.connect(published)).end();

      await run(['move', 'twice-state', 'twice-moved'], { env: production.env });
      production.set({ state: 'twice-moved' });
      await production.step('--now');
      await run(['move', 'twice-moved', 'twice-state'], { env: production.env });
      production.set({ state: 'twice-state' });
      await production.step('--repair');
      await run(['move', 'twice-state', 'twice-moved'], { env: production.env });
      production.set({ state: 'twice-moved' });
      await production.step('--now');
      const moved = await production.read(client);
      const refusal = await staging.failure('--repair');
      expect(refusal).toContain('state twice-moved');
      await server.sql(/COMMENT ON .* IS NULL/.exec(refusal)![0]);
      expect((await staging.step('--repair')).user).toBe('twice_a');
      await (await server.connect(moved)).end();
    });

    test('another cluster cannot take the users with the same file, also if its own rotation has the same generation', async () => {
      const production = await started('copied');
      const published = await production.read(client);
      await server.sql((await production.run('--print-setup')).stdout);
      const { admin, folder } = await useCluster({ members: 1 });
      await admin.run('create copied');
      const expectRefusals = async (): Promise<void> => {
        for (const flags of [[], ['--repair'], ['--now']]) {
          const { exitCode, stderr } = await admin.attempt(['rotate', '-f', production.path, ...flags]);
          expect(`${exitCode} ${stderr}`).toMatch(/^1 env-cli: copied_b belongs to another rotation .*, cluster [\da-f]{32}\)/);
        }
      };
      await expectRefusals();
      const staging = new Rotation(folder, 'copied', admin.env);
      staging.set({ users: production.fields['users'] });
      await staging.step();
      await expectRefusals();
      await (await server.connect(published)).end();
      expect(await production.step()).toMatchObject({ generation: 1, stop: null });
    });

    test('the users get the settings of the owner, and a run does not publish a user that lacks a setting or a table', async () => {
      const rotation = await create('settings');
      await client.environments.set('settings', { DB_USER: 'payments', DB_PASSWORD: 'hush' });
      await server.sql(`ALTER ROLE payments SET search_path = app, "Other one"; ALTER ROLE payments SET statement_timeout = '7min';
        ALTER ROLE payments IN DATABASE payments SET app.key = 'a=b'`);
      try {
        const refusal = await rotation.failure('--repair');
        expect(refusal).toMatch(/^1 .*settings_a lacks these settings of payments: app.key, search_path, statement_timeout\./);
        await server.sql((await rotation.follow(refusal)).stdout);
        await rotation.step('--repair');
      } finally {
        await server.sql('ALTER ROLE payments RESET ALL; ALTER ROLE payments IN DATABASE payments RESET ALL');
      }
      const session = await server.connect(await rotation.read(client));
      const query = "SELECT current_setting(name) FROM unnest('{search_path,statement_timeout,app.key}'::text[]) name";
      expect((await session.query({ text: query, rowMode: 'array' })).rows.flat()).toEqual(['app, "Other one"', '7min', 'a=b']);

      await session.query(
        "SET ROLE NONE; CREATE TABLE public.migrated (id int); ALTER ROLE settings_a SET statement_timeout = '8min'",
      );
      rotation.aheadMs = 30 * dayMs;
      const { stdout, exitCode } = await rotation.run();
      expect([exitCode, stdout]).toEqual([
        1,
        expect.stringMatching(/of settings_a: statement_timeout\.[^]*settings_a: table migrated\./),
      ]);
      await session.query(/REASSIGN .*/.exec(stdout)![0]);
      await session.end();
      await server.sql("ALTER ROLE settings_b SET statement_timeout = '8min'");
      expect((await rotation.step()).user).toBe('settings_b');
    });

    test('an administrator with only CREATEROLE can run the SQL, and --now names the sessions that it cannot end', async () => {
      await server.sql("CREATE ROLE manager LOGIN CREATEROLE PASSWORD 'manager'; GRANT payments TO manager WITH ADMIN OPTION");
      const manager = await server.connect({ user: 'manager', password: 'manager' });
      const rotation = await create('managed', (sql) => manager.query(sql));
      await manager.end();
      if (version === 15) await server.sql('REVOKE pg_signal_backend FROM managed_rotator');
      await rotation.step();
      const leaked = await rotation.read(client);
      await server.connect(leaked);
      const { exitCode, stdout, stderr } = await rotation.run('--now');
      expect([exitCode, stdout]).toEqual([1, expect.stringMatching(/is disabled, but:\n.*managed_a still has 1 session/)]);
      expect(stderr).not.toContain('ended its connections');
      await expect(server.connect(leaked)).rejects.toThrow('not permitted to log in');
      await server.sql(/SELECT .*/.exec(stdout)![0].replace(', 0)', ', 60000)'));
      expect((await rotation.follow(stderr)).stderr).toContain('and ended its connections');
    });

    test('a new credential that cannot log in is not published', async () => {
      const rotation = await started('limited');
      await server.sql("ALTER ROLE limited_b VALID UNTIL '2000-01-01'");
      expect(await rotation.failure('--now')).toMatch(/^1 [^]*new credential does not work/);
      await (await server.connect(await rotation.read(client))).end();
      await server.sql("ALTER ROLE limited_b VALID UNTIL 'infinity'");
      expect((await rotation.step()).done).toEqual(['publish', 'retire']);
    });
  });
