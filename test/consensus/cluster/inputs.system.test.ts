import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { attemptProgram, type Result } from '../../kit/program.ts';
import { bundledMember } from '../../support/cluster.ts';

// The member must compare secrets that are encrypted, of which an empty one has bytes too.
const { admin, client, folder } = await useCluster({ needs: 'keys' });

const cli = (line: string, stdin: string | Uint8Array = ''): Promise<Result> => admin.attempt(line, { stdin, hides: 'hush' });

const ends = (exitCode: number, message = '') => ({ exitCode, stderr: expect.stringContaining(message) });

/** Secrets start with a star. */
async function valuesOf(name: string): Promise<Record<string, string>> {
  const { environment } = await client.environments.get(name, { view: 'full' });
  return Object.fromEntries(environment.variables.map((each) => [each.name, `${each.secret ? '*' : ''}${each.value}`]));
}

function manifest(kind: string, name: string, spec: object): string {
  return `---\n${JSON.stringify({ apiVersion: 'env-cli.io/v1', kind, metadata: { name }, spec })}\n`;
}

test('import marks the names of each --secret-names, and refuses a second --select', async () => {
  await cli('import - twice --create --secret-names A --secret-names B', 'A=hush\nB=hush\nC=1');
  const compose = 'services: { a: { environment: { X: 1 } }, b: { environment: { Y: 1 } } }';
  expect(await cli('import - twice --replace --select a --select b', compose)).toMatchObject(ends(2, '--select takes one'));
  expect(await valuesOf('twice')).toEqual({ A: '*hush', B: '*hush', C: '1' });
});

test.each([
  ['named', 'X=1', '--secret-names A,E'],
  ['declared', 'X=1', '--secret-names A,E --no-secret'],
  ['stored', 'A=old E=old --secret', '--allow-empty'],
])('a resolved reference to a %s secret is a secret', async (name, before, flags) => {
  await cli(`create ${name} ${before}`);
  const file = 'A=hush\nE=\nP=p\nB=/${A}\nC=$B/\nD=${NONE:-$A}\nF=${P:-$A}$E';
  expect(await cli(`import - ${name} --resolve-references ${flags}`, file)).toMatchObject(ends(0, 'secrets too: B, C, D.'));
  expect(await valuesOf(name)).toMatchObject({ A: '*hush', B: '*/hush', C: '*/hush/', D: '*hush', F: 'p' });
});

test('a resolved value that replaces a template with a secret part stays a secret', async () => {
  await cli('import - replaced --create --templates --secret-names A', 'A=hush\nB=/${A}');
  await cli('import - replaced --resolve-references', 'A=hush2\nB=/${A}');
  expect(await valuesOf('replaced')).toEqual({ A: '*hush2', B: '*/hush2' });
});

test('the mark of a probable secret includes the values that contain it', async () => {
  await cli('import - hint --create --resolve-references', 'TOKEN=hush-of-the-feed\nFEED=/${TOKEN}');
  expect(await valuesOf('hint')).toEqual({ FEED: '*/hush-of-the-feed', TOKEN: '*hush-of-the-feed' });
});

test.each(['templates', 'resolve-references', 'create'])('import --%s names a $NAME of an inherited variable', async (flag) => {
  await cli(`create ${flag}/base HOST=db`);
  await cli(`link grant ${flag}/base ${flag}/`);
  await cli(`create ${flag}/dev --parents ${flag}/base`);
  const file = "A=a$hush\nURL=pg://$HOST/\nB='$HOST'";
  expect(await cli(`import - ${flag}/dev --${flag}`, file)).toMatchObject(ends(1, 'input, line 2 (URL): a $NAME remains text'));
  expect(await valuesOf(`${flag}/dev`)).not.toHaveProperty('A');
  await cli(`import - ${flag}/dev --${flag} --keep-text --plain-names A,B`, file);
  expect(await valuesOf(`${flag}/dev`)).toMatchObject({ A: 'a$hush', B: '$HOST' });
});

test('--resolve-references names a $NAME of a later line', async () => {
  expect(await cli('import - later --create --resolve-references', 'A=$B\nB=1\nC=$B')).toMatchObject(
    ends(1, 'line 1 (A): a $NAME'),
  );
});

test.each([
  [
    '\uFEFF// "a\r\n{"A": {/* "B": 1,\r\n */ "B": [3, /**/], // [\r\n"C": "x://\\"/*,]*/",},} //',
    { A__B__0: '3', A__C: 'x://"/*,]*/' },
  ],
  ['{"Mail:Api:Key": "a:b"}', { Mail__Api__Key: '*a:b' }],
  ['{"$schema": "x", "A:B": {"C:D": 1}}', { A__B__C__D: '1' }],
])('import reads the settings of .NET in %j', async (file, values) => {
  expect(await cli('import - net --create --replace --nested flatten', file)).toMatchObject(ends(0));
  expect(await valuesOf('net')).toEqual(values);
});

test('import refuses two spellings of one name of .NET', async () => {
  expect(await cli('import - net --nested flatten', '{"A:B": 1,\n"A": {"B": 2}}')).toMatchObject(ends(1, 'A__B is already set'));
});

test('import and run name the variables that sh drops, but not for a program that starts directly', async () => {
  const warned = ends(0, 'sh can drop names with - or . (pool__max-size)');
  expect(await cli('import - pool --create --nested flatten', '{"pool": {"max-size": 2, "a": 1}}')).toMatchObject(warned);
  expect(await cli('run pool -- sh -c true')).toMatchObject(warned);
  expect(await cli('run pool -- true')).toMatchObject({ exitCode: 0, stderr: '' });
});

test('run and the agent write the bytes of a base64 value only with --decode', async () => {
  const [bytes, path] = [Buffer.from('feedfeed0002', 'hex'), join(folder, 'store.jks')];
  await cli('create binary --secret STORE=- OTHER=hush!', '/u3+\r\n7QAC\n');
  const agent = `agent binary --once --variable-file STORE:${path}`;
  await cli(`${agent} --decode STORE`);
  const { ino } = statSync(path);
  await cli(`${agent} --decode STORE`);
  expect([readFileSync(path), statSync(path).ino]).toEqual([bytes, ino]);
  // Only Linux has a folder in memory by default.
  const verb = process.platform === 'linux' ? 'run binary' : `run binary --secret-dir ${folder}`;
  const compare = `cmp -s ${path} "$STORE_FILE"`;
  expect(await cli(`${verb} --secret-file STORE --decode STORE -- sh -c '${compare}'`)).toMatchObject(ends(0));
  await cli(agent);
  expect(readFileSync(path, 'utf8')).toBe('/u3+\r\n7QAC');
  expect(await cli(`${verb} --secret-file STORE -- sh -c '${compare}'`)).toMatchObject(ends(0));
  expect(await cli(`${verb} --secret-file OTHER --decode OTHER -- true`)).toMatchObject(ends(1, 'OTHER is not base64'));
  expect(await cli('run binary --decode STORE -- true')).toMatchObject(ends(2, 'needs a --secret-file'));
  expect(await cli(`${agent} --decode OTHER`)).toMatchObject(ends(2, 'needs a --variable-file'));
});

test('an empty secret is neither reused nor a copy', async () => {
  for (const name of ['a', 'b']) await cli(`create empty/${name} --secret KEY= --allow-empty`);
  expect(await cli('compare empty/ --check')).toMatchObject(ends(0, '0 reused secrets'));
  expect((await cli('uses empty/a KEY --copies')).stdout).not.toContain('empty/b');
  for (const name of ['a', 'b']) await cli(`set empty/${name} KEY=hush`);
  expect(await cli('compare empty/ --check')).toMatchObject(ends(1, '1 reused secret'));
  expect((await cli('uses empty/a KEY --copies')).stdout).toContain('empty/b');
});

test.each([
  ['--nested flatten', '{"Db": {"Host": "db", "Port": 1}}', { Db__Host: {}, Db__Port: { type: 'number' } }],
  ['--nested json', '{"Db": {"Port": 1}}', { Db: { type: 'json' } }],
  ['--format properties', 'db.port 1', { 'db.port': { type: 'number' } }],
  ['--select b', 'services: { a: { environment: { X: 1 } }, b: { environment: { Y: 1 } } }', { Y: {} }],
])('schema init reads a file with %s', async (flags, file, variables) => {
  const { stdout } = await cli(`schema init --from-file - --scope a/ -o json ${flags}`, file);
  expect(JSON.parse(stdout)).toMatchObject({ spec: { variables } });
});

test('schema init refuses a compressed file, and explains a scope without a slash', async () => {
  const line = 'schema init --from-file - --scope shop';
  expect(await cli(line, gzipSync('A=1'))).toMatchObject(ends(1, 'decrypt or unpack it'));
  expect(await cli(line, 'A=1')).toMatchObject(ends(0, 'For a folder, write shop/'));
});

test.each([
  ['shop', 'For a folder, write shop/ as', 1],
  ['shop/dev/', 'For one environment, write shop/dev as', 1],
  ['shpo/', 'Create one, or correct the scope', 0],
])('apply and diff report that the scope %s checks nothing', async (scope, advice, strictExitCode) => {
  await cli('set shop/dev --create PORT=abc');
  const file = manifest('Schema', 'shop', { scope, variables: { PORT: { type: 'number' } } });
  expect(await cli('apply -f -', file)).toMatchObject(ends(0, advice));
  expect(await cli('diff -f -', file)).toMatchObject(ends(0, advice));
  for (const checked of ['shop/', 'shop/dev'])
    expect(await cli(`check ${checked} --strict`)).toMatchObject(ends(strictExitCode, strictExitCode ? advice : '0 warnings'));
});

test('a scope with a declared or an existing environment causes no warning', async () => {
  const schema = manifest('Schema', 'one', { scope: 'one', variables: { A: {} } });
  await cli('create one/more');
  for (const file of [schema + manifest('Environment', 'one', { name: 'one', variables: [] }), schema])
    expect(await cli('apply -f -', file)).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('checks nothing') });
  expect(await cli('check one/ --strict')).toMatchObject(ends(0));
});

test('a URL without a scheme and a long number are stored, and check warns of them', async () => {
  await client.schemas.put({ name: 'doubt', scope: 'doubt', variables: { API: { type: 'url' }, ID: { type: 'number' } } });
  await cli('create doubt API=hush.example.com:443 ID=1234567890123456789');
  expect(await cli('check doubt')).toEqual({
    ...ends(0, '0 problems, 2 warnings'),
    stdout: expect.stringMatching(/API +doubtful .*without a scheme.*\n.*ID +doubtful .*loses digits/),
  });
});

test('env-cli-server warns of a repeated list', async () => {
  const args = ['--print-config', '--members', '1=a:1', '--members=2=b:1'];
  expect(await attemptProgram([process.execPath, bundledMember, ...args])).toMatchObject(ends(0, '--members is repeated'));
});
