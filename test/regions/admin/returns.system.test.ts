import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { encodeState, stateLabel } from '@env-cli/rotation';
import { eventually, until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { FakeMember } from '../../../apps/server/src/testing/fake-member.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const regions = await TestRegions.federated(['eu', 'us'], () => ({
  member: Object.assign(FakeMember.alone({}, undefined, new Uint8Array(randomBytes(16))), { nowMs: Date.now() }),
}));
const cli = new OperatedRegions(regions);
const folder = mkdtempSync(join(tmpdir(), 'env-cli-returns-'));
let [name, count] = ['', 0];

beforeAll(async () => {
  await cli.run('eu', 'set pay/first A=1 --create');
  await cli.run('eu', 'placement set pay/ --copies us');
});
afterAll(async () => {
  await regions.close();
  rmSync(folder, { recursive: true });
});

/** Runs a command in which `E` is the environment of the test, and returns all its output. */
async function say(command: string, region = 'eu'): Promise<string> {
  const { exitCode, stdout, stderr } = await cli.attempt(region, command.replace(/\bE\b/, name));
  assert.equal(exitCode, 0, stderr);
  return (stdout + stderr).replaceAll(name, 'E');
}

function file(ending: string, text: string): string {
  const path = join(folder, `${count}.${ending}`);
  writeFileSync(path, text);
  return path;
}

const manifest = (variable = "'40'"): string =>
  file(
    'yaml',
    `apiVersion: env-cli.io/v1\nkind: Environment\nmetadata: { name: ${name.slice(4)}, namespace: pay }\nspec:\n  variables:\n    - { name: X, value: ${variable} }\n`,
  );
const isTemporary = async (): Promise<boolean> => (await say('request list E')).includes('TEMPORARY VALUE');
const revision = (): number => regions.get('eu').member.revision;

async function raise(flags = ''): Promise<void> {
  name = `pay/e${++count}`;
  await say('create E X=10');
  await say(`set E X=40 --for 2h${flags}`);
}

const cancelled = /^These are temporary in E, and would no longer return at .*: X\.(?![^]*cancel)/m;
const kept = /Still temporary: X in E\. .* run 'env-cli mark E X --expires never'/;

describe.each(['', ' --no-secret'])('a value from `set --for%s`', (flags) => {
  test.each<[string, () => string, string | RegExp, boolean]>([
    ['set', () => 'set E X=40', cancelled, false],
    ['set with a mark', () => 'set E X=40 --no-secret', cancelled, false],
    ['apply', () => `apply -f ${manifest()}`, /no longer temporary[^]*no longer return[^]*Applied/, false],
    ['the proposed command', () => 'mark E X --expires never', cancelled, false],
    ['unset', () => 'unset E X', cancelled, false],
    ['delete', () => 'delete E --yes', cancelled, false],
    ['a dry run of set', () => 'set E X=40 --dry-run', cancelled, true],
    ['a schedule', () => 'set E X=40 --at 1h', /^request \d+[^]*would no longer return/, true],
    ['a write of another variable', () => 'set E Y=1', /^E is at revision \d+\.\n$/, true],
    ['mark --secret', () => 'mark E X --secret', kept, true],
    ['mark --no-secret', () => 'mark E X --no-secret', kept, true],
    ['import', () => `import ${file('env', 'X=40\n')} E`, kept, true],
    ['an import as secrets', () => `import ${file('env', 'X=40\n')} E --secret`, kept, true],
    ['an import of a new value', () => `import ${file('env', 'X=41\n')} E`, cancelled, false],
  ])('%s says what becomes of the return of a temporary value', async (_what, command, message, stays) => {
    await raise(flags);
    expect(await say(command())).toMatch(message);
    expect(await isTemporary()).toBe(stays);
  });
});

test('a rollback and an undelete say that they bring a temporary value without its return', async () => {
  const absent = /(?:brings|has brought) X in E back with .*, but without a return/;
  await raise();
  const raised = revision();
  await say('set E X=50');
  expect(await say(`rollback E ${raised}`)).toMatch(absent);
  await say('set E X=50');
  expect(await say(`rollback E ${raised} --dry-run`)).toContain('brings X in E back');
  expect(await say(`rollback E ${raised} X`)).toMatch(absent);
  await say('delete E --yes');
  expect(await say('undelete E')).toMatch(absent);
});

test('the write that blocks a return warns, and the list shows the obstacle', async () => {
  await raise();
  await say('set E HOST=h --for 1h');
  const cause = 'the template URL in E would refer to a missing variable';
  expect(await say('set E --template URL=${HOST}/')).toMatch(
    new RegExp(`HOST in E is temporary, and could not return, because ${cause}`),
  );
  expect(await say('request list E')).toContain(cause);
});

test('at a copy, `set` makes a temporary value permanent, and keeps any other expiry', async () => {
  await raise();
  await say('set E CERT=c --expires 7d');
  const output = await say('set E X=40 CERT=c', 'us');
  expect([cancelled.test(output), output.includes('CERT'), await isTemporary()]).toEqual([true, false, false]);
  expect(await say('get E -o json')).toContain('expireTime');
});

test('at a copy, a rollback warns before it replaces a value that can be temporary', async () => {
  name = 'pay/undone';
  await say('create E X=10', 'us');
  const [, first] = /"modifyRevision": (\d+)/.exec(await say('get E -o json', 'us'))!;
  await say('set E X=40 --for 2h', 'us');
  expect(await say(`rollback E ${first}`, 'us')).toMatch(/^If these are temporary.*: X\.\n[^\n]*again[^\n]*\n$/);
});

test('an import of JSON Lines says which returns it cancels and blocks', async () => {
  await raise();
  await say('set E HOST=h --for 1h');
  await say('set E --template URL=${HOST}/');
  const output = await say(`import ${file('jsonl', JSON.stringify({ name, variables: { X: '41' } }))}`);
  expect(output).toMatch(/has cancelled the return of X in E at [^]*HOST in E cannot return at .*, because the template URL/);
});

test('a dry run at a copy says what would become of the values that can be temporary', async () => {
  await raise();
  await say('set E Y=1 --for 2h', 'us');
  const output = await say('set E X=41 --dry-run', 'us');
  expect(output).toMatch(
    /would cancel the return of X in E at .*, if that expiry was one[^]*Possibly temporary until .*: Y in E/,
  );
});

const line = (KEY: string): string => JSON.stringify({ name: 'far/db', variables: { KEY } });

test('a region without a copy keeps rotated variables in an import of JSON Lines', async () => {
  const progress = {
    phase: 'idle',
    generation: 2,
    user: 'a',
    mode: 'scheduled',
    isRepair: false,
    digest: '',
    stop: null,
  } as const;
  const state = encodeState({
    environment: 'far/db',
    variables: ['KEY'],
    received: [],
    sinceMs: 0,
    everyMs: 1,
    drainMs: 1,
    ...progress,
  });
  const own = JSON.stringify({ name: 'far/state', variables: { STATE: state }, labels: { [stateLabel]: 'true' } });
  await say(`import ${file('jsonl', `${line('rotated')}\n${own}`)} --create`);
  await say('placement set far/ --copies none');
  await eventually('the placement', async () => (await cli.attempt('us', 'get far/db')).exitCode === 0);
  await say(`import ${file('jsonl', line('old'))}`, 'us');
  expect(await say('get far/db --reveal')).toContain('rotated');
});

test('at a copy, `apply` and `diff` report a value that can be temporary, and propose a command that keeps it', async () => {
  await raise();
  const output = await say(`apply -f ${manifest()}`, 'us');
  expect(output).toMatch(/X in E can return at .*'env-cli mark E X --expires never'[^]*1 variable may not keep/);
  expect(await say(`diff -f ${manifest()}`, 'us')).toMatch(/X in E can return at [^]*No difference at present, but 1 variable/);
  expect((await cli.attempt('eu', `diff -f ${manifest()}`)).exitCode).toBe(1);
  await say('mark E X --expires never', 'us');
  expect([await say(`apply -f ${manifest()}`, 'us'), await isTemporary()]).toEqual([
    expect.stringContaining('already matches'),
    false,
  ]);
});

test('`set` and `apply` keep an expiry that is no return', async () => {
  name = 'pay/expiring';
  await say('create E X=40 --expires 7d');
  expect(await say('set E X=40')).toBe('Nothing was changed, because the environment already has these values.\n');
  expect(await say(`apply -f ${manifest()}`)).toContain('already matches');
});

test('at a copy, an expiry that is no return fails no drift check', async () => {
  name = `pay/e${++count}`;
  await say('create E X=40 --expires 7d');
  const { exitCode, stdout } = await cli.attempt('us', `diff -f ${manifest()} -o json`);
  expect([exitCode, JSON.parse(stdout)]).toEqual([0, { items: [] }]);
});

test('at a copy whose feed is late, `set` reaches the home and cancels the return', async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  regions.network.beforeResponse = (method) => (method === 'feed' ? promise : Promise.resolve());
  try {
    await raise();
    const written = say('set E X=40 --timeout 10m', 'us');
    await until(async () => !(await isTemporary()));
    resolve();
    expect(await written).toMatch(cancelled);
  } finally {
    regions.network.beforeResponse = null;
    resolve();
  }
});

test.each([
  ['the home', 'eu'],
  ['a copy', 'us'],
])('a large import at %s keeps and names a temporary value in its last line', async (_place, region) => {
  await raise();
  const names = [...Array.from({ length: 300 }, (_, at) => `pay/many-${region}/${at}`), name];
  const lines = names.map((each) => `${JSON.stringify({ name: each, variables: { X: '40' } })}\n`).join('');
  expect(await say(`import ${file('jsonl', lines)} --create --no-secret`, region)).toContain('X in E');
  expect(await isTemporary()).toBe(true);
});
