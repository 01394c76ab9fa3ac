import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { connect } from '@env-cli/client';
import { describeKind, targetKinds } from '@env-cli/provider-registry';
import { DeliveryState } from '@env-cli/wire';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run } from '../../testing/run-program.ts';

const mirrorTo = (name: string, provider: string, value: object) => ({ name, target: { provider: { case: provider, value } } });
const mirrors = [
  mirrorTo('aws', 'awsSecretsManager', { account: { accountId: '123456789012', region: 'eu-west-1' } }),
  { ...mirrorTo('azure', 'azureKeyVault', { vault: 'shop' }), pendingCount: 1n },
  mirrorTo('google', 'gcpParameterManager', { projectId: 'shop-prod' }),
];
const daysAgo = (days: number) => timestampFromMs(Date.now() - days * 86_400_000);
const statuses: Readonly<Record<string, object>> = {
  aws: { lastDriftTime: daysAgo(2.5) },
  azure: { environments: [{ environment: 'shop/prod', state: DeliveryState.TARGET_ERROR, error: 'the vault is locked' }] },
  google: { noDriftSinceTime: daysAgo(3.9) },
};
const stores = [
  { mirror: 'aws', objectCount: 1200n, usd: 480 },
  { mirror: 'azure', objectCount: 3n, usd: 0.001 },
  { mirror: 'google', objectCount: 1n },
];

let member: FakeMember;
beforeAll(async () => {
  member = await FakeMember.start({});
});
afterAll(() => member.stop());
beforeEach(() => {
  member.requests.length = 0;
  Object.assign(member.handlers, {
    'Mirrors.Kinds': () => ({ kinds: targetKinds.map(describeKind) }),
    'Cluster.Defaults': () => ({}),
    'Mirrors.List': () => ({ mirrors }),
    'Mirrors.Status': ({ name }: { name: string }) => statuses[name],
    'Clouds.Costs': () => ({ stores, totalUsd: 480.001, complete: false }),
  });
});

const list = (...args: readonly string[]) => run(['cloud', 'list', ...args], { env: { ENV_CLI_ENDPOINT: member.address } });

test('cloud list without a place shows all mirrors, the error of a failing one, and that the total is incomplete', async () => {
  const { exitCode, stdout, stderr } = await list();
  expect(stdout.split('\n')).toEqual([
    'MIRROR  VENDOR  ACCOUNT       REGION     OBJECTS  STATE      LAST DRIFT   USD/MONTH',
    'aws     AWS     123456789012  eu-west-1    1,200  delivered  2 d ago         480.00',
    'azure   Azure   shop          -                3  retrying   unknown          <0.01',
    'google  Google  shop-prod     global           1  delivered  none in 3 d    unknown',
    'total                                                                     >= 480.00',
    '',
  ]);
  expect(stderr).toContain('Mirror azure: shop/prod: the vault is locked');
  expect(stderr).toContain('The total is incomplete.');
  expect(stderr).not.toContain('imitations');
  expect(exitCode).toBe(0);
});

test('the JSON of the overview has null for each unknown number', async () => {
  expect(JSON.parse((await list('-o', 'json')).stdout)).toMatchObject({
    mirrors: [
      { name: 'aws', service: 'Secrets Manager', state: 'delivered', lastDrift: { kind: 'found' }, monthlyCostUsd: 480 },
      { name: 'azure', region: null, lastDrift: { kind: 'unknown' }, problems: ['shop/prod: the vault is locked'] },
      { name: 'google', lastDrift: { kind: 'none' }, monthlyCostUsd: null },
    ],
    totalUsd: 480.001,
    complete: false,
    cloudsImitated: false,
  });
});

test('a mirror whose status cannot be read is not shown as delivered, and a deleted one is left out', async () => {
  const refusals: Record<string, FakeRefusal> = {
    aws: new FakeRefusal('INTERNAL', 'INTERNAL', 'a fault'),
    azure: new FakeRefusal('NOT_FOUND', 'MIRROR_NOT_FOUND', 'no such mirror'),
  };
  member.handlers['Mirrors.Status'] = ({ name }) => refusals[name] ?? {};
  expect(JSON.parse((await list('-o', 'json')).stdout).mirrors).toMatchObject([
    { name: 'aws', state: 'unknown', problems: [expect.stringContaining('a fault')] },
    { name: 'google', state: 'delivered' },
  ]);
});

test('the overview has the states, and no total of 0, if the call for costs fails', async () => {
  member.handlers['Clouds.Costs'] = () => new FakeRefusal('INTERNAL', 'INTERNAL', 'the read failed');
  const { exitCode, stdout, stderr } = await list();
  expect(stdout).toMatch(/^aws .* unknown +delivered .* unknown$[^]*^total +unknown$/m);
  expect(stderr).toContain('Objects and costs are unknown: ');
  expect(exitCode).toBe(0);
});

test('a cost and the total are provisional until the leader has listed the store, except for a target without prices', async () => {
  const priced = { objectCount: 1n, usd: 2, lines: [{ item: 'secret' }] };
  member.handlers['Clouds.Costs'] = () => ({
    stores: [
      { mirror: 'aws', ...priced },
      { mirror: 'azure', ...priced, age: {} },
      { mirror: 'google', objectCount: 1n, usd: 0 },
    ],
    totalUsd: 4,
    complete: true,
  });
  const { stdout, stderr } = await list('-n', 'team');
  expect(stdout.match(/\S+$/gm)).toEqual(['USD/MONTH', '~2.00', '2.00', '0.00', '~4.00']);
  expect(stderr).toMatch(/provisional .* run 'env-cli cloud cost --namespace team'/);
});

test.each([
  ['a missing right', {}, [{ mirror: 'azure', error: 'denied', errorReason: 'ACCESS_DENIED' }], 'you need the right "mirror"'],
  ['a deletion', { deleting: true }, [], 'omits mirrors that are being deleted'],
])('the overview names %s as the reason of an unknown cost, and proposes no command', async (_reason, facts, costs, text) => {
  member.handlers['Mirrors.List'] = () => ({ mirrors: [{ ...mirrors[1], ...facts }] });
  member.handlers['Clouds.Costs'] = () => ({ stores: costs });
  const { stderr } = await list();
  expect(stderr).toContain(text);
  expect(stderr).not.toContain('cloud cost');
});

test('the overview of 128 mirrors has them all, and waits for at most 8 statuses at a time', async () => {
  const names = Array.from({ length: 128 }, (_, at) => `m${100 + at}`);
  member.handlers['Mirrors.List'] = () => ({ mirrors: names.map((name) => ({ ...mirrors[0], name })) });
  member.handlers['Mirrors.Status'] = () => ({});
  const client = await connect(member.address, { timeoutMs: 60_000 });
  try {
    expect((await client.clouds.overview()).mirrors).toMatchObject(names.map((name) => ({ name, state: 'delivered' })));

    let waitingCount = 0;
    const full = Promise.withResolvers<void>();
    member.handlers['Mirrors.Status'] = () => {
      if (++waitingCount === 8) full.resolve();
      return new Promise(() => undefined);
    };
    const abort = new AbortController();
    const ended = client.clouds.overview({ signal: abort.signal }).catch((error: unknown) => error);
    await full.promise;
    // This call arrives after all earlier ones.
    await client.mirrors.list();
    abort.abort();
    expect([waitingCount, await ended]).toMatchObject([8, { code: 'CANCELLED' }]);
  } finally {
    await client.close();
  }
});

test('the overview of long names fits a terminal with 100 columns', async () => {
  const long = mirrorTo('payments-production-secrets-in-frankfurt', 'gcpSecretManager', {
    projectId: 'payments-production-123456789',
    location: 'northamerica-northeast1',
  });
  member.handlers['Mirrors.List'] = () => ({ mirrors: [{ ...long, paused: true, failedCount: 120n }] });
  member.handlers['Mirrors.Status'] = () => statuses['google']!;
  const env = { ENV_CLI_ENDPOINT: member.address, NO_COLOR: '1' };
  const { stdout } = await run(['cloud', 'list'], { env, stdoutIsTerminal: true, columns: 100 });
  expect(stdout).toContain('120 failed');
  expect(Math.max(...stdout.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(100);
});

test('with a default provider, cloud list lists that store, and --all lists the mirrors', async () => {
  member.handlers['Cluster.Defaults'] = () => ({ provider: 'aws-ssm', cloudsImitated: true });
  member.handlers['Clouds.List'] = () => ({ environments: [{ name: 'legacy/prod', objectCount: 2n }] });
  expect(await list()).toMatchObject({
    stdout: expect.stringContaining('legacy/prod'),
    stderr: expect.stringContaining('add --all'),
  });
  expect(await list('--all')).toMatchObject({
    stdout: expect.stringContaining('USD/MONTH'),
    stderr: expect.stringContaining('The stores are local imitations.'),
  });
});

test.each([
  ['--all --mirror aws', '--all lists all mirrors'],
  ['--all --aws-ssm', '--all lists all mirrors'],
  ['--max-age 1m', 'the place is missing'],
])('cloud list %s is a usage error', async (line, text) => {
  expect(await list(...line.split(' '))).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(text) });
});

test('the overview without mirrors names the next steps, and its JSON is an empty list', async () => {
  member.handlers['Mirrors.List'] = () => ({});
  expect(await list()).toMatchObject({ exitCode: 0, stdout: '', stderr: expect.stringContaining('env-cli cloud adopt --help') });
  expect(JSON.parse((await list('-o', 'json')).stdout)).toMatchObject({ mirrors: [], totalUsd: 0, complete: true });
});

test('the overview names the site of a kind that only the member knows', async () => {
  const kind = { name: 'new-kind', vendor: 'Newco', service: 'Builds', accountOptions: ['team'], regionOption: 'stage' };
  Object.assign(member.handlers, {
    'Mirrors.Kinds': () => ({ kinds: [kind] }),
    'Mirrors.List': () => ({
      mirrors: [mirrorTo('aws', 'generic', { kind: 'new-kind', options: { team: 'shop', stage: 'prod' } })],
    }),
  });
  expect(JSON.parse((await list('-o', 'json')).stdout).mirrors).toMatchObject([
    { provider: 'new-kind', vendor: 'Newco', service: 'Builds', account: 'shop', region: 'prod' },
  ]);
});
