import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { getEnvironment, linkLists, readLinkList } from '@env-cli/environments';
import { partsOf } from '@env-cli/keyspace';
import { Environments, SecretMatch, VariableType, View } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { Resealer } from '../../calls/secrets/resealer.ts';
import { child, grant, LinkedApi, type Operation, remove, revoke, set, unset } from '../../testing/linked-api.ts';

let root: LinkedApi;
const url = 'pg://${db:USER}:${db:PASSWORD|url}@${HOST}/$${x}';
const resolvedUrl = 'pg://pay:p%40ss%21@prod.example/${x}';
const restore = (environment: string): Operation => ({ environment, action: { case: 'restore', value: { revision: 1n } } });
const ifUrl = (value: string) => ({
  conditions: [
    {
      environment: 'app/prod',
      demand: { case: 'variable', value: { name: 'URL', demand: { case: 'value', value } } },
    } as const,
  ],
});
const secret = (value: string) => ({ value, secret: true });
const variable = async (environment: string, name: string, view?: View) =>
  (await root.get(environment, view)).variables.find((each) => each.name === name)!;

beforeEach(async () => {
  root = await LinkedApi.start();
  await root.write([
    [set('db', { USER: 'pay', PASSWORD: secret('p@ss!'), ROOT: secret('root') }), grant('db', 'app/', 'USER', 'PASSWORD')],
    [set('app/base', { HOST: 'localhost', KEY: secret('key'), URL: { template: url } }), grant('app/base')],
    [...child('app/prod', 'app/base'), set('app/prod', { HOST: 'prod.example' })],
  ]);
});
afterEach(() => root.api.close());

test('an inherited template uses the value of the child, and is secret through its part', async () => {
  const template = { secret: false, sources: ['db'] };
  expect(await variable('app/prod', 'URL')).toMatchObject({
    value: resolvedUrl,
    secret: true,
    origin: 'app/base',
    template: { ...template, text: url },
  });
  const masked = await variable('app/prod', 'URL', View.MASKED);
  expect([masked.value, masked.template!.text, masked.valueBytes]).toEqual([undefined, undefined, BigInt(resolvedUrl.length)]);
});

test('a change of a source reaches its dependents in the same revision, and their past stays readable', async () => {
  const { revision, dependents } = await root.write([set('db', { PASSWORD: '${USER}' })]);
  expect(dependents).toMatchObject({ changed: 2, frozen: 0, pending: false });
  expect((await root.values('app/prod', revision))['URL']).toContain(':%24%7BUSER%7D@');
  expect((await root.values('app/prod', revision - 1n))['URL']).toBe(resolvedUrl);
  await root.write([set('app/prod', { OWN: '${db:USER}' })]);
  const changes = (await root.api.watched('root')).filter(({ environment }) => environment === 'app/prod');
  expect(changes.map(({ causes }) => causes)).toMatchObject([[], [{ environment: 'db', revision }], []]);
  expect((await root.values('app/prod'))['OWN']).toBe('${db:USER}');
});

test('a repeated definition, and a change of an unused variable, change no dependent', async () => {
  expect((await root.write([set('app/base', { URL: { template: url } }), child('app/prod', 'app/base')])).changed).toBe(false);
  expect((await root.write([set('db', { ROOT: 'other' })])).dependents).toBeUndefined();
});

test('a dependent that is resolved before its source gets no mix of old and new values', async () => {
  await root.write([
    [set('app/z', { PASSED: { template: '${db:PASSWORD}' } }), grant('app/z')],
    set('app/a', { LOGIN: { template: '${db:USER}:${app/z:PASSED}' } }),
  ]);
  await root.write([set('db', { USER: 'two', PASSWORD: 'second' })]);
  expect(await root.values('app/a')).toEqual({ LOGIN: 'two:second' });
});

test('an override with the inherited value is an own secret, and the inherited one returns after an unset', async () => {
  await root.write([set('app/prod', { KEY: 'key' })]);
  await root.write([set('app/base', { KEY: 'new' })]);
  expect(await variable('app/prod', 'KEY')).toMatchObject({ value: 'key', secret: true });
  await root.write([unset('app/prod', 'KEY')]);
  expect(await variable('app/prod', 'KEY')).toMatchObject({ value: 'new', origin: 'app/base' });
});

test('an override of a secret is secret, also as a template and in the write that sets the parents', async () => {
  const overrides = { KEY: 'own', URL: { template: 'pg://u:own@${HOST}' }, HOST: 'own' };
  await root.write([set('app/prod', overrides), set('app/new', overrides), child('app/new', 'app/base')]);
  for (const name of ['app/prod', 'app/new'])
    expect((await root.get(name, View.MASKED)).variables.map(({ value }) => value)).toEqual(['own', undefined, undefined]);
});

test('a template with other references loses its expiry', async () => {
  await root.write([set('app/prod', { A: { template: '${HOST}', expireTime: timestampFromMs(2e12) } })]);
  await root.write([set('app/prod', { A: { template: '${KEY}' } })]);
  expect((await variable('app/prod', 'A')).expireTime).toBeUndefined();
});

test('a revocation freezes the dependents, which stay listed as uses and get no later value until a new grant', async () => {
  expect((await root.write([revoke('db', 'app/')])).dependents).toMatchObject({ frozen: 2 });
  await root.write([set('db', { PASSWORD: 'later' }), grant('db', 'other')]);
  expect((await root.values('app/prod'))['URL']).toBe(resolvedUrl);
  expect(readLinkList(root.api.member.tables, linkLists.dependents('default', 'db'), '', 9)).toEqual(root.frozen);
  await root.write([set('app/prod', { A: '1' })]);
  expect(await root.values('app/prod')).toMatchObject({ A: '1', URL: resolvedUrl });
  expect((await root.write([grant('app/base', 'other')])).changed).toBe(true);
  await root.write([grant('db')]);
  expect([root.frozen, (await root.values('app/prod'))['URL']]).toEqual([[], expect.stringContaining(':later@')]);
});

test('a rollback restores definitions with the present sources, and no link grant', async () => {
  await root.write([child('app/prod'), revoke('app/base'), set('app/base', { URL: 'flat' }), set('db', { USER: 'now' })]);
  await root.write([restore('app/base')]);
  expect((await root.values('app/base'))['URL']).toContain('//now:');
  expect(await root.refusalOf([restore('app/prod')])).toMatch(/^link-not-granted/);
});

const doubling = Object.fromEntries(Array.from({ length: 7 }, (_, at) => [`V${at}`, { template: `\${V${at + 1}}`.repeat(9) }]));
const chain = Object.fromEntries(Array.from({ length: 9 }, (_, at) => [`V${at}`, { template: `\${V${at + 1}}` }]));
const copies = Object.fromEntries(Array.from({ length: 4_000 }, (_, at) => [`V${at}`, { template: '${BIG}' }]));
const big = 'x'.repeat(200_000);

test('each invalid write is refused with the dependent and the variable, and changes nothing', async () => {
  const cases: readonly (readonly [Operation | Operation[], string])[] = [
    [unset('db', 'PASSWORD'), 'reference-missing: URL in app/base refers to PASSWORD of db'],
    [remove('db'), 'source-in-use: URL in app/base refers to USER of db'],
    [
      set('app/prod', { A: { template: '${db:ROOT}' } }),
      'link-not-granted: A in app/prod refers to ROOT of db, which does not exist or',
    ],
    [
      set('app/prod', { A: { template: '${no:ROOT}' } }),
      'link-not-granted: A in app/prod refers to ROOT of no, which does not exist or',
    ],
    [child('app/prod', 'db'), 'link-not-granted: app/prod inherits from db'],
    [child('outside', 'app/base'), 'link-not-granted: URL in outside refers to USER of db'],
    [
      [grant('app/prod'), ...child('app/base', 'app/prod')],
      'link-cycle: app/base inherits from app/base, which is its own ancestor',
    ],
    [
      set('app/prod', { HOST: { template: '${URL}' } }),
      'link-cycle: HOST in app/prod refers to HOST of app/prod, which needs itself',
    ],
    [unset('app/prod', 'KEY'), 'inherited: app/prod inherits KEY from app/base'],
    [set('app/prod', { KEY: { keepValue: true, secret: false } }), 'inherited'],
    [{ environment: 'app/prod', action: { case: 'replace', value: {} } }, 'definition-required'],
    [set('app/base', { URL: { keepValue: true, type: VariableType.URL } }), 'a template cannot have a type'],
    [set('a', { A: { template: 'p@ss${' } }), 'template: has an invalid reference at character 5'],
    [set('a', { A: { template: 'a', value: 'b' } }), 'only one of'],
    [set('a', { ...doubling, V7: 'x' }), 'link-limit: V0 in a exceeds the limit templatePartsMax of 64'],
    [set('a', { ...chain, V9: 'x' }), 'link-limit: V0 in a exceeds the limit templateLevelsMax of 8'],
    [set('a', { ...copies, BIG: big }), 'in a exceeds the limit environmentBytesMax'],
    [set('db', { PASSWORD: big }), 'link-limit: URL in app/base exceeds the limit valueBytesMax'],
  ];
  for (const [operations, expected] of cases) {
    const refusal = await root.refusalOf([operations]);
    expect([refusal, refusal.includes('p@ss')]).toEqual([expect.stringContaining(expected), false]);
  }
});

test('a source can be deleted together with its dependents, and leaves no index row', async () => {
  await root.write(['db', 'app/base', 'app/prod'].map(remove));
  expect(root.api.member.tables.size('links')).toBe(0);
});

test('new properties keep a template, and cannot remove the mark of its secret part', async () => {
  await root.write([set('app/base', { URL: { keepValue: true, secret: false, comment: 'database' } })]);
  expect(await variable('app/prod', 'URL')).toMatchObject({ secret: true, comment: 'database', template: { text: url } });
  expect(root.api.member.logEntries.some((entry) => Buffer.from(entry).includes('pg://'))).toBe(false);
});

test('hashes, conditions, comparisons and diffs use the result of a template', async () => {
  const { calls } = root.api;
  await root.write([set('flat', { URL: secret(resolvedUrl), HOST: 'prod.example', KEY: secret('key') })]);
  expect((await variable('app/prod', 'URL')).valueHash).toBe((await variable('flat', 'URL')).valueHash);
  expect((await calls.call(Environments.method.diff, { name: 'flat', otherName: 'app/prod' }, 'root')).variables).toEqual([]);
  const candidates = [{ name: 'URL', content: { case: 'value', value: resolvedUrl } } as const];
  const { results } = await calls.call(Environments.method.compareSecrets, { name: 'app/prod', candidates }, 'root');
  expect(results[0]!.match).toBe(SecretMatch.EQUAL);
  expect(await root.refusalOf([set('a')], ifUrl('pg://:@/${x}'))).toMatch(/^condition-failed/);
  expect((await root.write([set('a')], ifUrl(resolvedUrl))).changed).toBe(true);
});

test('an expiry is inherited, and stays until the value changes', async () => {
  const expireTime = timestampFromMs(2e12);
  const steps = [
    [{ keepValue: true, expireTime }, expireTime],
    ['key', expireTime],
    [{ keepValue: true, comment: 'c' }, expireTime],
    ['new', undefined],
    [{ value: 'new', expireTime }, expireTime],
    [{ keepValue: true, expireTime: timestampFromMs(0) }, undefined],
  ] as const;
  await root.write([set('flat', { KEY: 'key' })]);
  for (const [KEY, expected] of steps) {
    for (const name of ['app/base', 'flat']) await root.write([set(name, { KEY })]);
    for (const name of ['app/prod', 'flat']) expect((await variable(name, 'KEY')).expireTime).toEqual(expected);
  }
});

test('a new data key encrypts every copy and part again for its origin, and causes no change', async () => {
  const { member, keyring } = root.api;
  const resealer = new Resealer(member, keyring, { log: { info: () => undefined, warn: () => undefined }, intervalMs: 1 });
  await keyring.rotateDataKey();
  while (keyring.resealedId < 2) await new Promise((resolve) => setImmediate(resolve));
  resealer.stop();
  const found = getEnvironment(member.tables, { namespace: 'default', name: 'app/prod', revision: null });
  const parts = ['KEY', 'URL'].flatMap((name) => (found.kind === 'found' ? partsOf(found.environment.variable(name)!) : []));
  expect(parts.map(({ value }) => value.kind === 'sealed' && value.keyId)).toEqual([2, 2, 2, 2, 2]);
  expect(await root.values('app/prod')).toMatchObject({ KEY: 'key', URL: resolvedUrl });
  expect((await root.write([set('db', { ROOT: 'other' })])).dependents).toBeUndefined();
});
