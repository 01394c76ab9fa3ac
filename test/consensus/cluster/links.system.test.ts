import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { applyChange } from '../../../libs/clients/client/src/live/apply-change.ts';
import { CacheFile } from '../../../libs/clients/client/src/live/cache/cache-file.ts';
import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { attemptProgram } from '../../kit/program.ts';
import { wordsOf } from '../../kit/user.ts';

const { admin, client, folder: directory } = await useCluster({ needs: 'threads' });
writeIn(directory, 'stripe-key.txt', 'sk_live_example');
writeIn(directory, 'schema.yaml', /```yaml\n([^`]*)```/.exec(readFileSync('docs/environments/schemas.md', 'utf8'))![1]!);
const user = admin.with({
  env: { EDITOR: `"${process.execPath}" "${directory}/editor.cjs"` },
  now: () => new Date('2020-01-01'),
});

/** The files of a command are in the test's folder, and the output names them without it. */
async function cli(line: string, stdin = ''): Promise<{ readonly exitCode: number; readonly output: string }> {
  const words = wordsOf(line).map((word) => word.replace(/[\w-]+\.(?:yaml|txt)$/, (name) => join(directory, name)));
  const { exitCode, output } = await user.attempt(words, { stdin });
  return { exitCode, output: output.replaceAll(`${directory}/`, '') };
}

const ok = (line: string, stdin = ''): Promise<string> => user.output(line, { stdin });

/** `^` stands for an inherited variable, and `*` for the own mark of a secret. */
async function definitionOf(name: string): Promise<Record<string, string>> {
  const { variables } = (await client.environments.get(name, { view: 'full' })).environment;
  return Object.fromEntries(
    variables.map((each) => [
      each.name,
      each.origin ? '^' : `${(each.template ?? each).secret ? '*' : ''}${each.template?.text ?? each.value}`,
    ]),
  );
}

const linked = { A: '^', KEY: '^', OWN: 'o', PLAIN: 'p-${A}', URL: 'u-${KEY}' };
const flat = { A: '1', KEY: '*hush', OWN: 'o', PLAIN: 'p-1', URL: '*u-hush' };

/** Creates `base` and its child `app` in a folder. Returns the revision of the child. */
async function createFamily(folder: string): Promise<number> {
  await client.environments.create(`${folder}/base`, { variables: { A: '1', KEY: { value: 'hush', secret: true } } });
  await client.links.grant(`${folder}/base`, { scope: `${folder}/` });
  const variables = { OWN: 'o', PLAIN: { template: linked.PLAIN }, URL: { template: linked.URL } };
  return (await client.environments.create(`${folder}/app`, { variables, parents: [`${folder}/base`] })).revision;
}

// GOLDEN=write updates the pages.
test.each(['docs/environments/link-rules.md', 'docs/environments/schemas.md'])(
  '%s shows the real output of its commands',
  async (page) => {
    const parts = readFileSync(page, 'utf8').split(/(?<=```console\n)(.*?)(?=```)/s);
    for (let at = 1; at < parts.length; at += 2) {
      let real = '';
      for (const [line, command] of parts[at]!.matchAll(/^\$ env-cli (.+)\n/gm)) real += line + (await cli(command!)).output;
      parts[at] = real.replace(/[\d-]{10} [\d:]{8}Z/g, '2027-01-04 09:30:00Z');
    }
    if (process.env['GOLDEN'] === 'write') writeFileSync(page, parts.join(''));
    expect(parts.join('')).toBe(readFileSync(page, 'utf8'));
  },
);

test('an import of an export keeps all links, and names the variables that it overrides', async () => {
  await createFamily('import');
  const file = await ok('export import/app --reveal');
  for (const flag of ['', ' --replace']) expect(await ok(`import - import/app${flag}`, file)).toContain('Nothing was changed');
  expect(await ok('import - import/app --replace --templates', 'A=2\nURL=u-hush\nNEW=${A}')).toContain('of import/app: A.');
  expect(await definitionOf('import/app')).toEqual({ A: '2', KEY: '^', NEW: '${A}', URL: linked.URL });
});

test('JSON Lines and copies lose links only with --flatten', async () => {
  await createFamily('copy');
  const lines = await ok('list copy/app --reveal -o jsonl');
  expect(await cli('import - --format jsonl', lines)).toEqual({ exitCode: 1, output: expect.stringContaining('--flatten') });
  expect((await cli('import - --format jsonl --flatten --replace', lines)).output).toContain('has parents or templates');
  await ok('import - lines/ --format jsonl --flatten --create', lines);
  expect(await definitionOf('lines/copy/app')).toEqual(flat);
  for (const [flags, definition] of [
    ['', linked],
    [' --replace --flatten', flat],
    [' --replace', linked],
  ] as const) {
    await ok(`copy copy/app copy/next${flags}`);
    expect(await definitionOf('copy/next')).toEqual(definition);
  }
});

test.each([
  ['dotenv --reveal', "OWN='o'", 'OWN=o\nA=2', { A: '2' }],
  ['yaml', 'p-', 'q-', { PLAIN: 'q-${A}' }],
  ['yaml --reveal', 'template: ', 'secret: true\n    template: ', { PLAIN: '*p-${A}' }],
])('edit --format %s changes only the edited definition', async (format, from, to, changed) => {
  const folder = format.replace(' ', '');
  await createFamily(folder);
  writeIn(
    directory,
    'editor.cjs',
    `const fs = require('fs'), file = process.argv[2];
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace(...${JSON.stringify([from, to])}));`,
  );
  await ok(`edit ${folder}/app --format ${format}`);
  expect(await definitionOf(`${folder}/app`)).toEqual({ ...linked, ...changed });
});

test('promote moves templates, and leaves inherited and local variables', async () => {
  await createFamily('promote');
  await client.schemas.put({ name: 'promote', scope: 'promote/prod', variables: { OWN: { local: true } } });
  await ok('create promote/prod --parents promote/base');
  expect(await ok('promote promote/app promote/prod')).toContain('OWN: a local variable, which stays missing');
  expect(await definitionOf('promote/prod')).toEqual({ A: '^', KEY: '^', PLAIN: linked.PLAIN });
  expect(await ok('promote promote/app promote/prod OWN URL KEY')).not.toContain('hush');
  expect(await definitionOf('promote/prod')).toEqual(linked);
  await ok('set promote/prod --generate URL');
  expect(await ok('compare promote/ --check')).toContain('0 missing');
});

test('rollback previews dependents, checks its condition, and names values that still differ', async () => {
  const revision = await createFamily('back');
  await ok('set back/base A=2');
  await ok('link detach back/app');
  expect(await ok(`rollback back/app ${revision}`)).toContain(`still differ from revision ${revision}: A, PLAIN.`);
  expect(await definitionOf('back/app')).toEqual(linked);
  expect(await ok(`rollback back/base ${revision} --dry-run`)).toContain('~ PLAIN: p-2 → p-1');
  expect((await cli(`rollback back/base ${revision} --dry-run --if-revision 1`)).exitCode).toBe(4);
});

test('--freeze overrules a dependent, which fails the check until it is detached', async () => {
  await createFamily('ice');
  expect((await cli('delete ice/base')).output).toContain('freeze ice/app, add --freeze');
  expect(await ok('delete ice/base --freeze --dry-run')).toContain('Frozen: ice/app.');
  await ok('delete ice/base --freeze');
  expect((await cli('check ice/')).exitCode).toBe(1);
  await ok('link detach ice/app');
  expect(await definitionOf('ice/app')).toEqual(flat);
  await ok('check ice/');
});

test('the proposed link grant allows the write, and takes no variable from an earlier grant', async () => {
  await ok('create db A=1 B=2 C=3 -n other');
  for (const name of ['A', 'B']) {
    const line = `set app --create --template TO_${name}=\${db:${name}} -n other`;
    await ok(/'env-cli (link grant .*?)'/.exec((await cli(line)).output)![1]!);
    await ok(line);
  }
  expect(await ok('link show db -n other')).toMatch(/grant +app +A, B\n/);
  expect(await ok('link grant db app --only A --replace -n other')).toContain(
    "1 dependent is frozen: see 'env-cli check --namespace other'",
  );
});

test('with more dependents than one revision takes, --atomic refuses and --wait resolved waits', async () => {
  await createFamily('many');
  await Promise.all(Array.from({ length: 210 }, (_, n) => client.environments.create(`many/n${n}`, { parents: ['many/base'] })));
  expect(await cli('set many/base A=2 --atomic')).toEqual({ exitCode: 1, output: expect.stringContaining('--wait resolved') });
  expect(JSON.parse(await ok('set many/base A=2 --wait resolved -o json')).dependents).toEqual({
    changed: 100,
    frozen: 0,
    pending: false,
  });
  expect(await ok('get many/n99 A')).toBe('2\n');
  await client.schemas.put({ name: 'many', scope: 'many/n99', variables: { A: { type: 'number' } } });
  expect(await ok('set many/base A=text --wait resolved')).toContain('1 dependent is frozen');
});

test('an import of many environments reports the dependents that it freezes, and a later wait reports them again', async () => {
  await createFamily('bulk');
  await client.schemas.put({ name: 'bulk', scope: 'bulk/app', variables: { A: { type: 'number' } } });
  const line = JSON.stringify({ name: 'bulk/base', variables: { A: 'text' } });
  expect(await ok('import - --format jsonl --freeze', line)).toContain('1 dependent is frozen');
  expect(await ok('set bulk/base --generate KEY --wait resolved')).toContain('1 dependent is frozen');
});

test('a state that was followed or cached equals a read, with its links and expiry', async () => {
  await createFamily('follow');
  const before = (await client.environments.get('follow/app')).environment;
  await ok('set follow/base A=2 --expires 2099-01-01');
  const { environment } = await client.environments.get('follow/app');
  const { value: change } = await client.environments.history('follow/app')[Symbol.asyncIterator]().next();
  expect(applyChange(before, change!)).toEqual(environment);
  const file = new CacheFile(directory, new Uint8Array(32), {
    namespace: 'default',
    environment: 'follow/app',
    view: 'masked',
  });
  file.save({ clusterId: 'c', epoch: 1, addresses: [], environment, confirmedMs: 1 });
  await file.flush();
  expect((await file.load(() => null))?.environment).toEqual(environment);
});

test('uses --copies finds a pasted secret', async () => {
  await ok('create paste/a --secret KEY=unique');
  await ok('create paste/b --secret OTHER=unique');
  expect(await ok('uses paste/a KEY --copies')).toMatch(/paste\/b +OTHER +copy.*finds no copy in base64/s);
});

test('an expiry survives copies, and is a warning before it is a problem', async () => {
  await ok(`create age/a --generate KEY --expires ${new Date(Date.now() + 86_400_000).toISOString()}`);
  expect([(await cli('check age/')).exitCode, (await cli('check age/ --strict')).exitCode]).toEqual([0, 1]);
  await ok('mark age/a KEY --expires 30d');
  await ok('copy age/a age/b');
  await ok('import - age/ --format jsonl --create', await ok('list age/b --reveal -o jsonl'));
  expect(await ok('get age/age/b')).toContain('2020-01-31');
  expect(await cli('check age/a')).toEqual({ exitCode: 1, output: expect.stringContaining('expired') });
  await ok('mark age/a KEY --expires never');
  await ok('check age/a --strict');
});

test('schema init prints a schema without values that its environment meets', async () => {
  await createFamily('init');
  const manifest = await ok('schema init init/app');
  expect(manifest).not.toContain('hush');
  await ok('apply -f -', manifest);
  await ok('check init/');
  expect(await ok('schema show init')).toBe(manifest);
  expect(await ok('schema delete init --dry-run')).toContain('The schema init of init/ would be deleted');
  expect((await cli('set init/base A=text')).exitCode).toBe(1);
  await ok('schema delete init --yes');
  await ok('set init/base A=text');
});

test('schema init reads an example file as Windows saves it', async () => {
  const file = '\uFEFF# was hush\r\nexport PORT = 80\r\nAPI_KEY= # ask Ann\r\nDB="pg://a:hush@db/x"\r\nVERSION=1.2';
  const [required, secret] = [true, true];
  expect(JSON.parse(await ok('schema init --from-file - --scope web/ -o json', file)).spec).toEqual({
    scope: 'web/',
    variables: {
      PORT: { required, type: 'number' },
      API_KEY: { required, secret },
      DB: { required, secret },
      VERSION: { required },
    },
  });
});

test('the module of schema types compiles to exact types, and parses a live environment', async () => {
  const variables = {
    MODE: { required: true, enum: ['a"\\', 'b'], description: 'ends */ early\n' },
    'wait.time': { required: true, type: 'duration' },
    ['__proto__']: { required: true, type: 'boolean' },
    SIZE: { type: 'number' },
  } as const;
  await client.schemas.put({ name: 'typed', scope: 'typed', variables });
  await ok('create typed MODE=b wait.time=2s __proto__=true');
  mkdirSync('.cache', { recursive: true });
  const folder = mkdtempSync(resolve('.cache/types-'));
  atEnd(() => rmSync(folder, { recursive: true }));
  const use = String.raw`
      export const typed = (all: Settings): ['a"\\' | 'b', number] => [all.MODE, all['wait.time']];
      // @ts-expect-error
      export const size = (all: Settings): number => all.SIZE;`;
  writeFileSync(join(folder, 'settings.ts'), (await ok('schema types typed')) + use);
  const flags =
    '--ignoreConfig --noEmit --strict --exactOptionalPropertyTypes --skipLibCheck --module nodenext --types node --allowImportingTsExtensions --customConditions @env-cli/source';
  const compiler = ['node_modules/typescript-native/bin/tsc', ...flags.split(' '), join(folder, 'settings.ts')];
  expect(await attemptProgram([process.execPath, ...compiler])).toMatchObject({ exitCode: 0, stdout: '' });
  const { schema } = await import(join(folder, 'settings.ts'));
  const live = await client.live('typed', { schema }).ready;
  expect(Object.keys(variables).map((name) => live.get(name))).toEqual(['b', 2000, true, undefined]);
});

test.each([
  ["link grant infra/db ''", 2],
  ["link grant infra/db a --only ''", 2],
  ['link grant infra/db a --only A=pasted', 2],
  ['link grant payments/base payments/ --only A', 1],
  ['link revoke infra/db payments/', 3],
  ['link parents payments/prod', 2],
  ['set infra/db --template pasted', 2],
  ['set infra/db --template A=${pasted', 1],
  ['set infra/db --template A=1 A=pasted', 2],
  ['set infra/db --template A=pasted --type url', 2],
  ['set infra/db A=pasted --expires 2027-02-30', 2],
  ['explain infra/db A=pasted', 2],
  ['explain infra/db NONE', 3],
  ['uses infra/db --copies', 2],
  ['uses infra/db NONE', 3],
  ['uses none', 3],
  ['check payments', 3],
  ['schema show none', 3],
  ['schema delete none --yes', 3],
  ['schema delete none --dry-run', 3],
  ['schema init', 2],
])('%s exits with %i, and quotes no value', async (line, exitCode) => {
  expect(await cli(line)).toEqual({ exitCode, output: expect.not.stringContaining('pasted') });
});

test.each([
  ['link grant infra/db a//b', "'a//b'"],
  ['link revoke infra/db a//b', "'a//b'"],
  ['link parents infra/db Base', 'the parents'],
  ['create wrong --parents Base', '--parents'],
])('the refusal of %s names the argument', async (line, argument) => {
  expect((await cli(line)).output).toContain(`env-cli: ${argument}: must be`);
});

test('each verb that reads a frozen environment names it on standard error, and succeeds', async () => {
  await createFamily('cold');
  await ok('link revoke cold/base cold/');
  const file = join(directory, 'cold.env');
  for (const line of [
    'get cold/app',
    'get cold/app A',
    'export cold/app --reveal',
    'list cold/ --reveal -o jsonl',
    'link show cold/app',
    'run cold/app -- true',
    `agent cold/app --once --file dotenv:${file}`,
  ]) {
    expect(await admin.run(line)).toMatchObject({
      stdout: expect.not.stringContaining('is frozen'),
      stderr: expect.stringContaining('cold/app is frozen'),
    });
  }
});

test('running followers learn of the start and the end of a freeze, and no command restarts', async () => {
  await createFamily('thaw');
  const keyFile = writeIn(directory, 'cache.key', 'k'.repeat(32));
  const cache = ['--cache-dir', join(directory, 'cache'), '--cache-key-file', keyFile];
  const marks = ['plain', 'cached'].map((name) => join(directory, name));
  const command = ['--', 'sh', '-c', 'touch "$0"; while test -e "$0"; do sleep 0.1; done'];
  const [logs, stop] = [['', '', '', ''], new AbortController()];
  const runs = [
    ['run', 'thaw/app', '--watch', ...command, marks[0]!],
    ['run', 'thaw/app', '--watch', ...cache, ...command, marks[1]!],
    ['agent', 'thaw/app', '--listen', '127.0.0.1:0', '--no-password'],
    ['agent', 'thaw/', '--listen', '127.0.0.1:0', '--no-password'],
  ].map((words, at) => admin.attempt(words, { interrupted: stop.signal, onMessage: (text) => (logs[at] = text) }));
  const live = await client.live('thaw/app').ready;
  try {
    await until(() => marks.every((mark) => existsSync(mark)) && logs.slice(2).every((log) => log.includes('serving')));
    await ok('link revoke thaw/base thaw/');
    await until(() => live.status.frozen && logs.every((log) => log.includes('is frozen')));
    await ok('link grant thaw/base thaw/');
    await until(() => !live.status.frozen && logs.every((log) => /(no longer frozen\.|from the cluster)\n$/.test(log)));
  } finally {
    for (const mark of marks) rmSync(mark, { force: true });
    stop.abort();
    await live.close();
    const success = { exitCode: 0, stderr: expect.not.stringContaining('restarting') };
    expect(await Promise.all(runs)).toEqual(runs.map(() => ({ ...success, stdout: '' })));
  }
});

test('the rollback of a deletion lists the lost link grants', async () => {
  const revision = await createFamily('undo');
  await ok('delete undo/base --freeze');
  expect(await ok(`rollback undo/base ${revision}`)).toMatch(/'env-cli link grant undo\/base undo\/'.*has the definition/s);
  await ok('link grant undo/base undo/');
  expect(await ok('check undo/')).toContain('0 problems');
});

test('the link grant of a template names all parts that lack one', async () => {
  await ok('create parts/db HOST=db USER=shop --generate PASSWORD --template URL=${USER}:${PASSWORD|url}@${HOST}');
  const next = 'link grant parts/db parts/dev --only USER,PASSWORD,HOST';
  expect(await ok('link grant parts/db parts/dev --only URL')).toMatch(new RegExp(`URL is a template.*'env-cli ${next}'`));
  expect(await ok(`${next},URL`)).not.toContain('Warning');
  await ok('create parts/dev --template DB_URL=${parts/db:URL}');
});

test('two parents with one base give a warning that names the lost overrides', async () => {
  for (const [name, rest] of [
    ['base', 'DEBUG=true DB_HOST=localhost REGION=none'],
    ['prod', 'DEBUG=false DB_HOST=db.prod --parents two/base'],
    ['eu', 'REGION=eu --parents two/base'],
  ]) {
    await ok(`create two/${name} ${rest}`);
    await ok(`link grant two/${name} two/`);
  }
  expect(await ok('create two/app --parents two/prod,two/eu')).toContain(
    'DB_HOST, DEBUG from two/base, and not the overrides of two/prod',
  );
  const manifest = {
    apiVersion: 'env-cli.io/v1',
    kind: 'Environment',
    metadata: { name: 'applied', namespace: 'two' },
    spec: { parents: ['two/prod', 'two/eu'] },
  };
  expect(await ok('apply -f -', JSON.stringify(manifest))).toContain('not the overrides of two/prod');
  expect(await ok('get two/app DEBUG')).toBe('true\n');
  expect(await ok('link parents two/app two/eu two/prod')).toContain('gets REGION from two/base');
  await ok('link parents two/eu --none');
  expect(await ok('link parents two/app two/prod two/eu')).not.toContain('Warning');
});
