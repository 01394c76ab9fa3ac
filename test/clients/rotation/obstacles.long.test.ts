import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { examine } from '../../consensus/cluster/examine.ts';
import { dayMs, generatedPassword, type Rotation } from './rotation.ts';
import { useRotators } from './rotators.ts';

const { admin, client, folder, addUser, addService, create, started, revision } = await useRotators({
  env: { ENV_CLI_MIRRORS_SCAN_INTERVAL: '2s' },
});

/** Publishes `b`, lets the consumer read it, and returns the remaining reasons to wait. */
async function waitsAfterPublication(rotation: Rotation): Promise<string[]> {
  await rotation.due();
  await rotation.read(client);
  const waits = await rotation.waits();
  expect(rotation.enabled).toBe('ab');
  return waits;
}

async function expectRetirement(rotation: Rotation): Promise<void> {
  await until(async () => (await rotation.step()).phase === 'idle');
  expect(rotation.enabled).toBe('b');
}

describe('each use alone prevents the retirement, and is named', () => {
  test('a paused mirror', async () => {
    const rotation = await started('mirrored');
    await admin.run(`mirror create files --file ${folder}/mirror --scope mirrored/db`);
    await admin.run('mirror pause files');
    expect(await waitsAfterPublication(rotation)).toEqual(['the mirror files has not delivered mirrored/db']);
    await admin.run('mirror resume files');
    await expectRetirement(rotation);
  });

  test('a frozen dependent', async () => {
    const rotation = await started('frozen');
    await admin.run('link grant frozen/db frozen/');
    await client.environments.create('frozen/app', { parents: ['frozen/db'] });
    await admin.run('link revoke frozen/db frozen/');
    expect(await waitsAfterPublication(rotation)).toEqual(['the dependent frozen/app is frozen']);
    await admin.run('link grant frozen/db frozen/');
    await expectRetirement(rotation);
  });

  test('a hidden dependent', async () => {
    const rotation = await started('hidden');
    await admin.run('link grant hidden/db elsewhere/');
    await client.environments.create('elsewhere/app', { parents: ['hidden/db'] });
    expect(await waitsAfterPublication(rotation)).toEqual(['the rights of the rotator hide 1 dependent']);
    await admin.run('access grant service:default/hidden viewer elsewhere/');
    await expectRetirement(rotation);
  });

  test('a program that is behind, and has the password from a template of a dependent', async () => {
    const rotation = await started('behind');
    await admin.run('link grant behind/db behind/');
    await client.environments.create('behind/app', {
      variables: { URL: { template: 'db://${behind/db:DB_USER}:${behind/db:DB_PASSWORD}' } },
    });
    const app = await (await addService('app', 'consumer behind/app')).client();
    await app.environments.get('behind/app', { view: 'full' });
    await app.environments.watch({ name: 'behind/app', view: 'full', namesOnly: true, progress: true }).next();
    expect(await waitsAfterPublication(rotation)).toEqual([
      'service:default/app at 127.0.0.1 has an earlier revision of behind/app',
    ]);
    await app.environments.get('behind/app', { view: 'full' });
    await expectRetirement(rotation);
  });
});

test('a command that fails is quoted without the password, and the next run continues', async () => {
  const rotation = await started('failing');
  writeFileSync(join(rotation.folder, 'fail-install'), '');
  rotation.aheadMs = 30 * dayMs;
  expect(await rotation.failure()).toMatch(/failed at the step install: its exit code is 7: cannot handle .*\(password\)/);
  expect([(await rotation.read(client)).user, rotation.enabled]).toEqual(['a', 'a']);
  rmSync(join(rotation.folder, 'fail-install'));
  expect((await rotation.step()).done).toEqual(['install', 'publish']);
  rotation.set({ command: ['./absent'] });
  expect(await rotation.failure()).toMatch(/^1 .*could not be run \(ENOENT\)/);
  rotation.set({ command: ['cat'] });
  expect(await rotation.failure()).toMatch(/^1 .*inspect: it must print JSON/);
});

test('a rollback stops the rotation, a viewer sees that in doctor and notify, and --repair keeps both passwords that work', async () => {
  const rotation = await started('rolled');
  const before = await revision();
  await rotation.due();
  await client.environments.write({ operations: [{ kind: 'restore', environment: 'rolled/db', revision: before }] });
  expect(await rotation.failure('--retire')).toMatch(/^1 .*has stopped: the published variables differ from the state.*--repair/);
  expect(rotation.enabled).toBe('ab');
  const viewer = await addService('viewer', 'viewer rolled/');
  expect((await examine(viewer.env)).found['rotations']).toBe('rotation-stuck no-right');
  const passwords = (): string => ['a', 'b'].map((user) => readFileSync(join(rotation.folder, `${user}.password`))).join();
  const working = passwords();
  expect(await rotation.step('--repair')).toMatchObject({ phase: 'draining', generation: 3, user: 'a' });
  expect([passwords() === working, rotation.enabled]).toEqual([true, 'ab']);
  expect((await examine(viewer.env)).found['rotations']).toBe('no-right');
});

test('under a protection, a rotator is refused before any change, unless it is exempt and the state is protected too', async () => {
  const rotation = await create('guarded');
  rotation.env = (await addUser('rotator', 'developer guarded/')).env;
  await admin.run('protect guarded/db --approvers lea --exempt rotator');
  expect(await rotation.failure()).toMatch(/^1 .*guarded\/db-state needs the same protection/);
  await admin.run('protect guarded/db guarded/db-state --approvers lea --authors dev');
  const before = await revision();
  expect(await rotation.failure()).toMatch(/^1 .*is protected, and the rotator is not exempt/);
  expect([await revision(), rotation.enabled]).toEqual([before, '']);
  await admin.run('protect guarded/db guarded/db-state --approvers lea --exempt rotator');
  await rotation.step();
  await rotation.due();
  await admin.run('protect guarded/db guarded/db-state --approvers lea --authors dev');
  expect(await rotation.failure('--retire')).toMatch(/^1 .*not exempt/);
  expect(rotation.enabled).toBe('ab');
  await admin.run('protect guarded/db guarded/db-state --self-approval --exempt rotator');
  expect((await rotation.step('--now')).generation).toBe(3);
  await expect(admin.run('set guarded/db A=1')).rejects.toThrow('is protected');
});

test('the read of the rotator does not count as that of a consumer with the same principal', async () => {
  const rotation = await started('same');
  rotation.set({ consumers: ['service:default/same'] });
  expect((await rotation.due()).waitsFor.map(({ kind }) => kind)).toEqual(['consumer']);
});

test('wrong environments and missing rights are refused before any change', async () => {
  const other = await started('wrong/other');
  const rotation = await create('wrong');
  await client.environments.create('wrong/app', { variables: { A: '1' } });
  await admin.run('link grant wrong/other/db wrong/');
  await client.environments.create('wrong/child', { parents: ['wrong/other/db'] });
  const [before, { fields }] = [await revision(), rotation];
  for (const [wrong, message] of [
    [{ environment: 'wrong/absent' }, /^3 .*wrong\/absent does not exist/],
    [{ environment: 'wrong/child' }, /^1 .*inherited or a template/],
    [{ state: 'wrong/app' }, /^1 .*contains other variables/],
    [{ state: other.state }, /^1 .*contains the rotation of wrong\/other\/db/],
    [{ state: 'elsewhere/state' }, /^1 .*right/],
  ] as const) {
    rotation.set({ ...fields, ...wrong });
    expect(await rotation.failure('--repair')).toMatch(message);
  }
  rotation.set(fields);
  rotation.env = (await addService('reader', 'consumer wrong/')).env;
  expect(await rotation.failure()).toMatch(/^1 .*"write"/);
  expect([await revision(), rotation.enabled]).toEqual([before, '']);
});

test('a schema that would refuse the publication prevents the first step', async () => {
  const rotation = await started('typed');
  const schema = { apiVersion: 'env-cli.io/v1', kind: 'Schema', metadata: { name: 'typed' } };
  await admin.run('apply -f -', {
    stdin: JSON.stringify({ ...schema, spec: { scope: 'typed/db', variables: { DB_USER: { enum: ['a'] } } } }),
  });
  const before = await revision();
  rotation.aheadMs = 30 * dayMs;
  for (const flags of [['--dry-run'], []]) expect(await rotation.failure(...flags)).toMatch(/^1 .*DB_USER/);
  expect([await revision(), rotation.enabled]).toEqual([before, 'a']);
});

test('--now freezes a dependent whose schema refuses the new user', async () => {
  const rotation = await started('strict');
  await admin.run('link grant strict/db strict/');
  await client.environments.create('strict/app', { parents: ['strict/db'] });
  const schema = { apiVersion: 'env-cli.io/v1', kind: 'Schema', metadata: { name: 'strict' } };
  await admin.run('apply -f -', {
    stdin: JSON.stringify({ ...schema, spec: { scope: 'strict/app', variables: { DB_USER: { enum: ['a'] } } } }),
  });
  expect((await rotation.step('--now')).user).toBe('b');
  expect((await client.environments.get('strict/app')).environment.links?.frozen).toBe(true);
});

test('a manifest that declares the variables without values and a new data key do not disturb a rotation', async () => {
  const rotation = await started('declared');
  const spec = { variables: [{ name: 'DB_USER' }, { name: 'DB_PASSWORD', secret: true }, { name: 'A', value: '1' }] };
  await admin.run('apply -f -', {
    stdin: JSON.stringify({
      apiVersion: 'env-cli.io/v1',
      kind: 'Environment',
      metadata: { name: 'db', namespace: 'declared' },
      spec,
    }),
  });
  await admin.run('cluster rotate-data-key');
  expect((await rotation.due()).user).toBe('b');
});

test('an import of drift stops the rotation', async () => {
  const rotation = await started('drift');
  await admin.run(`mirror create drift --file ${folder}/drift --scope drift/db --drift import`);
  await admin.run('mirror wait drift');
  const file = join(folder, 'drift/drift/db.env');
  writeFileSync(file, readFileSync(file, 'utf8').replace(generatedPassword, 'edited'));
  await until(async () => (await rotation.read(client)).password === 'edited');
  expect(await rotation.failure()).toMatch(/^1 .*differ from the state/);
});

test('a foreign user and a damaged state need --repair, which says that the foreign user can still log in', async () => {
  const rotation = await create('legacy');
  await client.environments.set('legacy/db', { DB_USER: 'old', DB_PASSWORD: 'hush' });
  expect(await rotation.failure('--now')).toMatch(/^1 .*not one of the two users.*--repair --now/);
  expect(await rotation.failure('--repair')).toMatch(/^0 [^]*can still log in/);
  await client.environments.set(rotation.state, { STATE: '{}' });
  expect(await rotation.failure()).toMatch(/^1 .*is damaged/);
  expect(await rotation.step('--repair')).toMatchObject({ generation: 2, user: 'b' });
});

test('at a full quota, a rotation changes nothing, and continues when there is space', async () => {
  const rotation = await started('full');
  for (let at = 0; at < 70; at++) await client.environments.create(`full/${at}`, { variables: { A: 'x'.repeat(250_000) } });
  await admin.run('cluster quota 16MiB');
  rotation.aheadMs = 30 * dayMs;
  expect([await rotation.failure(), rotation.enabled]).toEqual([expect.stringMatching(/^1 .*quota/), 'a']);
  await admin.run('cluster quota 1GiB');
  expect((await rotation.step()).user).toBe('b');
});
