import { execFileSync, spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { beforeAll, expect, test } from '@jest/globals';

import { environmentYaml, objectYaml } from '../../operator/gitops/manifests.ts';
import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import type { Result } from '../../kit/program.ts';
import { cliCommand, type UserOptions } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';

const secret = 'hunter2-of-the-shop';
const { admin, client, folder } = await useCluster({ needs: 'keys' });

const cli = (line: string, stdin: string | Uint8Array = '', options: UserOptions = {}): Promise<Result> =>
  admin.attempt(line, { stdin, hides: secret, ...options });

const ends = (exitCode: number, message: string) => ({ exitCode, stderr: expect.stringContaining(message) });
const variablesOf = async (name: string) => (await client.environments.get(name, { view: 'full' })).environment.variables;
const valuesOf = async (name: string) => Object.fromEntries((await variablesOf(name)).map((each) => [each.name, each.value]));

test.each([
  [`create hint/a TOKEN=${secret}`, '', 'hint/a TOKEN --no-secret'],
  [`set hint/b TOKEN=${secret} --create -n team`, '', 'hint/b TOKEN --no-secret --namespace team'],
  ['import - hint/c --create --secret-names KEY', `KEY=${secret}\nTOKEN=${secret}`, 'hint/c TOKEN --no-secret'],
  ['import - --format jsonl --create', `{"name":"hint/d","variables":{"TOKEN":"${secret}"}}`, 'hint/d TOKEN --no-secret'],
  ['import FOLDER hint --create', '', 'hint/e TOKEN --no-secret'],
])('env-cli %s names the value that was marked as a secret', async (line, stdin, mark) => {
  const path = dirname(writeIn(folder, 'hint/e.env', `TOKEN=${secret}`));
  expect(await cli(line.replace('FOLDER', path), stdin)).toMatchObject(ends(0, `run 'env-cli mark ${mark}'.`));
});

test.each(['--no-secret', '--secret'])('set %s prints no hint about secrets', async (flag) => {
  expect((await cli(`set quiet TOKEN=${secret} --create ${flag}`)).stderr).toMatch(/^quiet is at revision \d+\.\n$/);
});

test('mark and edit change a comment and a type without the value', async () => {
  await cli('create marks --secret PIN=1234');
  await cli('mark marks PIN --type number --comment old');
  const env = { EDITOR: 'sed -i s/old/new/' };
  expect(await cli('edit marks --format yaml', '', { env })).toMatchObject({ exitCode: 0 });
  expect(await variablesOf('marks')).toMatchObject([{ value: '1234', secret: true, type: 'number', comment: 'new' }]);
  expect(await cli('mark marks PIN --secret --no-secret')).toMatchObject(ends(2, 'Remove one of them'));
  expect(await cli('mark marks PIN')).toMatchObject(ends(2, 'mark needs --secret'));
  expect(await cli(`mark marks PIN=${secret} --secret`)).toMatchObject(ends(2, 'only names'));
  expect(await cli('mark marks PIN NONE --no-secret')).toMatchObject(ends(1, 'NONE'));
  expect(await variablesOf('marks')).toMatchObject([{ secret: true }]);
});

test('set --secret NAME without a terminal names both other ways, and not its argument', async () => {
  const { exitCode, stderr } = await cli(`set marks --secret ${secret}`);
  expect(exitCode).toBe(2);
  expect(stderr).toMatch(/NAME=-.*'env-cli mark ENVIRONMENT NAME --secret'/);
});

const hasScript = process.platform === 'linux' && spawnSync('script', ['--version']).status === 0;

/** Runs a command on a terminal, and types `answer` at `prompt`. */
function onTerminal(line: string, prompt: string, answer: string): Promise<Result> {
  const terminal = admin.start(['script', '-qec', `${cliCommand.join(' ')} ${line}`, '/dev/null'], { stdin: null });
  terminal.process.stdout.on('data', () => terminal.stdout.endsWith(prompt) && terminal.process.stdin.write(answer));
  return terminal.result();
}

describeWhere('a terminal', hasScript ? null : 'script of util-linux is not installed', () => {
  test('set --secret NAME asks for the value, and does not show it', async () => {
    const { exitCode, stdout: screen } = await onTerminal(
      'set asked --create --secret KEY',
      'Value of KEY (not shown): ',
      `${secret}\r`,
    );
    expect(exitCode).toBe(0);
    // This terminal reports 0 columns.
    expect(screen).toContain('asked is at revision');
    expect(screen).not.toContain(secret);
    expect(await variablesOf('asked')).toMatchObject([{ name: 'KEY', value: secret, secret: true }]);
  });

  test.each([
    ['y\r', '', 0],
    ['\r', '', 1],
    ['\u0004', '', 1],
    ['\u0003', '', 130],
    [null, '--yes', 0],
    [null, '</dev/null', 0],
  ])('delete with the answer %j and the words "%s" has the exit code %i', async (answer, words, exitCode) => {
    await client.environments.set('doomed', { A: '1' }, { createIfAbsent: true });
    const result = await onTerminal(`delete doomed ${words}`, '[y/N] ', answer ?? '\r');
    expect(result.exitCode).toBe(exitCode);
    expect(result.stdout.includes('[y/N]')).toBe(answer !== null);
    expect((await cli('list doomed --names')).stdout).toBe(exitCode === 0 ? '' : 'doomed\n');
  });
});

test('a dry run of a verb that changes environments writes no revision', async () => {
  await cli('create dry/base A=1');
  const { modifyRevision } = (await client.environments.get('dry/base')).environment;
  for (const line of [
    'set dry/base B=2',
    'link grant dry/base dry/',
    'link grant dry/base x/',
    'create dry/child --parents dry/base',
  ])
    await cli(line);
  const { revision } = await client.cluster.status();
  for (const line of [
    'create dry/new',
    'set dry/base A=2',
    'unset dry/base A',
    'mark dry/base A --secret',
    'copy dry/base dry/new',
    `rollback dry/base ${modifyRevision}`,
    'delete dry/child --yes',
    'import - dry/base --format dotenv',
    'link grant dry/base y/',
    'link revoke dry/base x/',
    'link parents dry/child --none',
    'link detach dry/child',
    `cluster compact ${revision} --yes`,
  ]) {
    expect([line, await cli(`${line} --dry-run`, 'C=3')]).toMatchObject([line, { exitCode: 0 }]);
  }
  expect(await client.cluster.status()).toMatchObject({ revision, compactedRevision: 0 });
});

test('an empty argument changes nothing in a verb that deletes', async () => {
  await cli('apply -f - --set kept', environmentYaml('kept', { A: '1' }));
  const { modifyRevision } = (await client.environments.get('kept')).environment;
  const path = dirname(writeIn(folder, 'empty/kept.env', 'B=2'));
  const other = environmentYaml('other', { A: '1' });
  for (const [line, stdin] of [
    ["delete ''", ''],
    ["delete kept --if-revision ''", ''],
    ["unset kept ''", ''],
    ["unset '' A", ''],
    ["copy '' kept --replace", ''],
    ["rollback kept ''", ''],
    ["import '' kept --replace --allow-empty", ''],
    ['import - kept --replace', ''],
    [`import ${path} '' --replace`, ''],
    ["import - '' --format jsonl --replace", '{"name":"kept","variables":{"B":"2"}}'],
    ["apply -f - --prune --set ''", other],
    ["apply -f - --prune --set kept --delete-brake ''", other],
    ["apply -f '' --prune --set kept", ''],
    ['apply -f - --prune --set kept', '{}'],
    ['apply -f - --prune --set kept', 'apiVersion: env-cli.io/v1\nkind: Environment\nspec:\n  name: kept\n  variables:\n'],
    ['apply -f -', objectYaml('Mirror', 'all', { prefix: '', target: { provider: 'file', directory: folder } })],
    ['apply -f -', objectYaml('Mirror', 'all', { selector: ' ', target: { provider: 'file', directory: folder } })],
  ] as const) {
    expect(`${line}: exit code ${(await cli(line, stdin)).exitCode}`).toMatch(/exit code [12]$/);
  }
  expect((await client.environments.get('kept')).environment.modifyRevision).toBe(modifyRevision);
  await cli(`import ${path} / --replace`);
  expect(await valuesOf('kept')).toEqual({ B: '2' });
});

test('apply skips the {} that sops prints for a document with only comments', async () => {
  expect(await cli('apply -f -', `# The shop\n{}\n${environmentYaml('web', { PORT: '8080' })}`)).toMatchObject({ exitCode: 0 });
  expect(await valuesOf('web')).toEqual({ PORT: '8080' });
});

test('a folder contributes its .properties files only with --format properties', async () => {
  writeIn(folder, 'java/a.env', 'A=1');
  const path = dirname(writeIn(folder, 'java/b.properties', 'db.url=pg\\://db'));
  expect(await cli(`import ${path} java --create`)).toMatchObject(ends(0, 'b.properties.'));
  await cli(`import ${path} java --create --format properties`);
  expect(await valuesOf('java/b')).toEqual({ 'db.url': 'pg://db' });
});

test('import names the line of an ambiguous value, and reads a foreign format as dotenv only with --format', async () => {
  const line = `import ${writeIn(folder, 'a.ini', 'A=1\nOPTS="-a \\\n-b"')} warned --create`;
  expect(await cli(`${line} --keep-text`)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/does not read INI.*--format dotenv/),
  });
  expect((await cli(`${line} --format dotenv`)).stderr).toMatch(/a\.ini, line 2 \(OPTS\): a line ends with a backslash/);
  expect(await cli(`${line} --format dotenv --keep-text`)).toMatchObject({ exitCode: 0 });
});

test.each([
  [gzipSync('{}'), 'decrypt or unpack it'],
  [
    JSON.stringify({ name: 'a', variables: Object.fromEntries(Array.from({ length: 4097 }, (_, at) => [`K${at}`, ''])) }),
    'line 1: there are more than 4,096',
  ],
])('JSON Lines that are compressed or too large are refused before a write (%#)', async (stdin, problem) => {
  expect(await cli('import - --format jsonl --create', stdin)).toMatchObject(ends(1, problem));
});

const programs = [condaPrograms('go-sops=3.13.1'), condaPrograms('age=1.3.1')];

describeWhere('files of SOPS', programs.find((each) => 'missing' in each)?.missing ?? null, () => {
  const keyFile = join(folder, 'age.key');
  const env = {
    PATH: programs.flatMap((each) => ('bin' in each ? each.bin : [])).join(':'),
    HOME: folder,
    SOPS_AGE_KEY_FILE: keyFile,
  };
  const execute = (line: string): Buffer => execFileSync(line.split(' ')[0]!, line.split(' ').slice(1), { env, stdio: 'pipe' });
  beforeAll(() => void execute(`age-keygen -o ${keyFile}`));

  test.each([
    ['env', `KEY=${secret}\n`],
    ['json', `{"KEY": "${secret}"}`],
    ['yaml', `KEY: ${secret}\n`],
  ])('import refuses an encrypted .%s file, and the command that it proposes works', async (ending, text) => {
    const recipient = execute(`age-keygen -y ${keyFile}`).toString().trim();
    const path = writeIn(
      folder,
      `sops.${ending}`,
      execute(`sops -e --age ${recipient} ${writeIn(folder, `plain.${ending}`, text)}`),
    );
    const { exitCode, stderr } = await cli(`import ${path} sops --create`);
    expect(exitCode).toBe(1);
    const [, decrypt, command] = /encrypted by SOPS\. Run '(.*) FILE \| env-cli (.*)'/.exec(stderr)!;
    await cli(`${command!.replace('ENVIRONMENT', `sops/${ending}`)} --create`, execute(`${decrypt} ${path}`));
    expect(await valuesOf(`sops/${ending}`)).toEqual({ KEY: secret });
  });
});

test('the options that the root of a monorepo proposes import only its environments', async () => {
  for (const [path, content] of Object.entries({
    '.github/dependabot.yml': 'version: 2',
    'apps/web/package.json': '{ "scripts": { "start": "node ." } }',
    'apps/web/locales/en.json': '{ "cart": { "title": "Cart" } }',
    'apps/web/.next/.env.production': 'PORT=1',
    'apps/web/.env.production': 'PORT=8080',
    'apps/web/.env.example': 'PORT=',
    'apps/web/.env.keys': `DOTENV_PRIVATE_KEY=${secret}`,
  }))
    writeIn(folder, `mono/${path}`, content);
  const root = join(folder, 'mono');
  for (const command of [`import ${root} mono/`, `import ${root}/apps mono/apps/ --exclude .next`]) {
    const { exitCode, stderr } = await cli(`${command} --create`);
    const options = /add (--format dotenv.*?)\.(?: |$)/m.exec(stderr)![1];
    expect(exitCode).toBe(1);
    expect(await cli(`${command} --create ${options}`)).toMatchObject(ends(0, 'web/.env.example'));
    expect((await cli('list mono/ -o json')).stdout.match(/"mono[^"]*"/g)).toEqual(['"mono/apps/web/production"']);
  }
  expect(await cli(`import ${root}/apps all/ --create --format dotenv --exclude web/.n*`)).toMatchObject(
    ends(0, 'To leave them out, add --exclude .env.example --exclude .env.keys.'),
  );
  expect(await variablesOf('all/web/keys')).toMatchObject([{ secret: true }]);
});

test('--comments keeps the comments of a file, also for a value that contains a secret', async () => {
  const text = `# The login\nKEY=${secret}\n# The address\nURL=pg://\${KEY}@db\nPORT=1`;
  await cli('import - commented --create --keep-text', text);
  expect(await variablesOf('commented')).toMatchObject([{ comment: '' }, { comment: '' }, { comment: '' }]);
  await cli('import - commented --comments --resolve-references --secret-names KEY', text);
  expect(await variablesOf('commented')).toMatchObject([
    { comment: 'The login' },
    { comment: '' },
    { comment: 'The address', secret: true },
  ]);
});
