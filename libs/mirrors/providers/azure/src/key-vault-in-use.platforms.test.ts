import type { WriteCalls } from '@env-cli/outbox';
import { encodeUtf8 } from '@env-cli/support';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { azureError } from '../../../../../test/support/azure/fake-http.ts';
import { vaultHarness } from './testing/azure-stores.ts';
import { surveyOf } from './testing/stores-in-use.ts';

const scanMs = 1_500_000;
let fake: AzureFake;
let under: ReturnType<typeof vaultHarness>;

beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());
beforeEach(() => {
  fake.calls.length = 0;
  fake.fate = () => null;
  under = vaultHarness(fake);
});
afterEach(() => under.harness.close());

async function start(...options: Parameters<typeof under.definitionOf>): Promise<void> {
  under.harness.define({ ...under.definitionOf(...options), deleteShareMaxPercent: 100 });
  await under.harness.startLeader();
}

async function write(variables: Record<string, string>, environment = 'shop'): Promise<void> {
  under.harness.cluster.write(environment, variables);
  await under.harness.settled();
}

async function leave(): Promise<void> {
  under.harness.cluster.undefine(1);
  await under.harness.settled();
}

const direct: WriteCalls['read'] = (call) => call(new AbortController().signal);
const daySeconds = 86_400;
const inDays = (days: number) => Math.floor(Date.now() / 1_000) + days * daySeconds;
const newest = (name: string) => under.vault.versions(name).at(-1)!;
const daysLeft = (name: string) => Math.round((newest(name).exp! - inDays(0)) / daySeconds);
const manyTags = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, i) => [`tag${i}`, 'x']));

function deny(paths: RegExp): void {
  fake.fate = ({ path }) => (paths.test(path) ? azureError(403, 'Forbidden', '', 'ForbiddenByRbac') : null);
}

describe('existing secrets', () => {
  test('a write keeps the case of a name, and adds no content type or expiry to an adopted secret', async () => {
    under.vault.put('ConnectionStrings--Default', '1');
    await start({ name_template: '{variable:kebab}' });
    await write({ CONNECTIONSTRINGS__DEFAULT: '1' });
    await write({ CONNECTIONSTRINGS__DEFAULT: '2' });
    expect(fake.calls.filter(({ method }) => method === 'PUT').map(({ path }) => path)).toEqual([
      '/secrets/ConnectionStrings--Default',
    ]);
    const { value, contentType, exp } = newest('connectionstrings--default');
    expect([value, contentType, exp]).toEqual(['2', undefined, undefined]);
  });

  test.each([7, 8, 9])('a JSON secret with %i tags is adopted, keeps its numbers, and is released', async (count) => {
    under.vault.put('shop', '{"PORT": 1}', manyTags(count));
    await start({}, 'blob');
    await write({ PORT: '1' });
    // Version 0.5.0 reads the epoch in this way.
    expect(Number(/^\d{1,16}$/.exec(newest('shop').tags['env-cli-epoch']!))).toBe(1);
    await write({ PORT: '2' });
    await leave();
    expect(under.vault.values()).toEqual({ shop: '{"PORT":2}' });
    expect(under.vault.versions('shop').map(({ tags }) => tags)).toEqual([manyTags(count), manyTags(count)]);
  });

  test('the option tags applies only to new secrets', async () => {
    under.vault.put('shop--a', '1');
    await start({ tags: 'team=shop' });
    for (const A of ['1', '2']) await write({ A, B: A });
    expect(['shop--a', 'shop--b'].map((name) => newest(name).tags['team'])).toEqual([undefined, 'shop']);
  });

  test.each([false, true])('several values are read at a time (by name: %s)', async (isNamed) => {
    const keys = Array.from({ length: 30 }, (_, at) => `shop--v${at}`).toSorted();
    for (const key of keys) under.vault.put(key, '1');
    let [running, most] = [0, 0];
    const read: WriteCalls['read'] = (call) => {
      most = Math.max(most, ++running);
      return direct(call).finally(() => running--);
    };
    const found = [];
    for await (const { key } of under.open().objects!(
      { environment: 'shop', withValues: true, ...(isNamed && { keys }) },
      { read },
    ))
      found.push(key);
    expect([found, most]).toEqual([keys, 8]);
  });

  test.each([8, 9])('a secret with %i tags is recovered after the mirror deleted it', async (count) => {
    under.vault.put('shop--a', '1', manyTags(count));
    await start();
    await write({ A: '1', B: '1' });
    await write({ B: '1' });
    expect(under.vault.values()).toEqual({ 'shop--b': '1' });
    await write({ A: '2', B: '1' });
    expect(under.vault.values()).toEqual({ 'shop--a': '2', 'shop--b': '1' });
  });

  test.each([1, 2, 3])('a release whose call %i fails later removes the stamps of all versions', async (failing) => {
    const { vault } = under;
    vault.put('shop--a', '1');
    await start();
    for (const A of ['1', '2', '3']) await write({ A });
    vault.put('shop--a', 'theirs');
    let count = 0;
    fake.fate = ({ method }) => (method === 'PATCH' && ++count === failing ? 'reset' : null);
    await leave();
    expect(vault.versions('shop--a').map(({ tags }) => tags)).toEqual([{}, {}, {}, {}]);
    expect(vault.values()).toEqual({ 'shop--a': 'theirs' });
  });

  test('with stamps of 0.5.0, the end of a mirror deletes only the secrets whose first version it wrote', async () => {
    const { vault } = under;
    vault.put('shop--old', '1');
    vault.age('shop--old');
    await start();
    for (const value of ['1', '2']) await write({ OLD: value, NEW: value });
    for (const { tags } of ['shop--old', 'shop--new'].flatMap((name) => vault.versions(name))) delete tags['env-cli-origin'];
    await leave();
    expect(vault.values()).toEqual({ 'shop--old': '2' });
  });

  test('denied secrets and certificates block only their own variables', async () => {
    for (const name of ['shop--denied', 'shop--denied-too']) under.vault.put(name, '1');
    under.vault.put('shop--tls', '1', {}, { managed: true });
    deny(/denied/);
    await start();
    await write({ A: '1', DENIED: '1', TLS: '1' });
    expect(under.vault.values()).toMatchObject({ 'shop--a': '1' });
    expect(under.harness.output()).toContain('cannot be read without Microsoft.KeyVault/vaults/secrets/getSecret/action');
    expect(under.harness.output()).toContain('managed by a certificate');
  });

  test('a list names each secret that cannot be adopted, and a read by name needs no list', async () => {
    const { vault } = under;
    for (const name of ['DbPassword', 'Db--Url', 'off', 'denied']) vault.put(name, '1');
    vault.disable('off');
    vault.put('tls', '1', {}, { managed: true });
    vault.put('full', '1', manyTags(10));
    vault.put('defined', '1', { ManagedBy: 'Terraform' });
    deny(/denied/);
    const expected = {
      dbpassword: 'DBPASSWORD=1',
      'db--url': 'DB__URL=1',
      off: 'is disabled',
      denied: expect.stringContaining('getSecret/action'),
      tls: { problem: expect.stringContaining('certificate') },
      full: { problem: expect.stringContaining('16 tags') },
      defined: { manager: { name: 'Terraform', writesValue: false } },
    };
    const provider = under.open({ name_template: '{variable:kebab}' });
    expect(await surveyOf(provider, { environment: 'shop', keys: [...Object.keys(expected), 'missing'] })).toEqual(expected);
    expect(fake.calls.map(({ path }) => path)).not.toContain('/secrets');
    expect(await surveyOf(provider)).toEqual(expected);
    deny(/secrets\/./);
    await expect(surveyOf(provider)).rejects.toThrow('the identity has no permission');
  });
});

describe('the validity of secrets', () => {
  const validity = { validity_ms: String(90 * daySeconds * 1_000) };

  async function pass(days: number): Promise<void> {
    under.vault.age('shop--a', days * daySeconds);
    await under.harness.advance(scanMs);
  }

  test('a denial by an Azure Policy names the policy and the option, and no permission', async () => {
    under.vault.policyDaysMax = 90;
    await start();
    await write({ A: '1' });
    expect(under.harness.output()).toMatch(/an Azure Policy denies it.*--version-validity/);
    expect(under.harness.output()).not.toContain('permission');
  });

  test('a secret with a validity meets the policy, and is renewed once after two thirds of it', async () => {
    under.vault.policyDaysMax = 90;
    await start(validity);
    await write({ A: '1' });
    expect([newest('shop--a').contentType, daysLeft('shop--a')]).toEqual(['text/plain', 90]);
    await pass(59);
    expect(daysLeft('shop--a')).toBe(31);
    await pass(2);
    expect(daysLeft('shop--a')).toBe(90);
    expect(under.vault.versions('shop--a').map(({ value }) => value)).toEqual(['1', '1']);
  });

  test('a secret is renewed although its listing does not change', async () => {
    await start(validity);
    await write({ A: '1' });
    await pass(1);
    const clock = jest.spyOn(Date, 'now').mockReturnValue(inDays(60) * 1_000);
    await under.harness.advance(scanMs).finally(() => clock.mockRestore());
    expect(under.vault.versions('shop--a')).toHaveLength(2);
  });

  test.each([120, -120])(
    'a clock that is wrong by %i days causes no renewal, and no wrong time in a new version',
    async (days) => {
      under.vault.put('shop--a', '1', {}, { nbf: inDays(-1), exp: inDays(89) });
      await start(validity);
      await write({ A: '1' });
      const clocks = [
        jest.spyOn(fake, 'nowMs').mockReturnValue(Date.now()),
        jest.spyOn(Date, 'now').mockReturnValue(new Date().getTime() + days * daySeconds * 1_000),
      ];
      try {
        await under.harness.advance(scanMs);
        await write({ A: '2' });
      } finally {
        for (const clock of clocks) clock.mockRestore();
      }
      expect([newest('shop--a').nbf! <= inDays(0), daysLeft('shop--a')]).toEqual([true, 90]);
      expect(under.vault.versions('shop--a')).toHaveLength(2);
    },
  );

  test('a new validity reaches existing secrets, and they are still renewed after its removal', async () => {
    await start();
    await write({ A: '1' });
    under.harness.define(under.definitionOf(validity));
    await pass(1);
    under.harness.define(under.definitionOf());
    await pass(1);
    expect(daysLeft('shop--a')).toBe(89);
    await pass(70);
    expect(daysLeft('shop--a')).toBe(90);
  });

  test('a long scan interval does not let a secret expire after the removal of its validity', async () => {
    await start({ validity_ms: String(daySeconds * 1_000) });
    await write({ A: '1' });
    under.harness.define({ ...under.definitionOf(), scanIntervalMs: 7 * daySeconds * 1_000 });
    await pass(0);
    under.vault.age('shop--a', 0.7 * daySeconds);
    for (let passedMs = 0; passedMs < 4 * 3_600_000; passedMs += scanMs) await under.harness.advance(scanMs);
    expect(under.vault.versions('shop--a')).toHaveLength(2);
  });

  test('an adopted secret is not renewed, and its next value is valid for as long as the last one', async () => {
    under.vault.put('shop--a', '1', {}, { exp: inDays(30) });
    await start();
    await write({ A: '1' });
    await pass(40);
    expect(daysLeft('shop--a')).toBe(-10);
    await write({ A: '2' });
    expect(daysLeft('shop--a')).toBe(30);
  });

  test('a disabled value that is written again keeps its expiry', async () => {
    under.vault.put('shop--a', '1', {}, { exp: inDays(365) });
    await start();
    await write({ A: '1' });
    await pass(340);
    under.vault.disable('shop--a');
    const [provider, calls] = [under.open(), { read: direct, write: direct }];
    const found = (await provider.read('shop', ['shop--a'], calls)).keys[0]!;
    const content = { bytes: encodeUtf8('1'), attributes: '', variables: ['A'] };
    await provider.apply([{ kind: 'write', key: found.key, ...content, stamp: found.stamps[0]!, found }], calls);
    expect([newest('shop--a').enabled, daysLeft('shop--a')]).toEqual([true, 25]);
  });

  test('the next version of a secret that is not valid yet has the same times', async () => {
    const nbf = inDays(2);
    const times = { nbf, exp: nbf + 30 * daySeconds };
    under.vault.put('shop--a', '1', {}, times);
    await start();
    for (const A of ['1', '2']) await write({ A });
    expect(newest('shop--a')).toMatchObject({ value: '2', ...times });
  });
});
