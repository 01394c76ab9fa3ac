import { Environments, Sessions } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { outcomeOf } from '../../testing/guarded-api.ts';
import { child, grant, LinkedApi, type Operation, set, unset } from '../../testing/linked-api.ts';
import { problemOfPattern } from './patterns.ts';

let root: LinkedApi;
const preview = (...operations: Operation[]) =>
  root.api.calls.call(Environments.method.preview, { write: { operations } }, 'root');

beforeEach(async () => {
  root = await LinkedApi.start();
  await root.write([
    [set('base', { KEY: { value: 'sk_1', secret: true }, HOST: 'db' }), grant('base')],
    [...child('app/prod', 'base'), set('app/prod', { URL: { template: 'pg://${HOST}' }, LEVEL: 'loud', EXTRA: '' })],
  ]);
  await root.schema(
    {
      KEY: { required: true, secret: true, pattern: 'sk_\\w+' },
      HOST: {},
      URL: { type: 'url' },
      LEVEL: { allowed: ['debug', 'info'] },
      POOL: { type: 'number', min: '1', max: '200' },
      WAIT: { type: 'duration', max: '1m' },
    },
    { closed: true, partial: ['app/common'] },
  );
});
afterEach(() => root.api.close());

test('a write and its preview are refused for each kind of violation, also an inherited one', async () => {
  const cases: readonly (readonly [Operation, string])[] = [
    [set('app/prod', { POOL: '201' }), 'POOL must be at most 200'],
    [set('app/prod', { POOL: { value: '0', secret: false } }), 'POOL must be at least 1'],
    [set('app/prod', { WAIT: '61s', TYPO: '' }), 'TYPO is not in the schema; WAIT must be at most 1m'],
    [set('app/prod', { LEVEL: 'louder' }), 'LEVEL must be one of debug, info'],
    [set('app/common', { POOL: 'many' }), 'app/common: POOL must be a decimal number'],
    [set('app/new'), 'app/new: KEY is required'],
    [unset('base', 'KEY'), 'app/prod: KEY is required'],
    [set('base', { KEY: 'sk_1\n' }), 'app/prod: KEY must match sk_\\w+'],
    [set('base', { KEY: `sk_${'x'.repeat(5_000)}` }), 'KEY must have at most 4096 bytes'],
    [set('base', { KEY: { keepValue: true, secret: false } }), 'app/prod: KEY must be a secret'],
    [set('base', { HOST: 'a b' }), 'app/prod: URL must be an absolute URL'],
  ];
  for (const [operation, expected] of cases) {
    expect(await root.refusalOf([operation])).toContain(expected);
    expect(await outcomeOf(preview(operation))).toBe('schema-violation');
  }
});

test('earlier violations do not block valid changes, and a preview shows the dependent', async () => {
  const write = set('base', { KEY: 'sk_2', POOL: '200', HOST: 'other' });
  expect((await preview(write)).changes.map(({ environment }) => environment)).toEqual(['base', 'app/prod']);
  await root.write([write, set('app/prod', { LEVEL: { value: 'loud', comment: 'old' }, EXTRA: '1' }), set('app/common')]);
  expect(await root.values('app/prod')).toMatchObject({ KEY: 'sk_2', POOL: '200', URL: 'pg://other' });
});

test('the schema of a dependent cannot prevent the replacement of a leaked password', async () => {
  await root.write([set('base', { KEY: 'replaced' })], { freezeDependents: true });
  expect([(await root.values('base'))['KEY'], (await root.values('app/prod'))['KEY'], root.frozen]).toEqual([
    'replaced',
    'sk_1',
    ['app/prod'],
  ]);
  await root.write([set('base', { KEY: 'sk_3' })]);
  expect([(await root.values('app/prod'))['KEY'], root.frozen]).toEqual(['sk_3', []]);
});

// A violation of the first schema saves the work for the others, so each preview reaches only a few more dependents.
describe('many dependents that violate the first of many schemas', () => {
  const dependents = Array.from({ length: 40 }, (_, at) => `many/${at}`).toSorted();
  const operations = [set('numbers', { A: { value: 'x'.repeat(16 * 1024), secret: false } })];

  beforeEach(async () => {
    await root.write([set('numbers', { A: { value: '1', secret: false } }), grant('numbers')]);
    for (const [at, name] of dependents.entries()) await root.write([set(name, { T: { template: `\${numbers:A}${at}` } })]);
    for (let at = 0; at < 80; at++) await root.schema({ T: { type: 'number' } }, { name: `rules-${at}`, scope: 'many/' });
  });

  test('do not prevent a write that may freeze them, or its propagation', async () => {
    await root.write(operations, { freezeDependents: true });
    await root.resolve();
    expect(root.frozen).toEqual(dependents);
  });

  test('do not prevent the preview of such a write', async () => {
    const write = { operations, freezeDependents: true };
    const { changes } = await root.api.calls.call(Environments.method.preview, { write }, 'root');
    expect(changes.map(({ environment }) => environment)).toContain('numbers');
  });
});

test('a value check does not count for a rule that changed after the preview', async () => {
  const { member } = root.api;
  const stop = member.onApplied(() => {
    stop();
    void root.schema({ POOL: { type: 'number', max: '5' } });
  });
  expect(await root.refusalOf([set('app/prod', { POOL: '10' })])).toContain('POOL must be at most 5');
});

test('a session applies a write with value checks once, and replays it', async () => {
  const sessionId = new Uint8Array(16).fill(7);
  await root.api.calls.call(Sessions.method.open, { sessionId }, 'root');
  const send = (template: string) =>
    root.write([set('app/prod', { URL: { template } })], { session: { sessionId, sequence: 1n, firstIncomplete: 1n } });
  expect([await send('x:${HOST}'), await send('x:${HOST}')]).toMatchObject([
    { replayed: false },
    { changed: true, replayed: true },
  ]);
  expect(await outcomeOf(send('x:${KEY}'))).toBe('sequence-reused');
});

test('a pattern must be valid and small', () => {
  expect(['sk_[a-z]+_\\w{24,}', '(?=a)', '\\w{600}', 'a'.repeat(600)].map(problemOfPattern)).toEqual([
    null,
    expect.stringContaining('must be an RE2 expression'),
    expect.stringContaining('the limit is 500'),
    'must have at most 512 characters',
  ]);
});
