import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { client, describePostgres, server, started, wholeRotationTest } from './postgres-suite.ts';
import { dayMs } from './rotation.ts';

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
      expect(await cli('rename named DB_PASSWORD PGPASSWORD')).toContain(
        'The rotation with the state named-state writes to named.',
      );
      expect(await rotation.failure('--repair')).toMatch(/^1 .*DB_PASSWORD no longer exists in named. If it was renamed/);
      expect(await cli('move named moved')).toContain('Set its field environment to moved.');
      rotation.set({ environment: 'moved', variables: { user: 'DB_USER', password: 'PGPASSWORD' } });
      expect(await rotation.due()).toMatchObject({ generation: 2, user: 'named_b' });
    });

    test('a wrong connection or a missing right is refused with its cause, and the published login works', async () => {
      const rotation = await started('refused');
      const setup = (await rotation.run('--print-setup')).stdout;
      const published = await rotation.read(client);
      const { postgres } = rotation.fields;
      writeFileSync(join(rotation.folder, 'wrong'), 'hush, but wrong');
      rotation.aheadMs = 30 * dayMs;
      const expectRefusal = async (message: RegExp, ...flags: string[]): Promise<void> => {
        expect(await rotation.failure(...flags)).toMatch(message);
        expect((await client.environments.get(rotation.state)).environment.version).toBe(2);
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
      for (const [statement, message, ...flags] of [
        ['ALTER ROLE refused_rotator NOCREATEROLE', /^1 .*needs CREATEROLE.*--print-setup/],
        ['DROP ROLE refused_b', /^1 .*refused_b does not exist/],
        ['ALTER ROLE refused_a RESET role', /^1 .*does not act as the owner/],
        ['REVOKE pg_signal_backend FROM refused_rotator', /^1 .*pg_signal_backend/, '--now'],
        ...(version > 15 ? ([['REVOKE refused_b FROM refused_rotator', /^1 .*cannot change refused_b/]] as const) : []),
      ] as const) {
        await server.sql(statement);
        await expectRefusal(message, ...flags);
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

    test('a new credential that cannot log in is not published', async () => {
      const rotation = await started('limited');
      await server.sql("ALTER ROLE limited_b VALID UNTIL '2000-01-01'");
      expect(await rotation.failure('--now')).toMatch(/^1 [^]*new credential does not work/);
      await (await server.connect(await rotation.read(client))).end();
      await server.sql("ALTER ROLE limited_b VALID UNTIL 'infinity'");
      expect((await rotation.step()).done).toEqual(['publish', 'retire']);
    });
  });
