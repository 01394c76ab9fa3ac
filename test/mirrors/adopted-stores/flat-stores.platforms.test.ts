import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { emulatorOrSkip } from '../../support/aws-emulators.ts';
import { type Clouds, type Service, useClouds } from './clouds.ts';

jest.setTimeout(180_000);
const ministack = emulatorOrSkip('ministack');

(ministack === null ? describe.skip : describe)('stores without environments in their names (our fakes)', () => {
  let clouds: Clouds;
  let count = 0;

  /** Each store has its own namespace. In a command, `STORE` stands for its flags. */
  async function storeWith(service: Service, objects: Readonly<Record<string, string>>) {
    const place = `place-${++count}`;
    const store = clouds.open[service](place);
    for (const [key, value] of Object.entries(objects)) await store.add(key, value);
    const command = async (line: string, exitCode = 0): Promise<string> => {
      const words = `${line.replace('STORE', `${store.flags} --target-prefix /`)} -n ${place}`;
      return (await clouds.admin.output(words, { exitCode })).replaceAll(/\s+/g, ' ');
    };
    const values = async () => Object.values(await store.inspect()).map(({ value }) => value);
    return { place, store, command, values };
  }

  beforeAll(async () => {
    clouds = await useClouds(ministack!);
  });

  test.each(['Key Vault', 'Secret Manager'] as const)(
    'a copy of the only environment does not reach an adopted %s',
    async (service) => {
      const { command, values } = await storeWith(service, { password: 'first' });
      await command('cloud adopt m STORE --into shop/prod --yes');
      await command('copy shop/prod shop/prod-test');
      const refusal = await command('set shop/prod-test SKIP=true --wait mirrored', 1);
      expect(await values()).toEqual(['first']);
      expect(refusal).toContain('delivers only shop/prod. Remove the label mirror/m');
      await command('set shop/prod SKIP=false --wait mirrored');
      await command('delete shop/prod-test --wait mirrored');
      await command('mirror wait m');
      expect(new Set(await values())).toEqual(new Set(['first', 'false']));
    },
  );

  test('the deletion of a copy leaves the objects of the original alone, even if they have lost their tags', async () => {
    const { place, command, values } = await storeWith('Key Vault', { password: 'first' });
    await command('cloud adopt m STORE --into shop/prod --yes');
    const { tags } = clouds.azure.vault(place).versions('password').at(-1)!;
    for (const name of Object.keys(tags)) Reflect.deleteProperty(tags, name);
    await command('copy shop/prod shop/prod-test --wait mirrored', 1);
    await command('delete shop/prod-test --wait mirrored');
    expect(await values()).toEqual(['first']);
  });

  test('the vault of one .NET program becomes one environment, and the plan shows a new name and the other layout', async () => {
    const sections = ['Db', 'Jwt', 'Mail', 'Queue', 'Redis', 'Search', 'Stripe'];
    const names = [...sections.flatMap((section) => [`${section}--Password`, `${section}--User`]), 'License', 'Salt'];
    const { command } = await storeWith('Key Vault', Object.fromEntries(names.map((name) => [name, '1'])));
    const plan = await command('cloud adopt m STORE --into shop/prod --dry-run');
    expect(plan).toContain('would adopt 16 objects in 1 environment');
    expect(plan).toContain('db--password is DB__PASSWORD');
    expect(plan).toContain('ignore_changes = [tags]');
    const [, template] = /--name-template ["'](\S+)["'] fits 14 objects/.exec(plan)!;
    expect(await command(`cloud adopt m STORE --name-template ${template} --dry-run`)).toContain('14 objects in 7 environments');
  });

  test('key files in JSON do not keep the passwords of a Google project from being adopted', async () => {
    const objects = Array.from({ length: 9 }, (_, at) => [`secret-${at}`, at < 5 ? 'text' : '{"type":"service_account"}']);
    const { command } = await storeWith('Secret Manager', Object.fromEntries(objects));
    expect(await command('cloud adopt m STORE --dry-run')).toMatch(/--layout blob fits 4 objects.*would adopt 9 objects/);
  });

  test('a pull imports a rotated secret beside a disabled one', async () => {
    const { place, store, command } = await storeWith('Key Vault', { leaked: '1', rotated: '1' });
    await command('cloud adopt m STORE --into shop/prod --yes');
    clouds.azure.vault(place).disable('leaked');
    await store.put('rotated', '2');
    expect(await command('cloud sync pull --mirrors m --overwrite --yes')).toContain('skipped: leaked is disabled');
    expect(await command('export shop/prod --reveal -o dotenv')).toBe('LEAKED=1 ROTATED=2 ');
  });

  test('a disabled secret fails only the waits for its own variable', async () => {
    const { place, store, command } = await storeWith('Key Vault', { leak: '1', old: '1', other: '1' });
    await command('cloud adopt m STORE --into shop/prod --yes');
    clouds.azure.vault(place).disable('leak');
    const output = await command('set shop/prod OTHER=2 --wait mirrored');
    expect(await store.read('other')).toBe('2');
    expect(output).toContain('The change was delivered. Mirror m holds back LEAK of shop/prod: it was disabled at the target.');
    expect(output).not.toContain('env-cli');
    await command('set shop/prod OTHER=2 --wait mirrored');
    await command('unset shop/prod OLD --wait mirrored');
    expect(await command('set shop/prod OTHER=3 --wait mirrored')).toContain('holds back LEAK');
    await command('set shop/prod LEAK=1 OTHER=4 --wait mirrored', 1);
    await command('mirror wait m', 1);
    expect(await command('set shop/prod LEAK=2 --wait mirrored')).not.toContain('holds back');
  });

  test('a wait fails for a removal that drift prevents beside a disabled secret', async () => {
    const { place, store, command } = await storeWith('Key Vault', { leak: '1', other: '1', rotated: '1' });
    await command('cloud adopt m STORE --into shop/prod --yes');
    clouds.azure.vault(place).disable('leak');
    await store.put('rotated', '2');
    await command('unset shop/prod ROTATED --wait mirrored', 1);
    expect(await store.read('rotated')).toBe('2');
  });

  test('a wait for an unchanged value fails once a scan has found its secret disabled too', async () => {
    const { place, command } = await storeWith('Key Vault', { first: '1', other: '1', second: '1' });
    await command('cloud adopt m STORE --into shop/prod --yes');
    await command('mirror update m --scan-interval 1s');
    clouds.azure.vault(place).disable('first');
    await command('set shop/prod OTHER=2 --wait mirrored');
    clouds.azure.vault(place).disable('second');
    await eventually('the scan', async () => (await command('set shop/prod OTHER=2 --wait mirrored')).includes('SECOND'));
    expect(await command('set shop/prod SECOND=1 --wait mirrored', 1)).toContain('not delivered');
  });

  test('a pull also skips a disabled secret that the mirror has created', async () => {
    const { place, command } = await storeWith('Key Vault', {});
    await command('mirror create m --scope / STORE --layout per-variable');
    await command('create shop LEAKED=1 OTHER=1 --wait mirrored');
    clouds.azure.vault(place).disable('shop--leaked');
    expect(await command('cloud sync pull --mirrors m --overwrite --yes')).toContain('skipped: shop--leaked is disabled');
  });

  test('a pull does not leave out a secret whose new version has no stamp', async () => {
    const { store, command } = await storeWith('Key Vault', { rotated: '1' });
    await command('cloud adopt m STORE --into shop/prod --yes');
    await store.put('rotated', '2');
    expect(await command('cloud sync pull --mirrors m --overwrite --yes')).not.toContain('Left out');
    expect(await command('export shop/prod --reveal -o dotenv')).toBe('ROTATED=2 ');
  });

  test.each(['cost', 'advise', 'list', 'sync pull'])(
    'cloud %s says that the default prefix can hide the objects',
    async (verb) => {
      const { store, command } = await storeWith('Secret Manager', { password: '1' });
      expect(await command(`cloud ${verb} ${store.flags}`)).toContain('or / for the whole store');
      expect(await command(`cloud ${verb} STORE`)).not.toContain('whole store');
    },
  );

  test('the advice counts the old versions of other programs, before and after an adoption', async () => {
    const { place, store, command } = await storeWith('Secret Manager', { key: '1', password: '1' });
    for (const value of ['2', '3', '4']) await store.put('password', value);
    const advice = new RegExp(
      `save 0.18 USD a month on 3 old versions.*versions destroy VERSION --secret password --project ${place}`,
    );
    expect(await command('cloud advise STORE')).toMatch(advice);
    await command('cloud adopt m STORE --yes');
    expect(await command('cloud advise')).toMatch(advice);
  });

  test('a wait fails for an environment that has the label of an adoption, and that no mirror selects', async () => {
    const { command } = await storeWith('Key Vault', { password: 'first' });
    await command('cloud adopt m STORE --into shop/prod --yes');
    expect(await command('create shop/staging A=1 --label mirror/m=true --wait mirrored', 1)).toContain(
      'delivers only shop/prod',
    );
    await command('create shop/other A=1 --wait mirrored');
  });

  test('a created mirror without {environment} keeps its store for the first environment, until its owner chooses another', async () => {
    const { command, values } = await storeWith('Key Vault', {});
    await command('mirror create m STORE --prefix shop/ --name-template {variable:kebab} --delete-brake 100');
    await command('create shop/prod A=1 --wait mirrored');
    await command('create shop/dev --wait mirrored');
    expect(await command('set shop/dev B=2 --wait mirrored', 1)).toContain('delivers only shop/prod');
    expect(await values()).toEqual(['1']);
    await command('delete shop/prod --wait mirrored');
    expect(await command('set shop/dev B=3 --wait mirrored', 1)).toContain('the target is bound to shop/prod');
    await command('mirror bind m shop/dev');
    await command('mirror wait m');
    expect(await values()).toEqual(['3']);
  });

  test('after a restore, kept secrets fail no wait for other variables, and a kept JSON object does', async () => {
    const [single, whole] = [await storeWith('Secret Manager', {}), await storeWith('Secret Manager', {})];
    await single.command('mirror create m --scope / STORE --layout per-variable');
    await whole.command('mirror create m --scope / STORE --layout blob');
    for (const { command } of [single, whole]) await command('create shop KEY=old OLD=1 OTHER=1 --wait mirrored');
    const backup = join(clouds.cluster.folder, 'night.backup');
    await clouds.admin.run(['backup', backup]);
    for (const { command } of [single, whole]) await command('set shop KEY=new LOST=new --wait mirrored');
    await clouds.cluster.restore(backup);

    const output = await single.command('set shop OTHER=2 --wait mirrored');
    expect(output).toMatch(/was delivered.*holds back another object of shop.*holds back KEY of shop: it is newer/);
    await single.command('unset shop OLD --wait mirrored');
    expect((await single.values()).map(String).toSorted()).toEqual(['2', 'new', 'new']);
    await whole.command('set shop OTHER=2 --wait mirrored', 1);
  });
});
