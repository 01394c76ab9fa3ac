import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';

import { manualPolicy } from '../../../libs/providers/aws/src/testing/policy.ts';
import { emulatorOrSkip } from '../../support/aws-emulators.ts';
import { type Clouds, startClouds } from './clouds.ts';
import { cli } from './command-line.ts';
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
  async function command(line: string): Promise<string> {
    const { stdout, stderr } = await cli(clouds.cluster, line.replaceAll(/["']/g, ''));
    return stdout + stderr;
  }

  beforeAll(async () => {
    clouds = await startClouds(moto!, 1);
    clouds.aws.proxy.policy = manualPolicy({ 'eu-west-1': '*', 'env-cli/*': '*' });
  });
  afterAll(() => clouds.close());

  test('the commands of the plan adopt over 90 % of a mixed Secrets Manager, and each mirror changes only its own secrets', async () => {
    const store = clouds.open['Secrets Manager']('eu-west-1');
    for (const [key, value] of unmanaged) await store.add(key!, value!);
    for (const key of managed) await store.add(key, json, { Tags: [{ Key: 'aws:cloudformation:stack-name', Value: 'shop' }] });
    const before = await store.inspect();
    const first = `cloud adopt all ${store.flags} --target-prefix /`;
    const plan = await command(first);
    for (const line of [`${first} --yes`, ...commandsIn(plan)]) await command(line);

    const stamped = await stampedIn(store);
    expect([stamped.length, unmanaged.length, Object.keys(before).length]).toEqual([54, 57, 65]);
    expect(plan).toMatch(/--layout blob fits \d+ objects/);
    expect(commandsIn(await command(`${first} --dry-run`))).toEqual([]);
    await command('cloud sync push --overwrite --timeout 2m');
    await command('cloud sync check');
    await command('set all-flat github-token=new --wait mirrored');
    await command('mirror delete all-flat');
    expect(await stampedIn(store)).toEqual(stamped.filter((key) => key.includes('/')));
    await command('set prod/shop api-key=new --wait mirrored');
    await command('mirror delete all');
    const changed = (key: string) => ({ [key]: { ...before[key], value: 'new', versions: expect.anything() } });
    expect(await store.inspect()).toEqual({ ...before, ...changed('github-token'), ...changed('prod/shop/api-key') });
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
    await command('unset acme/params A --wait mirrored');
    await command('mirror delete params');
    await command('set acme/web D=2 --wait mirrored');
    expect([await stampedIn(store), await store.read('/acme/web/D')]).toEqual([['/acme/web/D'], '2']);
  });
});
