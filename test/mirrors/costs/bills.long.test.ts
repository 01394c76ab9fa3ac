import type { Client, MirrorDefinition } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { status } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { type EmulatedAccount, startAccount } from '../../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import { manualPolicy } from '../../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { sdkClientsOf } from '../../../libs/mirrors/providers/aws/src/testing/sdk-clients.ts';
import { Refused } from '../../../libs/mirrors/providers/google/src/testing/fake-google.ts';
import { FakeParameterManager } from '../../../libs/mirrors/providers/google/src/testing/fake-parameter-manager.ts';
import { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import { emulatorOrSkip } from '../../support/aws-emulators.ts';
import { AzureFake } from '../../support/azure/azure-fake.ts';
import { isFullRun } from '../../support/full-run.ts';
import {
  appConfigurationBill,
  type Bill,
  keyVaultBill,
  parameterStoreBill,
  type Scan,
  secretManagerBill,
  secretsManagerBill,
} from './bills.ts';

const moto = emulatorOrSkip('moto');
/** Each ratio to the bill is within 5 %. */
const agreement = { sum: expect.closeTo(1, 1), calls: expect.closeTo(1, 1), storageDifferenceUsd: expect.closeTo(0) };
const testMs = 400_000;
/** The price of 400 calls, which is more than the deliveries of a mirror make here. */
const deliveriesUsdMax = 0.002;
/** The calls to the store itself. */
const callsLineOf = ({ lines }: { readonly lines: readonly { item: string; quantity: number; usd: number }[] }) =>
  lines.findLast(({ item }) => item !== 'aws-kms call')!;
const variables = (count: number, value = 'a') => Object.fromEntries(Array.from({ length: count }, (_, i) => [`V${i}`, value]));

(moto === null ? describe.skip : describe)('the costs of a real member, and the bills of moto and our fakes', () => {
  let aws: EmulatedAccount;
  let azure: AzureFake;
  let google: FakeSecretManager;
  let parameters: FakeParameterManager;
  let cluster: Cluster;
  let client: Client;
  const table = [['store', 'cloud cost', 'bill', 'difference', 'charged calls', 'in the bill']];
  const cli = (line: string) => cluster.admin.attempt(`${line} --timeout 200s`);
  const costOf = async (flags: string) => JSON.parse((await cli(`cloud cost ${flags} -o json`)).stdout);
  const delivered = async () => expect((await client.mirrors.wait({ timeoutMs: 200_000 })).behind).toEqual([]);

  async function write(environment: string, values: Record<string, string>): Promise<void> {
    await client.environments.set(environment, values, { createIfAbsent: true });
    await delivered();
  }

  async function mirror(name: string, target: MirrorDefinition['target']): Promise<void> {
    await client.mirrors.create({ name, prefix: `${name}/`, target });
  }

  /** A repair is a scan at the request of a user. The scans of the member itself are rare, so that none falls into a recording. */
  async function scanOf(intervalSeconds: number, ...names: readonly string[]): Promise<Scan> {
    // The leader then needs no list of its own.
    for (const name of names) await client.clouds.costs({ place: { mirror: name }, refresh: true });
    const scan = async () => {
      for (const name of names) for await (const { problem } of client.mirrors.repair(name)) expect(problem || null).toBeNull();
    };
    return { run: scan, intervalSeconds };
  }

  /** Compares the sum, and each of its two parts, so that a large one cannot hide a fault in the other. */
  async function compared(store: string, { intervalSeconds }: Scan, bill: Bill, ...names: readonly string[]) {
    let [usd, calls, callsUsd] = [0, 0, 0];
    for (const name of names) {
      expect(await cli(`mirror update ${name} --scan-interval ${intervalSeconds}s`)).toMatchObject({ exitCode: 0 });
      const [cost] = (await costOf(`--mirror ${name}`)).mirrors;
      usd += cost.usd;
      calls += callsLineOf(cost).quantity;
      for (const line of cost.lines) if (line.basis === 'calculated') callsUsd += line.usd;
    }
    for (const name of names) await cli(`mirror update ${name} --scan-interval default`);
    const difference = `${((100 * (usd - bill.usd)) / bill.usd).toFixed(1)} %`;
    table.push([store, usd.toFixed(3), bill.usd.toFixed(3), difference, String(calls), String(Math.round(bill.chargedCalls))]);
    return { sum: usd / bill.usd, calls: calls / bill.chargedCalls, storageDifferenceUsd: usd - callsUsd - bill.storageUsd };
  }

  beforeAll(async () => {
    aws = closedAtEnd(await startAccount(moto!, manualPolicy()));
    azure = closedAtEnd(await AzureFake.start());
    google = stoppedAtEnd(await FakeSecretManager.start());
    parameters = stoppedAtEnd(await FakeParameterManager.start());
    const env = {
      ...aws.memberEnv,
      ...azure.env,
      AWS_EC2_METADATA_DISABLED: 'true',
      METADATA_SERVER_DETECTION: 'none',
      CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: `http://127.0.0.1:${google.port}`,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_PARAMETERMANAGER: `http://127.0.0.1:${parameters.port}`,
    };
    const flags = [
      `--aws-region=${aws.region}`,
      `--aws-account-id=${aws.account}`,
      `--azure-tenant-id=${azure.entra.tenant}`,
      '--azure-client-id-env=FAKE_CLIENT_ID',
      '--azure-client-secret-env=FAKE_CLIENT_SECRET',
      '--gcp-project-id=test-project',
      '--mirror-scan-interval=24h',
    ];
    cluster = await useCluster({ needs: 'mirrors', env, flags });
    client = await cluster.admin.client({ timeoutMs: 200_000 });
  });
  afterAll(() => {
    process.stdout.write(
      `${table.map(([store, ...cells]) => store!.padEnd(62) + cells.map((cell) => cell.padStart(15)).join('')).join('\n')}\n`,
    );
  });

  test(
    'an adopted Parameter Store pays only for its one large value, without a mirror too, and after that value shrinks',
    async () => {
      const count = isFullRun ? 300 : 20;
      const { ssm } = sdkClientsOf(aws);
      for (let i = 0; i < count; i++) {
        const content = i === 0 ? ({ Value: 'x'.repeat(6_000), Tier: 'Advanced' } as const) : { Value: 'small' };
        await ssm.putParameter({ Name: `/env-cli/acme/app${i % 10}/V${i}`, Type: 'SecureString', ...content });
      }
      ssm.destroy();
      const place = '--aws-ssm --target-prefix /env-cli/acme/';
      expect(await costOf(place)).toMatchObject({
        totalUsd: 0.05,
        complete: true,
        mirrors: [{ mirror: '', objectCount: count }],
      });
      // The advice needs the size of the advanced parameter.
      const reads = aws.proxy.calls.filter(({ operation }) => !['STS', 'DescribeParameters'].includes(operation));
      expect(reads.map(({ body }) => body)).toEqual([{ Names: ['/env-cli/acme/app0/V0'], WithDecryption: false }]);

      expect(await cli(`cloud adopt acme ${place} --into acme --yes`)).toMatchObject({ exitCode: 0 });
      await delivered();
      await write('acme/app0', { V0: 'small' });
      const scan = await scanOf(600, 'acme');
      // The first scan after a write reads the parameter again to decrypt it.
      await scan.run();
      const bill = await parameterStoreBill(aws, '/env-cli/acme/', scan);
      expect(await compared(`Parameter Store: ${count} adopted, one had 6,000 bytes`, scan, bill, 'acme')).toEqual(agreement);
    },
    2 * testMs,
  );

  test(
    'with higher throughput, Parameter Store charges for the reads of standard and advanced parameters',
    async () => {
      await mirror('fast', { provider: 'aws-ssm', prefix: '/env-cli/fast/', highThroughput: true });
      await write('fast/prod', { ...variables(12), A: 'x'.repeat(5_000), B: 'x'.repeat(5_000) });
      const scan = await scanOf(600, 'fast');
      await scan.run();
      const bill = await parameterStoreBill(aws, '/env-cli/fast/', scan, { isHighThroughput: true });
      expect(await compared('Parameter Store: 14 with higher throughput, 2 advanced', scan, bill, 'fast')).toEqual(agreement);
    },
    testMs,
  );

  test(
    'Secrets Manager charges for each secret, also for those that the mirror has left',
    async () => {
      expect(
        await cli('mirror create secrets --aws-secrets-manager --layout per-variable --prefix secrets/ --withdrawal leave'),
      ).toMatchObject({ exitCode: 0 });
      for (const [name, count] of Object.entries({ a: 25, b: 5, gone: 6 })) await write(`secrets/${name}`, variables(count));
      await client.environments.delete('secrets/gone');
      await delivered();
      const scan = await scanOf(600, 'secrets');
      expect(
        await compared('Secrets Manager: 30 secrets, and 6 left', scan, await secretsManagerBill(aws, scan), 'secrets'),
      ).toEqual(agreement);
    },
    testMs,
  );

  test(
    'Key Vault charges for the lists of the whole vault',
    async () => {
      const vault = azure.vault('shared');
      for (let i = 0; i < 200; i++) vault.put(`foreign-${i}`, 'x');
      await mirror('vault', { provider: 'azure-key-vault', vault: 'shared', prefix: 'own-' });
      await write('vault/prod', variables(30));
      // The mirror reads a new value again until its time of change identifies it.
      for (const name of Object.keys(vault.values())) vault.age(name);
      const scan = await scanOf(600, 'vault');
      await scan.run();
      expect(
        await compared('Key Vault: 30 secrets beside 200 of other programs', scan, await keyVaultBill(azure, scan), 'vault'),
      ).toEqual(agreement);
    },
    testMs,
  );

  test.each([
    ['Key Vault', 'busyvault', { provider: 'azure-key-vault', vault: 'busy' }],
    ['Parameter Store', 'busyparams', { provider: 'aws-ssm', prefix: '/env-cli/busy/', tier: 'advanced' }],
  ] as const)(
    'in %s, changes add the calls of their deliveries',
    async (store, name, target) => {
      azure.vault('busy');
      await mirror(name, target);
      await write(`${name}/prod`, variables(3));
      // Each delivery decrypts the parameters that the one before has written.
      await write(`${name}/prod`, { V0: 'first change' });
      const callsLine = async () => callsLineOf((await costOf(`--mirror ${name}`)).mirrors[0]);
      const before = await callsLine();
      // These changes are the only ones of the month.
      const changes = {
        intervalSeconds: 30.4375 * 86_400,
        run: async () => {
          for (let i = 0; i < 5; i++) await write(`${name}/prod`, { V0: `changed ${i}` });
        },
      };
      const bill = await (store === 'Key Vault'
        ? keyVaultBill(azure, changes)
        : parameterStoreBill(aws, '/env-cli/busy/', changes));
      const after = await callsLine();
      const calls = after.quantity - before.quantity;
      const sums = [after.usd - before.usd, bill.usd - bill.storageUsd].map((usd) => usd.toFixed(5));
      const difference = `${(100 * (calls / bill.chargedCalls - 1)).toFixed(1)} %`;
      table.push([`${store}: 5 changes`, ...sums, difference, String(calls), String(bill.chargedCalls)]);
      expect(calls / bill.chargedCalls).toEqual(agreement.calls);
      await client.mirrors.delete(name);
      await until(async () => (await client.mirrors.list()).mirrors.every((each) => each.name !== name), 200_000);
    },
    testMs,
  );

  test(
    'two mirrors share the price and the included calls of one App Configuration store',
    async () => {
      const store = azure.store('settings');
      for (const name of ['one', 'two']) {
        // With four pages for each scan, the calls exceed the included ones.
        for (let i = 0; i < 300; i++) store.put('other', `${name}/K${i}`, 'x');
        await mirror(name, { provider: 'azure-app-configuration', store: 'settings', prefix: `${name}/` });
        for (const environment of ['a', 'b', 'c'])
          await client.environments.set(`${name}/${environment}`, { A: { value: '1', secret: false } }, { createIfAbsent: true });
      }
      await delivered();
      const scan = await scanOf(2, 'one', 'two');
      const bill = await appConfigurationBill(azure, scan);
      expect(await compared('App Configuration: two mirrors, a scan every 2 s', scan, bill, 'one', 'two')).toEqual(agreement);
    },
    testMs,
  );

  test(
    'Secret Manager charges for the versions that exist, in each location, and only for accesses',
    async () => {
      await mirror('google', {
        provider: 'gcp-secret-manager',
        layout: 'per-variable',
        keepVersions: 10,
        replicaLocations: 'europe-west1,europe-west4',
      });
      await write('google/prod', variables(10));
      for (const value of ['b', 'c']) await write('google/prod', { V0: value });
      const scan = await scanOf(600, 'google');
      expect(
        await compared(
          'Secret Manager: 10 secrets, 12 versions, 2 locations',
          scan,
          await secretManagerBill(google, scan),
          'google',
        ),
      ).toEqual(agreement);
    },
    testMs,
  );

  test(
    'without the permission to list versions, their number follows from the stamps and is marked as assumed',
    async () => {
      google.before = ({ method }) => {
        if (method === 'listSecretVersions') throw new Refused(status.PERMISSION_DENIED, 'denied');
      };
      const { mirrors } = await costOf('--mirror google').finally(() => (google.before = () => {}));
      expect(mirrors[0].lines[0]).toMatchObject({ quantity: 24, basis: 'assumed' });
    },
    testMs,
  );

  test(
    'the table has quantity, price, date and total, and a store that fails keeps its figure and hides no other',
    async () => {
      const { stdout, exitCode } = await cli('cloud cost');
      expect(exitCode).toBe(0);
      expect(stdout).toMatch(/^google +gcp-secret-manager version +24 +counted +0\.06 +\d{4}-\d\d-\d\d +1\.44$/m);
      expect(stdout).toMatch(/\ntotal +\d+\.\d\d\n$/);
      google.before = () => {
        throw new Refused(status.PERMISSION_DENIED, 'denied');
      };
      const failed = await cli('cloud cost').finally(() => (google.before = () => {}));
      expect(failed).toMatchObject({ exitCode: 1, stdout, stderr: expect.stringContaining('could not be read: google.') });
    },
    testMs,
  );

  test(
    'a new leader reports the same costs, but for earlier deliveries, in the metric, the status and the call, without a request for a list',
    async () => {
      const { mirrors } = await costOf('--namespace default');
      const before = Object.fromEntries(mirrors.map(({ mirror: name, usd }: { mirror: string; usd: number }) => [name, usd]));
      await cluster.processes.end(1, 'SIGTERM');
      await cluster.processes.startStopped();
      const metrics = async () => {
        const text = await (await fetch(`http://127.0.0.1:${cluster.processes.member(1).metricsPort}/metrics`)).text();
        const found = text.matchAll(/^env_cli_mirror_monthly_cost_usd\{mirror="default\/(\w+)".*\} (.+)$/gm);
        return Object.fromEntries([...found].map(([, name, usd]) => [name, Number(usd)]));
      };
      let expected: Record<string, number> = {};
      await until(async () => {
        // A list can change a figure by less than the deliveries did.
        if ((await client.clouds.costs()).stores.some(({ ageMs }) => ageMs === null)) return false;
        await client.clouds.costs();
        expected = await metrics();
        return Object.keys(before).every((name) => Math.abs(expected[name]! - before[name]) < deliveriesUsdMax);
      }, 180_000);
      const { stores } = await client.clouds.costs();
      expect(Object.fromEntries(stores.map(({ mirror: name, usd }) => [name, usd]))).toEqual(expected);
      expect((await client.mirrors.status('google').pages().next()).value?.monthlyCostUsd).toBe(expected['google']);
    },
    testMs,
  );

  test(
    'Parameter Manager shows its real versions with an unknown price, and the total is then a lower bound',
    async () => {
      await mirror('unpriced', { provider: 'gcp-parameter-manager', keepVersions: 10 });
      for (const value of ['a', 'b', 'c']) await write('unpriced/prod', { A: value });
      const { stdout } = await cli('cloud cost');
      expect(stdout).toMatch(/^unpriced +gcp-parameter-manager version +3 +counted +unknown +- +unknown$/m);
      expect(stdout).toMatch(/\nunpriced +sum +unknown\n(.*\n)*total +at least \d+\.\d\d\n$/);
    },
    testMs,
  );
});
