import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import type { Result } from '../../kit/program.ts';
import { User, type UserOptions } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { environmentYaml, objectYaml } from './manifests.ts';

const secret = 'hunter2-of-the-shop';
const { admin, client, folder } = await useCluster({ needs: 'keys' });

const cli = (line: string, stdin: string | Uint8Array = '', options: UserOptions = {}): Promise<Result> =>
  admin.attempt(line, { stdin, hides: secret, ...options });

const ends = (exitCode: number, message: string) => ({ exitCode, stderr: expect.stringContaining(message) });
const applied = ends(0, 'Applied');
const matches = ends(0, 'already matches');
const namesBelow = async (prefix: string): Promise<string[]> =>
  (await cli(`list ${prefix} --names`)).stdout.split('\n').slice(0, -1);

async function valuesOf(name: string): Promise<object> {
  const { environment } = await client.environments.get(name, { view: 'full' });
  return Object.fromEntries(environment.variables.map((each) => [each.name, each.secret ? { secret: each.value } : each.value]));
}

/** Runs another command between the plan and its write. */
function afterPlan(line: string): UserOptions {
  const args = ['dist/lib/env-cli.js', ...line.split(' ')];
  return { onOutput: () => void execFileSync(process.execPath, args, { env: admin.env, stdio: 'pipe' }) };
}

test('a directory is planned, applied in one revision, and then has no difference', async () => {
  const key = writeIn(folder, 'cluster.pub', (await cli('seal --print-key')).stdout);
  const sealed = await new User().run(['seal', 'shop/api', 'KEY', '--public-key', key], { stdin: `${secret}\n` });
  const api = environmentYaml('shop/api', { KEY: sealed.stdout.trim(), CITY: 'Köln' });
  writeIn(folder, 'shop/api/windows.yml', Buffer.from(`\uFEFF${api.replaceAll('\n', '\r\n')}`, 'utf16le'));
  writeIn(folder, 'shop/payments.yaml', readFileSync('deploy/gitops/environments/payments.yaml'));
  for (const name of ['.sops.yaml', 'kustomization.yaml', 'README.md']) writeIn(folder, `shop/${name}`, 'other: content');
  const files = `-f ${folder}/shop`;
  expect((await cli(`apply ${files} --dry-run`)).stdout).toMatch(/Environment +shop\/api +KEY +create +secret/);
  expect(await cli(`diff ${files}`)).toMatchObject(ends(1, '6 differences'));
  expect(JSON.parse((await cli(`apply ${files} -o json`)).stdout)).toMatchObject({
    revisions: [expect.any(Number)],
    items: { length: 6 },
  });
  expect(await valuesOf('shop/api')).toEqual({ KEY: { secret }, CITY: 'Köln' });
  expect(await cli(`diff ${files}`)).toMatchObject({ ...matches, stdout: '' });

  await client.environments.set('shop/api', { KEY: 'changed', MANUAL: '1' });
  expect(JSON.parse((await cli(`diff ${files} -o json`)).stdout)).toMatchObject({ items: [{ key: 'KEY', action: 'update' }] });
  await cli(`apply ${files}`);
  expect(await valuesOf('shop/api')).toEqual({ KEY: { secret }, CITY: 'Köln', MANUAL: '1' });
});

test('a secret stays a secret unless its manifest says secret: false', async () => {
  await client.environments.create('marks', {
    variables: { A: { value: '1', secret: true }, B: { value: '1', secret: true }, C: '1' },
  });
  const manifest = environmentYaml('marks', { A: secret, B: { value: '1', secret: false }, C: { value: '1', secret: true } });
  await cli('apply -f -', manifest);
  expect(await valuesOf('marks')).toEqual({ A: { secret }, B: '1', C: { secret: '1' } });
  expect(await cli('diff -f -', manifest)).toMatchObject(matches);
});

const withPort = (PORT: string): string => environmentYaml('atomic/a', {}) + environmentYaml('atomic/b', { A: '1', PORT });

test('a refused value or a concurrent change leaves all environments as they are', async () => {
  await client.environments.create('atomic/b', { variables: { PORT: { value: '1', type: 'number' } } });
  expect(await cli('apply -f -', withPort(secret))).toMatchObject(ends(1, 'line 19: the value of PORT'));
  const misplaced = (await cli('seal atomic/a PORT', '2')).stdout;
  expect(await cli('apply -f - --dry-run', withPort(misplaced))).toMatchObject(
    ends(1, 'line 19: the sealed value of PORT does not open'),
  );
  expect(await cli('apply -f -', withPort('2'), afterPlan('set atomic/b PORT=3'))).toMatchObject(
    ends(4, 'another client changed atomic/b'),
  );
  expect(await namesBelow('atomic/')).toEqual(['atomic/b']);
  expect(await valuesOf('atomic/b')).toEqual({ PORT: '3' });
});

test('a closed pipe changes neither the write nor the exit code', async () => {
  const closed = {
    onOutput: (): never => {
      throw Object.assign(new Error('closed'), { code: 'EPIPE' });
    },
  };
  expect((await cli('diff -f -', environmentYaml('pipe', {}), closed)).exitCode).toBe(1);
  expect(await cli('apply -f -', environmentYaml('pipe', {}), closed)).toMatchObject(applied);
});

test('prune deletes only environments of its set, and more than half only on request', async () => {
  const [a = '', ...others] = ['a', 'b', 'c', 'd'].map((name) => environmentYaml(`prune/${name}`, {}));
  await cli('apply -f - --set one', a + others.join(''));
  await cli('apply -f - --set two', environmentYaml('prune/other', {}));
  await cli('copy prune/a prune/copy');
  await client.environments.create('prune/moved', { labels: { 'apply/set': 'one', 'kubernetes/object': 'moved' } });
  expect(await cli('apply -f -', environmentYaml('prune/moved', { A: '1' }))).toMatchObject(ends(1, 'in Kubernetes declares'));
  expect(await cli('apply -f - --set two', a)).toMatchObject(ends(1, 'belongs to the set one'));
  expect(await cli('apply -f - --set one', a)).toMatchObject(matches);
  const prune = 'apply -f - --set one --prune';
  expect(await cli(`${prune} --delete-brake 100`)).toMatchObject(ends(1, 'contains no Environment'));
  expect(await cli(prune, a)).toMatchObject(ends(1, '3 of 4 environments'));
  expect(await cli(`${prune} --delete-brake 75`, a)).toMatchObject(applied);
  expect(await namesBelow('prune/')).toEqual(['prune/a', 'prune/copy', 'prune/moved', 'prune/other']);
});

test('prune refuses an empty file in a directory, and deletes its environment after the file is removed', async () => {
  writeIn(folder, 'emptied/a.yaml', environmentYaml('emptied/a', {}));
  const file = writeIn(folder, 'emptied/b.yaml', environmentYaml('emptied/b', {}));
  const line = `apply -f ${dirname(file)} --set emptied`;
  await cli(line);
  writeFileSync(file, '');
  expect(await cli(line)).toMatchObject(matches);
  expect(await cli(`${line} --prune`)).toMatchObject(ends(1, 'b.yaml, line 1: the file is empty'));
  writeFileSync(file, '---\n# nothing\n{}\n');
  expect(await cli(`${line} --prune`)).toMatchObject(ends(1, 'b.yaml, line 1: the file is empty'));
  expect(await namesBelow('emptied/')).toEqual(['emptied/a', 'emptied/b']);
  rmSync(file);
  expect(await cli(`${line} --prune`)).toMatchObject(applied);
  expect(await namesBelow('emptied/')).toEqual(['emptied/a']);
});

test('prune deletes variables and providers only after their environment has joined the set', async () => {
  await client.environments.create('adopted', {
    variables: { A: '1', B: '2', C: '3' },
    labels: { 'mirror/old': 'true', team: 'x' },
  });
  const manifest = environmentYaml('adopted', { A: '1', B: {} }, { syncPolicy: { providers: ['aws'] } });
  const prune = 'apply -f - --set adopting --prune';
  expect(await cli(prune, manifest)).toMatchObject(ends(1, 'is not in the set adopting yet'));
  await cli('apply -f - --set adopting', manifest);
  expect(await cli(prune, environmentYaml('adopted', {}))).toMatchObject(ends(1, '3 of 3 variables'));
  expect(await cli(`${prune} --delete-brake 0`, manifest)).toMatchObject(ends(1, '1 of 3 variables'));
  await cli(prune, manifest);
  expect(await valuesOf('adopted')).toEqual({ A: '1', B: '2' });
  expect((await client.environments.get('adopted')).environment.labels).toEqual({
    'apply/set': 'adopting',
    'mirror/aws': 'true',
    team: 'x',
  });
});

test('an object without variables brings no existing environment into a set, and loses its last provider', async () => {
  const prune = 'apply -f - --set providers --prune';
  const syncPolicy = { providers: ['aws'] };
  await client.environments.create('manual');
  expect(await cli(prune, objectYaml('Environment', 'a', { name: 'manual', syncPolicy }))).toMatchObject(
    ends(1, 'only with spec.variables'),
  );
  const delivering = objectYaml('Environment', 'b', { name: 'mirrored' });
  await cli(prune, delivering + objectYaml('Environment', 'a', { name: 'mirrored', syncPolicy }) + delivering);
  expect((await cli(prune, delivering)).stdout).toMatch(/label mirror\/aws +delete/);
});

test.each([
  ['many', 520, 1],
  ['large', 20, 200_000],
])('%s environments that exceed one write need --split', async (prefix, count, bytes) => {
  const manifests = Array.from({ length: count }, (_, at) => environmentYaml(`${prefix}/e${at}`, { A: 'x'.repeat(bytes) })).join(
    '',
  );
  expect(await cli('apply -f -', manifests)).toMatchObject(ends(1, 'add --split'));
  expect(await namesBelow(`${prefix}/`)).toEqual([]);
  expect(await cli('apply -f - --split', manifests)).toMatchObject(ends(0, 'writes, up to revision'));
  expect(await namesBelow(`${prefix}/`)).toHaveLength(count);
});

test.each(['yaml', 'json'])('an export as %s has an empty plan, and brings a deleted environment back', async (form) => {
  const plain = ['', 'null', '1.10', ' a: b #c\r\n', '\n\n---\nx\n\n', '*😀\t\u2028'].map((value, at) => [`V${at}`, value]);
  await client.environments.create(`${form}/a/b`, {
    variables: { ...Object.fromEntries(plain), KEY: { value: secret, secret: true } },
  });
  await client.environments.create(`${form}/a-b`, { variables: { A: 'sealed:no' }, labels: { 'mirror/aws': 'true' } });
  const before = await valuesOf(`${form}/a/b`);
  const { stdout } = await cli(`export ${form}/ --manifest -o ${form}`);
  expect(await cli('diff -f -', stdout)).toMatchObject(matches);
  const single = await cli(`export ${form}/a/b --manifest -o ${form}`);
  await client.environments.delete(`${form}/a/b`);
  await cli('apply -f -', single.stdout);
  expect(await valuesOf(`${form}/a/b`)).toEqual(before);
});

test('a mirror is created and changed, and its defaults are no difference', async () => {
  const target = { provider: 'file', directory: join(folder, 'mirror') };
  const mirror = (spec: object = {}, name = 'files'): string =>
    objectYaml('Mirror', name, { selector: 'tier in (b, a), team = x', target, ...spec });
  expect(await cli('apply -f -', mirror())).toMatchObject(ends(0, 'Applied 1 mirror'));
  expect(await cli('diff -f -', mirror())).toMatchObject(matches);
  expect((await cli('apply -f -', mirror({ drift: 'report' }))).stdout).toMatch(/drift +update +overwrite → report/);
  expect(await cli('apply -f -', mirror(), afterPlan('mirror update files --prefix a/'))).toMatchObject(
    ends(4, 'changed mirror files'),
  );
  expect((await client.mirrors.list()).mirrors).toMatchObject([{ drift: 'report', prefix: 'a/' }]);

  const environment = environmentYaml('beside/mirror', {});
  const moved = mirror({ target: { ...target, directory: join(folder, 'other') } });
  expect(await cli('apply -f -', environment + moved)).toMatchObject(ends(1, 'line 10'));
  expect(await namesBelow('beside/')).toEqual([]);
  expect(await cli('apply -f -', environment + mirror({}, 'overlapping'))).toMatchObject(
    ends(4, 'in part: the first 1 of 2 objects'),
  );
});

const programs = [condaPrograms('go-sops=3.13.1'), condaPrograms('age=1.3.1')];

describeWhere('encrypted files', programs.find((each) => 'missing' in each)?.missing ?? null, () => {
  const keyFile = join(folder, 'age.key');
  const env = {
    PATH: programs.flatMap((each) => ('bin' in each ? each.bin : [])).join(':'),
    HOME: folder,
    SOPS_AGE_KEY_FILE: keyFile,
  };
  const execute = (line: string): Buffer => execFileSync(line.split(' ')[0]!, line.split(' ').slice(1), { env, stdio: 'pipe' });
  beforeAll(() => void execute(`age-keygen -o ${keyFile}`));

  test.each([
    ['sops', 'sops -e --age', 'sops -d', 'a.yaml'],
    ['sops-values', 'sops -e --encrypted-regex ^value$ --age', 'sops -d', 'a.yaml'],
    ['age', 'age -r', `age -d -i ${keyFile}`, 'a.yaml.age'],
    ['age-armor', 'age -a -r', `age -d -i ${keyFile}`, 'a.yaml'],
  ])('a file of %s is refused, and applies after its decryption', async (name, encrypt, decrypt, fileName) => {
    const plain = writeIn(
      folder,
      'plain.yaml',
      environmentYaml(name, { KEY: { value: secret, secret: true }, UNMARKED: secret }),
    );
    const recipient = execute(`age-keygen -y ${keyFile}`).toString().trim();
    const encrypted = writeIn(folder, `${name}/${fileName}`, execute(`${encrypt} ${recipient} ${plain}`));
    expect(await cli(`apply -f ${dirname(encrypted)}`)).toMatchObject(
      ends(1, name.startsWith('sops') ? `Run '${decrypt} FILE | env-cli` : `${fileName}, line `),
    );
    const decrypted = execute(`${decrypt} ${encrypted}`);
    expect(await cli('apply -f -', decrypted)).toMatchObject(applied);
    expect(await valuesOf(name)).toEqual({ KEY: { secret }, UNMARKED: secret });
    expect(await cli('diff -f -', decrypted)).toMatchObject(matches);
  });
});

const children = (OWN: string) =>
  Array.from({ length: 450 }, (_, at) => environmentYaml(`family/c${at}`, { OWN }, { parents: ['family/base'] }));
const family = (A: string) =>
  children(A).join('') + environmentYaml('family/base', { A }, { linkGrants: [{ scope: 'family/' }] });

test('--split writes a base before its children, continues after their inherited changes, and deletes the base last', async () => {
  const line = 'apply -f - --set family --prune --delete-brake 100';
  expect(await cli(`${line} --dry-run`, family('1'))).toMatchObject(ends(1, 'add --split'));
  expect(await cli(`${line} --dry-run --split`, family('1'))).toMatchObject(ends(0, 'not tried'));
  for (const value of ['1', '2']) expect(await cli(`${line} --split`, family(value))).toMatchObject(applied);
  expect(await valuesOf('family/c449')).toEqual({ A: '2', OWN: '2' });
  expect(await cli(`${line} --split`, environmentYaml('family/last', {}))).toMatchObject(applied);
  expect(await namesBelow('family/')).toEqual(['family/last']);
});
