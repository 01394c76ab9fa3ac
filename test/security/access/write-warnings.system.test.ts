import { join } from 'node:path';

import { encodeState, stateLabel } from '@env-cli/rotation';
import { expect, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import type { UserOptions } from '../../kit/user.ts';
import { secret, usePaymentsTeam } from './payments-team.ts';

const { root, lea, leo, folder, valueOf } = await usePaymentsTeam();

const application = `NODE_ENV=production\nWORKERS=2\nSIGNUP=true\nPAYMENT_SECRET_KEY=${secret}\nDATABASE_URL=postgres://shop:${secret}@db.example/shop\n`;
const answering = (stdin: string): UserOptions => ({ stdinIsTerminal: true, stderrIsTerminal: true, stdin });
const revisionIn = (text: string): string => /at revision (\d+)/.exec(text)![1]!;

async function secretsOf(name: string): Promise<string[]> {
  const { environment } = JSON.parse(await lea.output(`get ${name} -o json`)) as {
    environment: { variables: { name: string; secret: boolean }[] };
  };
  return environment.variables.filter((each) => each.secret).map((each) => each.name);
}

test('an ordinary day prints no warning, and asks nothing', async () => {
  let messages = '';
  const step = async (line: string): Promise<string> => {
    const { stderr } = await lea.attempt(line, answering('n\n'));
    messages += stderr;
    return stderr;
  };
  await step(`import ${writeIn(folder, '.env', application)} payments/day/dev --create`);
  await step('set payments/day/dev WORKERS=4 PARTNER=acme');
  await step(`set payments/day/dev PAYMENT_SECRET_KEY=${secret}2`);
  const marked = revisionIn(await step('mark payments/day/dev PARTNER --secret'));
  await step('promote payments/day/dev payments/day/prod WORKERS DATABASE_URL --create');
  await step('run payments/day/dev -- true');
  await step('unset payments/day/dev SIGNUP');
  await step(`rollback payments/day/dev ${marked}`);
  expect(messages.replaceAll(folder, '').replaceAll('payments/day/', '').replaceAll(/ \d+/g, ' N').trim().split('\n')).toEqual([
    "Marked as secrets in dev: DATABASE_URL, PAYMENT_SECRET_KEY. If one is no secret, run 'env-cli mark dev NAME --no-secret'.",
    'dev has the values of /.env (5 variables), at revision N.',
    ...Array.from({ length: 3 }, () => 'dev is at revision N.'),
    expect.stringMatching(/^Anyone who has read .* run 'env-cli uses dev PARTNER --copies'\.$/),
    'prod is at revision N.',
    'dev is at revision N.',
    'dev has the state of revision N again. Its new revision is N.',
  ]);
});

test('a write that shows a secret warns first, and asks only on a terminal', async () => {
  await lea.run('create payments/shown KEY=1');
  const line = 'set payments/shown KEY=1 --no-secret';
  for (const [flags, options, exitCode, asks] of [
    ['', answering('n\n'), 1, true],
    ['', answering('y\n'), 0, true],
    [' --yes', answering('n\n'), 0, false],
    [' -o json', {}, 0, false],
  ] as const) {
    await lea.run('mark payments/shown KEY --secret');
    const result = await lea.attempt(line + flags, options);
    expect(result).toMatchObject({ exitCode, stderr: expect.stringMatching(/^KEY loses the secret mark/) });
    expect([result.stderr.includes('[y/N]'), await secretsOf('payments/shown')]).toEqual([asks, exitCode === 0 ? [] : ['KEY']]);
  }
});

test('a rollback without the right reveal works, and records no denial', async () => {
  const revision = revisionIn(await root.output('create blind/app A=1 --generate KEY'));
  await root.runAll('set blind/app A=2', 'access grant leo editor blind/');
  expect(await leo.output(`rollback blind/app ${revision}`)).toMatch(/^blind\/app has the state .*\n$/);
  expect(await root.output('access denials')).not.toContain('leo');
  await leo.attempt('get blind/app --reveal');
  expect(await root.output('access denials')).toContain('leo');
});

test.each(['promote payments/from payments/to KEY', 'copy payments/from payments/to --replace'])(
  '%s empties a secret only with --allow-empty',
  async (line) => {
    await lea.run('set payments/from KEY= --create');
    await lea.run('set payments/to KEY=kept --secret --create');
    await expect(lea.output(line)).rejects.toThrow(/KEY would become empty.*--allow-empty/);
    expect(await valueOf('payments/to', 'KEY')).toBe('kept');
    await lea.run(`${line} --allow-empty`);
    expect(await valueOf('payments/to', 'KEY')).toBe('');
  },
);

test.each([
  ['option', ' --detect-secrets', {}, ['DATABASE_URL', 'PAYMENT_SECRET_KEY']],
  ['terminal', '', answering('n\n'), ['DATABASE_URL', 'PAYMENT_SECRET_KEY']],
  ['script', '', {}, ['DATABASE_URL', 'PAYMENT_SECRET_KEY']],
])('an import marks the secrets that are new or replace an ordinary value: %s', async (name, flags, options, secrets) => {
  await lea.run(`create payments/${name} DATABASE_URL=local SHARED_PASSWORD=plain-on-purpose REGION=eu --no-secret`);
  const changed = `${application}SHARED_PASSWORD=still-plain\nREGION=west, east and others\n`;
  expect(await lea.output(`import ${writeIn(folder, '.env', changed)} payments/${name}${flags}`, options)).not.toContain(secret);
  expect(await secretsOf(`payments/${name}`)).toEqual(secrets);
});

test('an import and the warning of the member judge a field value by the name beside it', async () => {
  const path = writeIn(
    folder,
    'values.yaml',
    'extraEnv:\n- {name: DB_PASSWORD, value: otter-river}\n- {name: LOG_LEVEL, value: info}\n',
  );
  await lea.run(`import ${path} payments/chart --create --nested flatten`);
  expect(await secretsOf('payments/chart')).toEqual(['extraEnv__0__value']);
  await lea.run(`import ${path} payments/plain-chart --create --nested flatten --plain-names extraEnv__0__value`);
  expect(await lea.output('set payments/plain-chart extraEnv__0__value=otter-moss')).toMatch(
    /^extraEnv__0__value looks like a secret/,
  );
});

test('a secret that replaces null gets its mark from the next import', async () => {
  const line = 'import - payments/laravel --create --detect-secrets';
  await lea.run(line, { stdin: 'REDIS_PASSWORD=null\nADMIN_PIN=null\n' });
  expect(await secretsOf('payments/laravel')).toEqual([]);
  await lea.run(line, { stdin: 'REDIS_PASSWORD=otter\nADMIN_PIN=4821\n' });
  expect(await secretsOf('payments/laravel')).toEqual(['ADMIN_PIN', 'REDIS_PASSWORD']);
});

test('an import detects the secrets that override inherited values or templates, and keeps equal values linked', async () => {
  await lea.run('create payments/layers/base DB_PASSWORD=dev SHARED_PASSWORD=plain-on-purpose DB_HOST=localhost --no-secret');
  await lea.run(`set payments/layers/base API_TOKEN=${secret} --secret`);
  await root.run('link grant payments/layers/base payments/layers/');
  await lea.run('create payments/layers/prod --parents payments/layers/base');
  await lea.run('set payments/layers/prod --template DATABASE_URL=postgres://${DB_HOST}/shop');
  const own = `DB_PASSWORD=${secret}1\nAPI_TOKEN=${secret}2\nDATABASE_URL=postgres://shop:${secret}3@db.example/shop\n`;
  const path = writeIn(folder, '.env', `${own}SHARED_PASSWORD=plain-on-purpose\nDB_HOST=db.example\n`);
  expect(await lea.output(`import ${path} payments/layers/prod`)).not.toContain(secret);
  expect(await secretsOf('payments/layers/prod')).toEqual(['API_TOKEN', 'DATABASE_URL', 'DB_PASSWORD']);
  await lea.run('set payments/layers/base SHARED_PASSWORD=changed');
  expect(await valueOf('payments/layers/prod', 'SHARED_PASSWORD')).toBe('changed');
});

test('an import that detects secrets keeps the link of an inherited template with the same text', async () => {
  await lea.run('create payments/texts/base PORT=80');
  await lea.run('set payments/texts/base --template SESSION_SECRET=dev-${PORT}');
  await root.run('link grant payments/texts/base payments/texts/');
  await lea.run('create payments/texts/prod --parents payments/texts/base');
  await lea.run(
    `import ${writeIn(folder, '.env', 'SESSION_SECRET=dev-${PORT}\n')} payments/texts/prod --templates --detect-secrets`,
  );
  expect(await secretsOf('payments/texts/prod')).toEqual([]);
  await lea.run('set payments/texts/base --template SESSION_SECRET=changed-${PORT}');
  expect(await valueOf('payments/texts/prod', 'SESSION_SECRET')).toBe('changed-80');
});

test('an import says that the file of a mode does not inherit from .env, until the proposed commands link them', async () => {
  writeIn(folder, 'web/.env', 'SITE_NAME=shop\nPOOL_SIZE=5\n');
  writeIn(folder, 'web/.env.production', 'POOL_SIZE=20\n');
  const line = `import ${join(folder, 'web')} shop/ --create`;
  const text = await root.output(line);
  expect(text).toMatch(/^shop\/production does not inherit from shop, .* SITE_NAME\. .*run shop,shop\/production/);
  for (const [command] of text.matchAll(/env-cli link [^']*/g)) await root.run(command);
  expect(await root.output(line)).toMatch(/^Imported 2/);
});

test('set warns of a name that differs from another one only in case', async () => {
  await lea.run('import - payments/chamber --create --secret', { stdin: '{"db_password":"old"}' });
  expect(await lea.output('set payments/chamber --secret DB_PASSWORD=new')).toMatch(
    /^payments\/chamber already has db_password, which keeps/,
  );
});

test('the import of a large folder keeps a rotated secret', async () => {
  for (let at = 0; at < 21; at++) writeIn(folder, `many/e${at}.env`, 'KEY=old\n');
  await lea.run("create payments/many/e0 KEY=rotated --secret --reason 'rotation 1: idle'");
  expect(await lea.output(`import ${join(folder, 'many')} payments/many/ --create`)).toContain('--include-rotated');
  expect(await valueOf('payments/many/e0', 'KEY')).toBe('rotated');
});

const load = (flags: string, variables: object, STATE: string): Promise<string> => {
  const lines = [
    { name: 'db', variables },
    { name: 'db-state', variables: { STATE }, labels: { [stateLabel]: 'true' } },
  ];
  return lea.output(`import - payments/ --format jsonl ${flags}`, {
    stdin: lines.map((each) => JSON.stringify(each)).join('\n'),
  });
};
const values = (): Promise<unknown[]> => Promise.all(['USER', 'KEY', 'POOL'].map((name) => valueOf('payments/db', name)));

test('an import of JSON Lines keeps a rotated secret and the state of its rotation, also with --replace', async () => {
  const progress = {
    phase: 'idle',
    generation: 2,
    user: 'a',
    mode: 'scheduled',
    isRepair: false,
    digest: '',
    stop: null,
  } as const;
  const times = { sinceMs: 0, everyMs: 1, drainMs: 1 };
  const state = encodeState({ environment: 'payments/db', variables: ['USER', 'KEY'], received: [], ...progress, ...times });
  expect(await load('--create', { USER: 'a', KEY: 'rotated' }, state)).not.toContain('--include-rotated');
  expect(await load('--replace', { KEY: 'old', POOL: '1' }, 'old')).toContain('--include-rotated');
  expect([...(await values()), await valueOf('payments/db-state', 'STATE')]).toEqual(['a', 'rotated', '1', state]);
  await load('--include-rotated', { KEY: 'old' }, state);
  expect(await values()).toEqual(['a', 'old', '1']);
});

test('the dry run of a rollback has its warnings without the right reveal', async () => {
  const revision = revisionIn(await root.output('create dry/app A=1'));
  await root.runAll('set dry/app A=2 --for 1h', 'access grant leo editor dry/');
  expect(await leo.output(`rollback dry/app ${revision} --dry-run`)).toContain('would no longer return');
});

test('import does not print a line of a dotenv file that stands in the place of its path', async () => {
  const { exitCode, stderr } = await lea.attempt(`import API_KEY=${secret} payments/line`);
  expect([exitCode, stderr.includes(secret)]).toEqual([1, false]);
});
