import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { manualPolicy } from '../../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { emulatorOrSkip } from '../../support/aws-emulators.ts';
import { type Clouds, useClouds } from './clouds.ts';
import type { VendorStore } from './vendor-store.ts';

jest.setTimeout(300_000);
const moto = emulatorOrSkip('moto');

const json = '{"host":"db","port":5432}';
const folders = ['prod', 'staging', 'dev'].flatMap((stage) =>
  ['shop', 'billing', 'auth', 'Mail'].map((app) => `${stage}/${app}`),
);
const flatNames = ['github-token', 'SLACK_WEBHOOK', 'DatadogApiKey', 'npm.token', 'sentry-dsn', 'deploy_key'];
const unmanaged = [
  ...folders.flatMap((folder) => [
    [`${folder}/db`, json],
    [`${folder}/redis`, json],
    [`${folder}/api-key`, 'text'],
  ]),
  ...flatNames.flatMap((name) => [
    [name, 'text'],
    [`${name}-test`, 'text'],
  ]),
  ...['legacy-db', 'Grafana', 'smtp', 'ci/docker'].map((name) => [name, json]),
  ['prod/shop/firebase', '{"client":{"id":1}}'],
  ['shared/tls/key.pem', '-----BEGIN KEY-----\ntext\n'],
  ['2fa-seed', 'text'],
  ['ops@example.com', 'text'],
  ['/prod/old/token', 'text'],
];
const managed = [...folders.slice(0, 6).map((folder) => `${folder}/queue`), 'StackSecret-a1', 'StackSecret-b2'];

async function stampedIn(store: VendorStore): Promise<readonly string[]> {
  return Object.entries(await store.inspect()).flatMap(([key, object]) =>
    JSON.stringify(object).includes('env-cli:') ? key : [],
  );
}

function commandsIn(output: string): readonly string[] {
  return [...output.matchAll(/^ +env-cli (.*)$/gm)].map(([, line]) => line!);
}

(moto === null ? describe.skip : describe)('AWS stores with several styles of names (moto)', () => {
  let clouds: Clouds;

  /** Removes quotes, as a shell does. */
  const command = (line: string): Promise<string> => clouds.admin.output(line.replaceAll(/["']/g, ''));
  const below = (line: string): Promise<string> => command(`${line} -n below`);

  /** Also runs the commands that the output proposes. Returns the number of commands. */
  async function follow(line: string): Promise<number> {
    const [next] = commandsIn(await command(line));
    return 1 + (next === undefined ? 0 : await follow(next));
  }

  beforeAll(async () => {
    clouds = await useClouds(moto!);
    clouds.aws.proxy.policy = manualPolicy({ 'eu-west-1': '*', 'env-cli/*': '*' });
  });

  test('the commands of the plan adopt over 90 % of a mixed Secrets Manager, and each mirror changes only its own secrets', async () => {
    const store = clouds.open['Secrets Manager']('eu-west-1');
    for (const [key, value] of unmanaged) await store.add(key!, value!);
    for (const key of managed) await store.add(key, json, { Tags: [{ Key: 'aws:cloudformation:stack-name', Value: 'shop' }] });
    const before = await store.inspect();
    const first = `cloud adopt all ${store.flags} --target-prefix /`;
    const plan = await command(first);
    await follow(`${first} --yes`);

    const stamped = await stampedIn(store);
    expect([stamped.length, unmanaged.length, Object.keys(before).length]).toEqual([55, 57, 65]);
    expect(plan).toMatch(/--layout blob fits \d+ objects/);
    expect(commandsIn(await command(`${first} --dry-run`))).toEqual([]);
    await command('cloud sync push --overwrite --timeout 2m');
    await command('cloud sync check');
    await command('set all-flat github-token=new --wait mirrored');
    await command('mirror delete all-flat --yes');
    expect(await stampedIn(store)).toEqual(stamped.filter((key) => key.includes('/')));
    await command('set prod/shop api-key=new --wait mirrored');
    await command('mirror delete all --yes');
    await command('mirror delete all-flat-slash --yes');
    const changed = (key: string) => ({ [key]: { ...before[key], value: 'new', versions: expect.anything() } });
    expect(await store.inspect()).toEqual({ ...before, ...changed('github-token'), ...changed('prod/shop/api-key') });
  });

  test('secrets whose names start with / are adopted from the whole store, after the advice for the default prefix', async () => {
    const store = clouds.open['Secrets Manager']('us-west-1');
    const keys = ['/TOKEN', '/prod/shop/API_KEY', '/staging/shop/API_KEY'];
    for (const key of keys) await store.add(key, '1');
    const adopt = `cloud adopt whole ${store.flags} -n whole --yes`;
    expect((await clouds.admin.run(adopt, { exitCode: 3 })).stderr).toContain('or / for the whole store');
    expect(await follow(`${adopt} --target-prefix /`)).toBe(2);
    expect(await stampedIn(store)).toEqual(keys);
    await command('set prod/shop API_KEY=2 NEW=3 -n whole --wait mirrored');
    expect([await store.read('/prod/shop/API_KEY'), await store.read('/prod/shop/NEW')]).toEqual(['2', '3']);
  });

  test('the command for names that start with / keeps their environment apart from one with the same name', async () => {
    const store = clouds.open['Secrets Manager']('us-east-2');
    const keys = ['/prod/shop/A', 'prod/shop/B'];
    for (const key of keys) await store.add(key, '1');
    expect(await follow(`cloud adopt both ${store.flags} --target-prefix / -n both --yes`)).toBe(2);
    await command('set both-slash/prod/shop A=2 -n both --wait mirrored');
    expect([await stampedIn(store), await store.read('/prod/shop/A')]).toEqual([keys, '2']);
  });

  test('a prefix that starts with / adopts the secrets below it, beside other mirrors and again after an interruption', async () => {
    const store = clouds.open['Secrets Manager']('us-west-2');
    const adopt = (name: string, prefix: string): string => `cloud adopt ${name} ${store.flags} --target-prefix ${prefix} --yes`;
    for (const key of ['/prod/shop/API_KEY', '/prod/TOKEN', '/test/web/A', 'test/api/B']) await store.add(key, '1');
    await store.add('/staging/db', json);
    await below(`mirror create usual ${store.flags} --prefix other/`);

    expect(await follow(`${adopt('prod', '/prod/')} -n below`)).toBe(2);
    await store.add('/prod/shop/LATER', '1');
    expect(await below(adopt('prod', '/prod/'))).toContain('has adopted 2 objects');
    await below(adopt('staging', '/staging'));
    // The prefix keeps the meaning that it has for other commands, if the store has such names.
    expect((await below(adopt('test', '/test/'))).replaceAll(/\s+/g, ' ')).toContain('Other secrets start with /test/');
    expect(await stampedIn(store)).not.toContain('/test/web/A');
    await below(adopt('test2', '/test/'));
    expect(await stampedIn(store)).toEqual(Object.keys(await store.inspect()));

    await below('set shop API_KEY=2 --wait mirrored');
    await below('set db host=new --wait mirrored');
    await below('cloud sync check');
    await below('unset prod-flat TOKEN --yes --wait mirrored');
    expect([await store.read('/prod/shop/API_KEY'), await store.read('/staging/db')]).toEqual(['2', json.replace('db', 'new')]);
    expect(await stampedIn(store)).not.toContain('/prod/TOKEN');
    const create = `mirror create late --scope / ${store.flags} --target-prefix / --layout per-variable -n below --name-template`;
    expect((await clouds.admin.run(`${create} /prod/x/{environment}/{variable}`, { exitCode: 4 })).stderr).toContain(
      'would overlap',
    );
    expect((await clouds.admin.run(`${adopt('late', '/prod/')} -n below`, { exitCode: 4 })).stderr).toContain(
      'overlap with mirror prod',
    );
    expect((await clouds.admin.run(`${create} /free/{variable}`, { exitCode: 1 })).stderr).toContain('adoption');
  });

  test('the plan proposes the tags and the KMS key that all secrets have, and a new secret then gets them', async () => {
    const store = clouds.open['Secrets Manager']('eu-west-2');
    const project = { Key: 'Project', Value: 'web' };
    for (const name of ['A', 'B'])
      await store.add(`team/web/${name}`, '1', { KmsKeyId: 'alias/web', Tags: [project, { Key: 'Name', Value: name }] });
    await store.add('other/web/C', '1');
    const adopt = `cloud adopt team ${store.flags} --target-prefix`;
    const proposalOf = async (rest: string) =>
      /get only with (.*?)\. /.exec((await command(`${adopt} ${rest}`)).replaceAll(/\s+/g, ' '))?.[1];
    expect(await proposalOf('/ --dry-run')).toBeUndefined();
    const flags = await proposalOf('team/ --dry-run');
    expect(flags).toBe('--tag Project=web --kms-key-id alias/web');
    expect(await proposalOf(`team/ ${flags} --yes`)).toBeUndefined();
    await command('set web NEW=1 --wait mirrored');
    const { properties } = (await store.inspect())['team/web/NEW']!;
    expect(properties).toMatchObject({ KmsKeyId: 'alias/web', Tags: expect.arrayContaining([project]) });
  });

  test('the command for the rest keeps the exclusions, and can run first', async () => {
    const store = clouds.open['Parameter Store']('eu-west-1');
    for (const key of ['A', 'B', 'C', 'web/D', 'web/E']) await store.add(`/acme/${key}`, '1');
    const first = `cloud adopt params ${store.flags} --high-throughput --target-prefix /acme/ --into acme/ --exclude /acme/web/E`;
    for (const line of [...commandsIn(await command(`${first} --dry-run`)), `${first} --yes`]) await command(line);
    expect(await stampedIn(store)).toEqual(['/acme/A', '/acme/B', '/acme/C', '/acme/web/D']);
    await command('unset acme/params A --yes --wait mirrored');
    await command('mirror delete params --yes');
    await command('set acme/web D=2 --wait mirrored');
    expect([await stampedIn(store), await store.read('/acme/web/D')]).toEqual([['/acme/web/D'], '2']);
  });
});
