import type { Updates } from '@env-cli/client';
import { variablePattern } from '@env-cli/formats';
import { expect, test } from '@jest/globals';

import { readSettingsCorpus } from '../../clients/import/settings-corpus.ts';
import { useCluster } from '../../kit/cluster.ts';
import { PlantedSecrets } from './planted.ts';

const { admin, as, client, folder, processes } = await useCluster({
  access: true,
  users: { vic: ['viewer /'], lea: ['developer /'] },
});
const { environments } = client;
const viewer = await as('vic').client();

const url = 'postgres://shop:otter@db.example/shop';
const stripeKey = `sk_live_${'a1B2'.repeat(6)}`;
const tokenFor = (role: string): string =>
  [{ alg: 'HS256' }, { iss: 'supabase', role }, 'x']
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');

/** The names of the variables whose values a viewer does not get. */
async function hiddenIn(name: string): Promise<string[]> {
  const { environment } = await viewer.environments.get(name, { consistency: 'strong' });
  return environment.variables.flatMap((each) => (each.value === null ? each.name : []));
}

async function markedBy(name: string, variables: Updates): Promise<string[]> {
  const { marked = [] } = await environments.set(name, variables, { createIfAbsent: true });
  return marked.map((each) => each.name);
}

/** The words after `env-cli` in the first command of a message that starts with this verb. */
const proposed = (verb: string, text: string): string => new RegExp(`env-cli (${verb} [^']*)`).exec(text)![1]!;

test('after a plain write, a viewer reads at most 1 in 100 secrets of the corpus, and at least 95 in 100 settings', async () => {
  // An import would have to rename the others.
  const corpus = readSettingsCorpus().filter(({ name }) => variablePattern.test(name));
  const wrong = { secrets: 0, settings: 0 };
  for (const [at, file] of [...Map.groupBy(corpus, (setting) => setting.file).values()].entries()) {
    await markedBy(`corpus/${at}`, Object.fromEntries(file.map(({ name, value }) => [name, value])));
    const hidden = await hiddenIn(`corpus/${at}`);
    for (const { name, isSecret } of file) if (hidden.includes(name) !== isSecret) wrong[isSecret ? 'secrets' : 'settings']++;
  }
  const secrets = corpus.filter(({ isSecret }) => isSecret).length;
  expect(wrong.secrets / secrets).toBeLessThanOrEqual(0.01);
  expect(wrong.settings / (corpus.length - secrets)).toBeLessThanOrEqual(0.05);
});

test.each([
  ['import - cli/import --create', 'cli/import'],
  [`set cli/set PORT=80 DB_PASSWORD=otter --create`, 'cli/set'],
  [`create cli/create PORT=80 DB_PASSWORD=otter`, 'cli/create'],
  ['import - --format jsonl --create', 'cli/lines'],
])('%s marks a secret without a flag, and proposes the correction', async (line, name) => {
  const lines = JSON.stringify({ name, variables: { PORT: '80', DB_PASSWORD: 'otter' } });
  const text = await admin.output(line, { stdin: line.includes('jsonl') ? lines : 'PORT=80\nDB_PASSWORD=otter\n' });
  expect(text).toContain(`Marked as a secret in ${name}: DB_PASSWORD.`);
  expect(await hiddenIn(name)).toEqual(['DB_PASSWORD']);
  await admin.run(proposed('mark', text));
  expect(await hiddenIn(name)).toEqual([]);
});

test.each([
  // reason, earlier value, next value, marked
  ['a credential', 'DATABASE', 'local', url, true],
  ['another credential', 'DATABASE', url, `${url}2`, true],
  ['its present credential', 'DATABASE', url, url, false],
  ['the first password', 'DB_PASSWORD', 'null', 'otter', true],
  ['another password', 'DB_PASSWORD', 'dev', 'otter', false],
  ['a random value', 'BUILD', '1', '3ax6xnjp29jd6fds', false],
])('a plain variable that gets %s becomes a secret only if that shows', async (reason, name, earlier, next, isMarked) => {
  const environment = `existing/${reason.replaceAll(' ', '-')}`;
  expect(await markedBy(environment, { [name]: { value: earlier, noGuess: true } })).toEqual([]);
  expect(await markedBy(environment, { [name]: next })).toEqual(isMarked ? [name] : []);
  expect(await hiddenIn(environment)).toEqual(isMarked ? [name] : []);
});

test('a removed secret gets its mark again, unless a user has removed the mark before', async () => {
  const secret = { value: 'acme', secret: true };
  await markedBy('removed', { PARTNER: secret, REGION: secret, BRAND: secret, TEAM: secret });
  await admin.run('mark removed REGION --no-secret');
  await environments.unset('removed', ['PARTNER', 'REGION']);
  expect(await markedBy('removed', { PARTNER: 'other', REGION: 'eu' })).toEqual(['PARTNER']);
  await environments.write({
    operations: [
      { kind: 'unset', environment: 'removed', names: ['BRAND'] },
      { kind: 'set', environment: 'removed', variables: { BRAND: 'other' } },
    ],
  });
  expect(await hiddenIn('removed')).toEqual(['BRAND', 'PARTNER', 'TEAM']);
  await environments.delete('removed');
  expect(await markedBy('removed', { TEAM: 'other', REGION: 'eu' })).toEqual(['TEAM']);
});

test('an override is a new variable, and a template is never guessed', async () => {
  await markedBy('links/base', { SESSION_SECRET: { value: 'dev', noGuess: true }, PORT: '80' });
  await admin.runAll('link grant links/base links/', 'create links/prod --parents links/base');
  expect(await markedBy('links/prod', { SESSION_SECRET: 'otter', API_TOKEN: { template: 'a-${PORT}' } })).toEqual([
    'SESSION_SECRET',
  ]);
  expect(await hiddenIn('links/prod')).toEqual(['SESSION_SECRET']);
});

test('a value that contains a guessed secret through a reference is a secret too', async () => {
  await admin.run('import - resolved --create --resolve-references', { stdin: 'DB_PASSWORD=otter\nLABEL=for-${DB_PASSWORD}\n' });
  expect(await hiddenIn('resolved')).toEqual(['DB_PASSWORD', 'LABEL']);
});

test('a whole rollback keeps the present marks', async () => {
  const { revision } = await environments.create('back/sealed', { variables: { PARTNER: 'acme', PORT: '80' } });
  await markedBy('back/sealed', { PARTNER: { value: 'other', secret: true }, PORT: '81' });
  await admin.run(`rollback back/sealed ${revision}`);
  expect(await hiddenIn('back/sealed')).toEqual(['PARTNER']);
  expect((await admin.run('get back/sealed PARTNER --reveal')).stdout).toBe('acme\n');
});

test.each([
  ['unencrypted', 'PARTNER=acme --no-secret', []],
  ['removed', 'PARTNER=acme', ['unset back/removed PARTNER']],
])('a whole rollback to a value that was %s is refused, and the proposed one keeps the mark', async (kind, first, later) => {
  const name = `back/${kind}`;
  const { revision } = JSON.parse((await admin.run(`create ${name} ${first} -o json`)).stdout) as { revision: number };
  await admin.runAll(`mark ${name} PARTNER --secret`, `set ${name} PARTNER=other`, ...later);
  const { exitCode, stderr } = await admin.attempt(`rollback ${name} ${revision}`);
  expect(exitCode).toBe(1);
  await admin.run(proposed('rollback', stderr));
  expect(await hiddenIn(name)).toEqual(['PARTNER']);
  expect((await admin.run(`get ${name} PARTNER --reveal`)).stdout).toBe('acme\n');
});

test('copy --replace and an undo keep the present marks', async () => {
  await admin.runAll('create kept/dev PARTNER=acme', 'create kept/prod PARTNER=other BRAND=old TEAM=blue');
  await as('lea').runAll('set kept/prod BRAND=new TEAM=red --secret', 'mark kept/prod PARTNER --secret', 'unset kept/prod TEAM');
  await admin.run('undo kept/ --by lea --since 1h --yes');
  expect(await hiddenIn('kept/prod')).toEqual(['BRAND', 'PARTNER', 'TEAM']);
  expect((await admin.run('get kept/prod BRAND --reveal')).stdout).toBe('old\n');
  await admin.run('copy kept/dev kept/prod --replace');
  expect(await hiddenIn('kept/prod')).toEqual(['PARTNER']);
});

test('a promotion does not take a secret of its target into a name that browsers get', async () => {
  await markedBy('promoted/dev', { PARTNER: 'acme', VITE_PARTNER: { template: '${PARTNER}' } });
  await markedBy('promoted/prod', { PARTNER: { value: 'other', secret: true } });
  expect((await admin.attempt('promote promoted/dev promoted/prod VITE_PARTNER')).stderr).toContain('browsers');
});

test('mark names each earlier name of a variable', async () => {
  await admin.runAll('create chain/a A=1', 'rename chain/a A B', 'move chain/a chain/b --yes', 'rename chain/b B C');
  const places = (await admin.output('mark chain/b C --secret')).match(/(?<=env-cli redact )[^']*/g);
  expect(places).toEqual(['chain/b B', 'chain/a B', 'chain/a A']);
});

test('a corrected guess and a named plain variable stay plain, and reach no disk unencrypted', async () => {
  const planted = new PlantedSecrets('guess', 2);
  const stdin = `FIRST_TOKEN=${planted.values[0]}\nSECOND_TOKEN=${planted.values[1]}\n`;
  await admin.run('import - corrected/dev --create --plain-names FIRST_TOKEN', { stdin });
  expect(await hiddenIn('corrected/dev')).toEqual(['SECOND_TOKEN']);
  await admin.run('mark corrected/dev SECOND_TOKEN --no-secret');
  await admin.run('import - corrected/dev', { stdin });
  await admin.runAll('rename corrected/dev FIRST_TOKEN THIRD_TOKEN', 'move corrected/dev corrected/test --yes');
  const { stdout: lines } = await admin.run('list corrected/ --reveal -o jsonl');
  await admin.run('import - second/ --format jsonl --create', { stdin: lines });
  expect([await hiddenIn('corrected/test'), await hiddenIn('second/corrected/test')]).toEqual([[], []]);
  processes.signal(1, 'SIGSTOP');
  try {
    expect([...planted.inFolder(folder).keys()]).toEqual([]);
  } finally {
    processes.signal(1, 'SIGCONT');
  }
});

test('a name that browsers get is not marked by a guess', async () => {
  const variables = {
    NEXT_PUBLIC_SUPABASE_ANON_KEY: tokenFor('anon'),
    VITE_FIREBASE_API_KEY: `AIza${'a1B2c'.repeat(7)}`,
    REACT_APP_MAP_TOKEN: '3ax6xnjp29jd6fds',
    VITE_URL: { template: 'https://${VITE_FIREBASE_API_KEY}' },
  };
  expect(await markedBy('public/ordinary', variables)).toEqual([]);
  expect(await hiddenIn('public/ordinary')).toEqual([]);
});

test.each([
  ['a secret key', `VITE_A=${stripeKey}`],
  ['a password in a URL', `NEXT_PUBLIC_B=${url}`],
  ['a key of Supabase for servers', `VITE_C=${tokenFor('service_role')}`],
  ['a generated secret', '--generate VITE_D'],
  ['a template with a secret', '--template VITE_E=${API_KEY}'],
])('%s under a name that browsers get is refused until the write declares it', async (_kind, words) => {
  const { revision } = await environments.set('public/refused', { API_KEY: words }, { createIfAbsent: true });
  const { exitCode, stderr } = await admin.attempt(`set public/refused ${words}`);
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/browsers.*--secret/)]);
  expect((await environments.get('public/refused')).environment.modifyRevision).toBe(revision);
  await admin.run(`set public/refused ${words} --secret`);
});

test('a request shows a viewer no value that its write will mark, and the approved write marks it', async () => {
  await admin.runAll('create guarded PORT=80', 'protect guarded --approvers admin --authors lea');
  const number = /\d+/.exec((await as('lea').run('set guarded DB_PASSWORD=zebra-stripes --request')).stdout)![0];
  const shown = await as('vic').output(`request show ${number} -o json`);
  expect(shown).toContain('DB_PASSWORD');
  expect(shown).not.toContain('zebra-stripes');
  await admin.run(`request approve ${number} --yes`);
  expect(await hiddenIn('guarded')).toEqual(['DB_PASSWORD']);
  await admin.run('unprotect guarded --yes');
});

test('a temporary credential is refused if the earlier value could not return as a secret', async () => {
  await admin.run('create temporary DATABASE=local --no-secret');
  expect((await admin.attempt(`set temporary DATABASE=${url} --for 1h`)).stderr).toContain('Mark it as a secret first');
});

test('a member without a master key takes each setting of the corpus, and refuses a credential', async () => {
  const keyless = await useCluster({ masterKeyFlags: () => [] });
  const settings = readSettingsCorpus().filter(({ name, isSecret }) => !isSecret && variablePattern.test(name));
  const variables = Object.fromEntries(settings.map(({ name, value }) => [name, value]));
  expect(await keyless.client.environments.create('app', { variables })).not.toHaveProperty('marked');
  await expect(keyless.client.environments.set('app', { DATABASE: url })).rejects.toMatchObject({ reason: 'SECRETS_LOCKED' });
  await keyless.admin.run(`set app DATABASE=${url} --no-secret`);
});

test('a manifest converges with a guessed mark', async () => {
  const spec = { name: 'manifest', variables: [{ name: 'DB_PASSWORD', value: 'otter' }] };
  const stdin = JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Environment', metadata: { name: 'manifest' }, spec });
  await admin.run('apply -f -', { stdin });
  expect(await hiddenIn('manifest')).toEqual(['DB_PASSWORD']);
  expect((await admin.attempt('apply -f - --dry-run', { stdin })).exitCode).toBe(0);
});

test('doctor lists stored plain secrets, and its command marks them and names the history of an earlier name', async () => {
  const old = admin.with({ env: { ENV_CLI_NAMESPACE: 'old' } });
  await old.runAll('create shop/a OLD_TOKEN=otter PORT=80 --no-secret', `create shop/b DATABASE=${url} --no-secret`);
  await old.run('rename shop/a OLD_TOKEN API_TOKEN');
  const findingOf = async (): Promise<string | undefined> =>
    /shop\/a API_TOKEN, shop\/b DATABASE[^]*?(env-cli mark .*)/.exec((await old.attempt('doctor')).stdout)?.[1];
  const text = await admin.output((await findingOf())!.replace('env-cli ', ''));
  expect(await findingOf()).toBeUndefined();
  const history = 'history shop/a --namespace old -o json';
  await admin.run('access grant vic viewer / --namespace old');
  expect(await as('vic').output(history)).toContain('otter');
  await admin.run(`${proposed('redact', text)} --yes`);
  expect(await as('vic').output(history)).not.toContain('otter');
});
