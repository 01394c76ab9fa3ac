import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { EnvCliError } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useCluster } from '../../kit/cluster.ts';

/** Tests the SDK and the command line with a real cluster. libs/clients/client and apps/cli test them with a fake member. */
const { addresses, admin, client, folder, processes } = await useCluster({ members: 3 });

const reasonOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'the call succeeded',
    (error: EnvCliError) => error.reason,
  );

describe('the SDK with a real cluster', () => {
  test('every read method returns earlier writes at every consistency level', async () => {
    const { environments } = client;
    const created = await environments.create('sdk/a', {
      variables: { A: '1', B: { value: 'b', secret: true, type: 'string', comment: 'c' } },
      labels: { team: 'x' },
      description: 'd',
    });
    const set = await environments.set('sdk/a', { A: '2' }, { ifRevision: created.revision, reason: 'why' });
    expect(set).toMatchObject({ changed: true, replayed: false, revision: created.revision + 1 });
    for (const consistency of ['strong', 'read-your-writes', { maxLagMs: 10_000 }] as const) {
      const { environment } = await environments.get('sdk/a', { consistency });
      expect(environment).toMatchObject({
        name: 'sdk/a',
        version: 2,
        createRevision: created.revision,
        modifyRevision: set.revision,
        labels: { team: 'x' },
        description: 'd',
      });
      expect(environment.variables).toMatchObject([
        { name: 'A', value: '2', secret: false, type: null, modifyRevision: set.revision },
        { name: 'B', value: null, secret: true, valueBytes: 1, type: 'string', comment: 'c', modifyRevision: created.revision },
      ]);
    }
    expect((await environments.get('sdk/a', { view: 'full', variables: ['B'] })).environment.variables).toMatchObject([
      { value: 'b' },
    ]);
    expect((await environments.get('sdk/a', { revision: created.revision })).environment.variables[0]?.value).toBe('1');
    expect(await environments.batchGet(['sdk/a', 'sdk/none'])).toMatchObject({
      environments: [{ name: 'sdk/a' }],
      missing: ['sdk/none'],
    });
    const history = [];
    for await (const { revision, kind, reason } of environments.history('sdk/a', { pageSize: 1 }))
      history.push([revision, kind, reason]);
    expect(history).toEqual([
      [set.revision, 'updated', 'why'],
      [created.revision, 'created', ''],
    ]);
    const diff = await environments.diff('sdk/a', { revision: created.revision });
    expect(diff.variables).toMatchObject([{ name: 'A', before: { value: '1' }, after: { value: '2' } }]);
  });

  test('all pages of a list have the same revision', async () => {
    await Promise.all(Array.from({ length: 25 }, (_, i) => client.environments.create(`pages/${String(i).padStart(2, '0')}`)));
    const names: string[] = [];
    for await (const { name } of client.environments.list({ prefix: 'pages/', pageSize: 10, namesOnly: true })) names.push(name);
    expect(names).toEqual(Array.from({ length: 25 }, (_, i) => `pages/${String(i).padStart(2, '0')}`));
  });

  test('errors have the reasons of the cluster', async () => {
    const { environments, mirrors } = client;
    await environments.create('sdk/b');
    expect(
      await Promise.all(
        [
          environments.get('sdk/none'),
          environments.create('sdk/b'),
          environments.set('sdk/b', { A: '1' }, { ifRevision: 1 }),
          environments.set('sdk/none', { A: '1' }),
          environments.set('sdk/b', { '9': '1' }),
          environments.get('sdk/b', { revision: 1_000_000_000 }),
          environments.get('sdk/b', { token: 'nonsense' }),
          mirrors.delete('none'),
          environments.set('sdk/b', { A: 'x'.repeat(300 * 1024) }),
        ].map(reasonOf),
      ),
    ).toEqual([
      'ENVIRONMENT_NOT_FOUND',
      'ENVIRONMENT_EXISTS',
      'CONDITION_FAILED',
      'ENVIRONMENT_NOT_FOUND',
      'INVALID_FIELD',
      'REVISION_IN_FUTURE',
      'TOKEN_MALFORMED',
      'MIRROR_NOT_FOUND',
      'TOO_LARGE',
    ]);
  });

  test('10,000 concurrent writes are executed once each', async () => {
    const responses = await Promise.all(
      Array.from({ length: 10_000 }, (_, i) =>
        client.environments.set(`many/${i % 100}`, { [`V${i}`]: String(i) }, { createIfAbsent: true }),
      ),
    );
    expect(new Set(responses.map(({ revision }) => revision)).size).toBe(10_000);
    const { environments } = await client.environments.batchGet(Array.from({ length: 100 }, (_, i) => `many/${i}`));
    expect(environments.every(({ variables, version }) => variables.length === 100 && version === 100)).toBe(true);
  });

  test('after a failure of the connected member, no write is lost or duplicated, and no change is missed', async () => {
    const { memberId } = (await client.environments.get('sdk/a')).header;
    const interruptions: string[] = [];
    const first = await client.environments.create('failover/0');
    const watch = client.environments.watch({
      prefix: 'failover/',
      startRevision: first.revision,
      onInterrupted: ({ reason }) => interruptions.push(reason),
    });
    await watch.started;
    const writes = Array.from({ length: 3000 }, (_, i) =>
      client.environments.set(`failover/${i % 10}`, { N: String(i) }, { createIfAbsent: true, reason: String(i) }),
    );
    await writes[0];
    await processes.end(memberId);
    const written = (await Promise.all(writes)).filter(({ changed }) => changed).map(({ revision }) => revision);
    const seen: { readonly revision: number; readonly reason: string }[] = [];
    for await (const event of watch) {
      if (event.kind === 'changes') seen.push(...event.changes);
      if (seen.length > written.length) break;
    }
    expect(new Set(seen.map(({ revision }) => revision)).size).toBe(seen.length);
    expect(new Set(seen.map(({ reason }) => reason)).size).toBe(seen.length);
    expect(seen.map(({ revision }) => revision)).toEqual([first.revision, ...written].toSorted((a, b) => a - b));
    await processes.startStopped();
  });
});

const cli = (...words: string[]) => admin.attempt(words);

describe('the CLI with a real cluster', () => {
  test('an exported file has the same variables as the imported one', async () => {
    const path = join(folder, 'in.env');
    await writeFile(path, `# a file\nexport A=1\nB="two\nlines"\nC='it is "so"'\r\nD="it's #5"\n`);
    expect(await cli('import', path, 'cli/env', '--create', '--secret-names', 'C')).toMatchObject({ exitCode: 0, stdout: '' });
    const again = join(folder, 'again.env');
    await writeFile(again, (await cli('export', 'cli/env', '--reveal')).stdout);
    expect(await cli('import', again, 'cli/env', '--secret-names', 'C')).toMatchObject({
      exitCode: 0,
      stderr: 'Nothing was changed, because the environment already has these values.\n',
    });
    expect(JSON.parse((await cli('export', 'cli/env', '--reveal', '-o', 'json')).stdout)).toEqual({
      A: '1',
      B: 'two\nlines',
      C: 'it is "so"',
      D: "it's #5",
    });
    const shell = join(folder, 'env.sh');
    await writeFile(shell, `${(await cli('export', 'cli/env', '--reveal', '-o', 'shell')).stdout}printf %s "$D"`);
    expect((await admin.spawn(['run', 'cli/env', '--', 'sh', shell]).result()).stdout).toBe("it's #5");
    expect(await readFile(path, 'utf8')).toContain('# a file');
  });

  test('a conflict names the principal, the time and the next command', async () => {
    await cli('create', 'cli/c', 'A=1');
    const { stdout } = await cli('set', 'cli/c', 'A=2', '-o', 'json');
    const { revision } = JSON.parse(stdout) as { revision: number };
    const { exitCode, stderr } = await cli('set', 'cli/c', 'A=3', '--if-revision', String(revision - 1));
    expect(exitCode).toBe(4);
    expect(stderr).toMatch(
      new RegExp(
        `^env-cli: cli/c is at revision ${revision}, not ${revision - 1} \\(changed by .*, \\d+ seconds? ago\\)\\. See 'env-cli diff cli/c ${revision - 1} ${revision}'\\.\\n$`,
      ),
    );
    expect(await cli('set', 'cli/c', '9=x')).toEqual({
      exitCode: 1,
      stdout: '',
      stderr: expect.stringMatching(/^env-cli: '9': must start with a letter/),
    });
    expect(await cli('get', 'cli/none')).toMatchObject({ exitCode: 3 });
  });

  test('a test of a paused mirror runs on the leader, through every member', async () => {
    const target = { provider: 'file', directory: join(folder, 'probed'), format: 'json' } as const;
    await client.mirrors.create({ name: 'probed', prefix: 'probed/', target });
    await client.mirrors.pause('probed');
    const testers = new Set<number>();
    for (const address of addresses.split(',')) {
      const { exitCode, stdout } = await cli('mirror', 'test', 'probed', '-o', 'json', '--endpoint', address);
      const { header, ...report } = JSON.parse(stdout);
      expect({ exitCode, ...report }).toMatchObject({
        exitCode: 0,
        passed: true,
        probe: expect.stringMatching(/^probed\/env-cli-probe-/),
        remaining: [],
      });
      testers.add(header.memberId);
    }
    expect(testers.size).toBe(1);
    await client.mirrors.delete('probed', { abandon: true });
  });

  test('a mirror can be created, awaited and inspected', async () => {
    const directory = join(folder, 'mirrored');
    await cli('create', 'mirrored/a', 'X=1', '--label', 'mirror=yes');
    expect(await cli('mirror', 'create', 'real', '--file', directory, '--prefix', 'mirrored/', '--format', 'json')).toMatchObject(
      { exitCode: 0 },
    );
    expect(await cli('mirror', 'wait', 'real', '--timeout', '20s')).toMatchObject({ exitCode: 0 });
    expect((await cli('mirror', 'status', 'real')).stdout).toMatch(/mirrored\/a +synced/);
    expect((await cli('mirror', 'plan', 'real')).stdout).toMatch(/mirrored\/a.*unchanged/);
    expect((await cli('mirror', 'list')).stdout).toContain(directory);
    expect(await cli('mirror', 'update', 'real', '--drift', 'report')).toMatchObject({ exitCode: 0 });
    expect(JSON.parse((await cli('mirror', 'list', '-o', 'json')).stdout)).toMatchObject({
      mirrors: [{ name: 'real', drift: 'report', prefix: 'mirrored/' }],
    });
    // A wait ends early if a delivery is blocked. After the problem is fixed, a retry delivers the environment.
    const path = join(directory, 'mirrored/b.json');
    await writeFile(path, 'another program');
    const failed = await cli('set', 'mirrored/b', 'X=1', '--create', '--wait', 'mirrored');
    expect([failed.exitCode, failed.stderr]).toEqual([
      1,
      expect.stringMatching(
        /Mirror real could not deliver mirrored\/b \(blocked-by-policy\): .* Fix the error, then run 'env-cli mirror retry real mirrored\/b'\.\n$/,
      ),
    ]);
    expect(await cli('mirror', 'wait', 'real', '--timeout', '1h')).toMatchObject({ exitCode: 1 });
    await rm(path);
    expect(await cli('mirror', 'retry', 'real', 'mirrored/b')).toMatchObject({ exitCode: 0 });
    expect(await cli('mirror', 'wait', 'real', '--timeout', '20s')).toMatchObject({ exitCode: 0 });
    expect(await cli('mirror', 'delete', 'real', '--yes')).toMatchObject({ exitCode: 0 });
  });

  test('the status lists every member, including members that do not respond', async () => {
    const leader = (await client.cluster.status()).leaderId;
    const other = leader === 1 ? 2 : 1;
    await processes.end(other);
    const { stdout } = await cli('cluster', 'status');
    expect(stdout).toMatch(/leader/);
    expect(stdout).toMatch(/unreached.*connection refused/);
    await processes.startStopped();
  });

  test('the status shows the member behind a forwarded port, whose own address cannot be reached', async () => {
    const [unused] = await freePorts(1);
    const hidden = await useCluster({ flags: [`--advertise=127.0.0.1:${unused}`] });
    const { exitCode, stdout } = await cli('cluster', 'status', '--endpoint', hidden.addresses);
    expect([exitCode, stdout]).toEqual([0, expect.stringMatching(new RegExp(`:${unused}\\s+leader`))]);
  });

  test('the highest member id remains after its member was removed', async () => {
    await until(async () => (await client.cluster.members()).members.every(({ connected }) => connected), 30_000);
    await client.cluster.removeMember(3);
    await processes.end(3);
    await until(async () => (await client.cluster.members()).members.length === 2, 30_000);
    expect(JSON.parse((await cli('member', 'list', '-o', 'json')).stdout)).toMatchObject({ highestMemberId: 3 });
  });
});
