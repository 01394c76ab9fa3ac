import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@env-cli/client';
import { eventually, until } from '@env-cli/support/testing';
import { Cluster } from '@env-cli/wire';
import { ServerCredentials } from '@grpc/grpc-js';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { TestAuthority } from '../../../apps/server/src/testing/certificates.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { TestClient } from '../../../apps/server/src/testing/test-server.ts';
import { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import type { Program } from '../../kit/program.ts';
import { User, userAt } from '../../kit/user.ts';
import { emulatorOrSkip, RunningEmulator } from '../../support/aws-emulators.ts';
import { EmulatedStore } from '../../support/aws-store.ts';
import { AzureFake } from '../../support/azure/azure-fake.ts';
import { bundledMember, smallFiles } from '../../support/cluster.ts';
import { replaced } from '../../support/examples.ts';
import { RecordingServer } from '../../support/recording-server.ts';

const moto = emulatorOrSkip('moto');
const email = 'env-cli@test-project.iam.gserviceaccount.com';

(moto === null ? describe.skip : describe)(
  'a member with deploy/cloud-member.toml (moto, and our fakes of Azure and Google)',
  () => {
    let aws: RunningEmulator;
    let azure: AzureFake;
    let google: FakeSecretManager;
    let jaeger: RecordingServer;
    let member: Program;
    let client: Client;
    let ports: readonly number[];
    const cli = (line: string): Promise<string> => userAt(`127.0.0.1:${ports[0]}`).output(line);

    beforeAll(async () => {
      const folder = useFolder();
      const file = (name: string, content: string): string => writeIn(folder, name, content);
      const { caFile, certFile, keyFile } = new TestAuthority(folder, 'ca').issue('google', 'DNS:localhost');
      const pair = { cert_chain: readFileSync(certFile), private_key: readFileSync(keyFile) };
      [aws, azure, google, jaeger] = await Promise.all([
        RunningEmulator.start(moto!).then(stoppedAtEnd),
        AzureFake.start().then(closedAtEnd),
        FakeSecretManager.start(ServerCredentials.createSsl(null, [pair])).then(stoppedAtEnd),
        RecordingServer.start().then(closedAtEnd),
      ]);
      ports = await freePorts(3);
      const key = generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ type: 'pkcs8', format: 'pem' });
      const account = { type: 'service_account', project_id: 'test-project', private_key: key, client_email: email };
      const configuration = replaced(readFileSync('deploy/cloud-member.toml', 'utf8'), {
        '9090': String(ports[2]),
        'your-subscription-id': azure.management.subscription,
        'your-tenant-id': azure.entra.tenant,
        'your-project-id': 'test-project',
        '/path/to/service-account.json': file('account.json', JSON.stringify(account)),
        'http://jaeger:14268': jaeger.url,
      });
      const flags = [
        `--config=${file('member.toml', configuration)}`,
        '--bootstrap',
        '--insecure',
        '--cloud-budget-usd=100',
        `--master-key-file=${file('master.key', `${randomBytes(32).toString('base64')}\n`)}`,
        `--data-dir=${join(folder, 'data')}`,
        `--listen=127.0.0.1:${ports[0]}`,
        `--peer-listen=127.0.0.1:${ports[1]}`,
      ];
      member = new User().start([process.execPath, bundledMember, ...flags], {
        env: {
          ...smallFiles,
          ...aws.clientEnv,
          ...azure.env,
          AZURE_CLIENT_ID: azure.entra.clientId,
          AZURE_CLIENT_SECRET: azure.entra.clientSecret,
          NODE_EXTRA_CA_CERTS: file('all-ca.pem', [caFile, azure.caFile].map((path) => readFileSync(path, 'utf8')).join('')),
          CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: `https://localhost:${google.port}/`,
          ...jaeger.confinement,
        },
      });
      await until(async () => (await fetch(`http://127.0.0.1:${ports[2]}/readyz`).catch(() => null))?.ok);
      client = await userAt(`127.0.0.1:${ports[0]}`).client();
    });

    test('[cloud] gives mirrors their provider, their places and their credentials', async () => {
      await cli(`mirror create default --scope / --account ${aws.account}`);
      const vault = azure.vault('env-cli-vault');
      const app = azure.management.app('shop', 'shop-app', {});
      for (const target of [
        { provider: 'aws-secrets-manager', accountId: aws.account, layout: 'blob' },
        { provider: 'azure-key-vault' },
        { provider: 'azure-functions', resourceGroup: 'shop', nameTemplate: 'shop-app' },
        { provider: 'gcp-secret-manager' },
      ] as const)
        await client.mirrors.create({ name: target.provider, scope: '/', target });
      await client.environments.create('shop', { variables: { PORT: { value: '80', secret: false } } });
      expect(await client.mirrors.wait()).toMatchObject({ behind: [], stuck: [] });

      const store = new EmulatedStore(aws, 'us-west-2');
      expect(await store.parameters('/env-cli/shop')).toEqual(new Map([['PORT', '80']]));
      expect(await store.secret('env-cli/shop')).toBe('{"PORT":"80"}');
      expect(vault.values()).toEqual({ 'shop--port': '80' });
      expect(app.settings()).toMatchObject({ PORT: '80' });
      expect(google.value('env-cli-shop--PORT')).toBe('80');
      const { request, metadata } = google.calls.find(({ method }) => method === 'addSecretVersion')!;
      expect(request.parent).toContain('projects/test-project/');
      expect(Buffer.from(String(metadata.get('authorization')[0]).split('.')[1]!, 'base64url').toString()).toContain(email);
      expect(await cli(`cloud list --account ${aws.account}`)).toMatch(/shop .*mirror default\/default/);
    });

    test('[distributed] and [autoscaling] set the election timeout, and the advice on voters and readers', async () => {
      await member.waitFor('the election timeout is 9s');
      await member.waitFor('the cluster has 1 of the 3 voters');
      const status = await cli('cluster status');
      expect(status).toContain('distributed.replication_factor asks for 2 more voters');
      expect(status).toContain('The cluster has 0 readers, and autoscaling recommends 2.');
    });

    test('[observability] serves metrics, sends traces in the format of Jaeger, and sets the level of the log', async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${ports[2]}/metrics`)).text();
      expect(metrics).toContain('\nenv_cli_mirror_monthly_budget_usd 100\n');
      expect(metrics).toContain('\nenv_cli_autoscaling_recommended_readers 2\n');
      const traced = new TestClient(`127.0.0.1:${ports[0]}`);
      const metadata = { traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01` };
      await traced.call(Cluster, 'members', {}, { metadata }).finally(() => traced.close());
      await until(() => jaeger.requests.some(({ body }) => body.includes('Members')), 30_000);
      expect(jaeger.requests[0]).toMatchObject({ path: '/api/traces', headers: { 'content-type': 'application/x-thrift' } });
      expect(member.output).toContain('"level":"info"');
      expect(member.output).not.toContain('"level":"debug"');
    });
  },
);

test('a cluster with the heartbeats of the example measures its readers, survives its leader, and cannot run alone', async () => {
  const [distributed = ''] = /\[distributed\][^[]*/.exec(readFileSync('deploy/cloud-member.toml', 'utf8'))!;
  const configuration = writeIn(useFolder(), 'member.toml', distributed);
  let ownFlags: readonly string[] = [];
  const { admin, processes: cluster } = await useCluster({
    members: 3,
    spareCount: 2,
    flags: ['--autoscaling', '--autoscaling-min-replicas=1', '--autoscaling-target-cpu=1000', '--autoscaling-down-cooldown=0s'],
    memberFlags: () => [`--config=${configuration}`, ...ownFlags],
  });
  const client = await admin.client({ timeoutMs: 120_000, connectTimeoutMs: 120_000 });
  for (const memberId of [4, 5]) {
    const { peerAddress } = cluster.joinMember(memberId, memberId);
    await eventually('the new reader', () => client.cluster.addMember({ memberId, peerAddress, learner: true }));
  }
  const { leaderId, missingVoters } = await client.cluster.status({ address: cluster.member(1).apiAddress });
  expect(missingVoters).toBe(0);
  // The advice falls only if both readers have reported their load.
  await eventually('the advice', async () => {
    const { readers } = await client.cluster.status({ address: cluster.member(leaderId).apiAddress });
    return readers?.count === 2 && readers.recommended === 1;
  });

  await cluster.end(leaderId, 'SIGTERM');
  ownFlags = ['--distributed=false', '--members='];
  const alone = cluster.startMember(leaderId);
  expect(await cluster.exited(leaderId, 120_000)).toBe(2);
  expect(alone.log).toContain('the cluster of this member has 5 members');
  ownFlags = [];
  cluster.startMember(leaderId);
  await cluster.ready();

  await cluster.end((await client.cluster.status()).leaderId);
  await client.environments.create('after-the-election');
}, 400_000);
