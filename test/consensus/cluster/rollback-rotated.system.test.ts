import { expect, jest, test } from '@jest/globals';

import { Environments } from '../../../libs/clients/client/src/environments/environments.ts';
import type { Rotation } from '../../clients/rotation/rotation.ts';
import { useRotators } from '../../clients/rotation/rotators.ts';

const { admin, client, addService, create, started, revision } = await useRotators();

interface Scene {
  readonly rotation: Rotation;
  /** A revision with the first credential and `POOL=1`. */
  readonly before: number;
  /** Runs a command as a developer who cannot read the state of the rotation. Returns its exit code and its output. */
  readonly attempt: (line: string, stdin?: string) => Promise<string>;
}

/** `NAME/db` after a second publication, with `POOL=2`. */
async function rotated(name: string): Promise<Scene> {
  const rotation = await started(name);
  await admin.run(`set ${name}/db POOL=1`);
  const before = await revision();
  await rotation.step('--now');
  await admin.run(`set ${name}/db POOL=2`);
  const developer = await addService(`${name}-developer`, `developer ${name}/db`);
  const attempt = async (line: string, stdin = ''): Promise<string> => {
    const { exitCode, stdout, stderr } = await developer.attempt(line, { stdin });
    return `${exitCode} ${stderr}${stdout}`;
  };
  return { rotation, before, attempt };
}

/** Shows no password if a comparison fails. */
async function variablesOf(name: string): Promise<Record<string, string>> {
  const { variables } = (await client.environments.get(name)).environment;
  return Object.fromEntries(variables.map((each) => [each.name, each.value ?? `secret ${each.valueHash}`]));
}

test('a rollback keeps the published credential, also in its dry run, and the rotation continues', async () => {
  const { rotation, before, attempt } = await rotated('kept');
  const present = await variablesOf('kept/db');
  const note = `A rotation has replaced DB_PASSWORD, DB_USER after revision ${before}`;
  const [, notice, ...changes] = /^0 (.*)\n([^]*)/.exec(await attempt(`rollback kept/db ${before} --dry-run`))!;
  expect(notice).toContain(note);
  expect(changes.join()).toContain('POOL');
  expect(changes.join()).not.toContain('DB_');
  expect(await attempt(`rollback kept/db ${before}`)).toMatch(
    new RegExp(`^0 ${note}.*\n.*again, except for the rotated variables`),
  );
  expect(await variablesOf('kept/db')).toEqual({ ...present, POOL: '1' });
  for await (const { variables } of client.environments.history('kept/db')) {
    expect(variables.map(({ name }) => name)).toEqual(['POOL']);
    break;
  }
  expect(await attempt(`rollback kept/db ${before}`)).toContain('Nothing was changed');
  expect(await rotation.step()).toMatchObject({ stop: null, user: 'b' });
});

test('a rollback brings back the last rotation after a deletion', async () => {
  const { rotation, before, attempt } = await rotated('undone');
  const expected = { ...(await variablesOf('undone/db')), POOL: '1' };
  for (const mistake of ['unset undone/db DB_USER --yes', 'delete undone/db --yes']) {
    await admin.run(mistake);
    expect(await attempt(`rollback undone/db ${before}`)).toMatch(/^0 /);
    expect(await variablesOf('undone/db')).toEqual(expected);
  }
  expect(await rotation.step()).toMatchObject({ stop: null, user: 'b' });
});

test('a rollback keeps a password from after the last rotation with its return, because it can be the working one', async () => {
  const { before, attempt } = await rotated('later');
  await admin.run('set later/db DB_PASSWORD=by-hand --for 1h --yes');
  const present = await variablesOf('later/db');
  expect(await attempt(`rollback later/db ${before}`)).toMatch(/^0 (?![^]*cancelled)/);
  expect(await variablesOf('later/db')).toEqual({ ...present, POOL: '1' });
  expect(await attempt('request list later/db')).toContain('DB_PASSWORD');
});

test('a rollback says how to undo a wrong write after the last rotation', async () => {
  const { rotation, before, attempt } = await rotated('wrong');
  const expected = { ...(await variablesOf('wrong/db')), POOL: '1' };
  await admin.run('set wrong/db DB_PASSWORD=wrong --yes');
  const [, last] = /^0 .*roll back DB_PASSWORD to revision (\d+)/.exec(await attempt(`rollback wrong/db ${before}`))!;
  await admin.run(`rollback wrong/db ${last} DB_PASSWORD --yes`);
  expect(await variablesOf('wrong/db')).toEqual(expected);
  expect(await rotation.step()).toMatchObject({ stop: null, user: 'b' });
});

test('a rollback keeps the user beside a password that a repair has published for the same user', async () => {
  const { rotation, before, attempt } = await rotated('pair');
  const second = await revision();
  await admin.run(`rollback pair/db ${before} --include-rotated`);
  await rotation.step('--repair');
  const repaired = await variablesOf('pair/db');
  expect(repaired).toMatchObject({ DB_USER: 'a' });
  expect(await attempt(`rollback pair/db ${second} DB_USER`)).toMatch(/^1 .*replaced DB_USER after/);
  for (const [target, pool] of [
    [second, '2'],
    [before, '1'],
  ] as const) {
    expect(await attempt(`rollback pair/db ${target}`)).toMatch(/^0 .*values of the last rotation\.\n/);
    expect(await variablesOf('pair/db')).toEqual({ ...repaired, POOL: pool });
  }
  expect(await rotation.step()).toMatchObject({ stop: null, user: 'a' });
});

test('a rollback keeps a rotated credential that was inherited at its revision', async () => {
  const rotation = await create('override');
  await admin.run('create override/base DB_USER=shared DB_PASSWORD=shared');
  await admin.run('link grant override/base override/');
  await client.environments.write({
    operations: [{ kind: 'set-parents', environment: 'override/db', parents: ['override/base'] }],
  });
  const before = await revision();
  await admin.run('set override/db DB_USER= DB_PASSWORD= --allow-empty');
  await rotation.step();
  const published = await variablesOf('override/db');
  await admin.run('set override/db POOL=2');
  await admin.run(`rollback override/db ${before}`);
  expect(await variablesOf('override/db')).toEqual(published);
  expect(await rotation.step()).toMatchObject({ stop: null, user: 'a' });
});

test('a rollback undoes the write of a person whose reason begins like that of a rotator', async () => {
  const { revision: before } = await client.environments.create('manual', { variables: { POOL: '1' } });
  await client.environments.set('manual', { POOL: '2' }, { reason: 'rotation 2027: new key' });
  await admin.run(`rollback manual ${before}`);
  expect(await variablesOf('manual')).toEqual({ POOL: '1' });
});

test('a requested rollback keeps the credential, also in a template', async () => {
  const rotation = await started('asked');
  await admin.run('set asked/db POOL=1 --template LOGIN=${DB_USER}:${DB_PASSWORD}');
  const before = await revision();
  await rotation.step('--now');
  const published = await variablesOf('asked/db');
  await admin.run('set asked/db POOL=2');
  await admin.run('protect asked/db --self-approval');
  await admin.run(`rollback asked/db ${before} --request`);
  await admin.run('request approve 1 --yes');
  expect(await variablesOf('asked/db')).toEqual(published);
});

test('a rollback refuses the name of a rotated variable, and restores it only with --include-rotated', async () => {
  const { before, attempt } = await rotated('named');
  expect(await attempt(`rollback named/db ${before} POOL DB_PASSWORD`)).toMatch(
    /^1 .*replaced DB_PASSWORD after.*--include-rotated/,
  );
  expect(await variablesOf('named/db')).toMatchObject({ POOL: '2', DB_USER: 'b' });
  expect(await attempt(`rollback named/db ${before} POOL`)).toMatch(/^0 /);
  expect(await attempt(`rollback named/db ${before} --include-rotated`)).toMatch(/^0 A rotation writes .*\n.* again\. /);
  expect(await variablesOf('named/db')).toMatchObject({ POOL: '1', DB_USER: 'a' });
});

test('a rollback of the state environment keeps the state of the rotation', async () => {
  const { rotation, before } = await rotated('state');
  await admin.run(`rollback ${rotation.state} ${before}`);
  expect(await rotation.step()).toMatchObject({ stop: null, generation: 2, done: [] });
});

test('a rollback of a dependent leaves the inherited credential inherited', async () => {
  const rotation = await started('source');
  await admin.run('link grant source/db source/');
  await admin.run('create source/app POOL=1 --parents source/db');
  const before = await revision();
  await rotation.step('--now');
  await admin.run('set source/app POOL=2');
  await admin.run(`rollback source/app ${before}`);
  expect((await client.environments.get('source/app')).environment.variables).toMatchObject([
    { name: 'DB_PASSWORD', origin: 'source/db' },
    { name: 'DB_USER', origin: 'source/db', value: 'b' },
    { name: 'POOL', value: '1' },
  ]);
});

test('a rollback changes nothing if a further rotation is published before its write', async () => {
  const { rotation, before, attempt } = await rotated('raced');
  const spy = jest.spyOn(Environments.prototype, 'write').mockImplementationOnce(async function (this: Environments, ...args) {
    await rotation.step('--now');
    return await this.write(...args);
  });
  expect(await attempt(`rollback raced/db ${before}`).finally(() => spy.mockRestore())).toMatch(/^4 /);
  expect(await variablesOf('raced/db')).toMatchObject({ POOL: '2' });
  expect(await rotation.step()).toMatchObject({ stop: null, generation: 3 });
});

test('a rollback after a repair works although a compaction has removed the earlier rotations', async () => {
  const { rotation, before, attempt } = await rotated('short');
  await admin.run(`rollback short/db ${before} --include-rotated`);
  const floor = await revision();
  await admin.run(`cluster compact ${floor} --yes`);
  await rotation.step('--repair');
  const repaired = await variablesOf('short/db');
  await admin.run('set short/db POOL=3');
  expect(await attempt(`rollback short/db ${floor}`)).toMatch(/^0 /);
  expect(await variablesOf('short/db')).toEqual(repaired);
});

test('an import and a copy keep the rotated variables, unless the user includes them', async () => {
  const { rotation, before, attempt } = await rotated('stale');
  await admin.run(`copy stale/db stale/old --revision ${before}`);
  await admin.run('access grant service:default/stale-developer developer stale/old');
  const present = await variablesOf('stale/db');
  const file = 'DB_USER=a\nDB_PASSWORD=earlier\nPOOL=3';
  for (const [line, stdin, POOL] of [
    ['import - stale/db --dry-run', file, '2'],
    ['import - stale/db', file, '3'],
    ['import - stale/db --replace', 'POOL=4', '4'],
    ['copy stale/old stale/db --replace', '', '1'],
  ] as const) {
    expect(await attempt(line, stdin)).toMatch(/^0 Not changed .*: DB_PASSWORD, DB_USER\. .*--include-rotated(?![^]*DB_)/);
    expect(await variablesOf('stale/db')).toEqual({ ...present, POOL });
  }
  expect(await rotation.step()).toMatchObject({ stop: null, user: 'b' });
  expect(await attempt('import - stale/db --include-rotated', file)).toMatch(/^0 A rotation writes DB_PASSWORD, DB_USER/);
  expect(await variablesOf('stale/db')).toMatchObject({ DB_USER: 'a' });
});
