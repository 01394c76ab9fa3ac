import { eventually } from '@env-cli/support/testing';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { pathOf, python } from '../grpc/tools.ts';
import { useCluster } from '../../kit/cluster.ts';
import { emulatorOrSkip, RunningEmulator } from '../../support/aws-emulators.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { hashicorpOrSkip, HashicorpServer, managementToken } from '../../support/hashicorp-servers.ts';
import { kubernetesOrSkip, KubernetesServer } from '../../support/kubernetes-server.ts';
import { offlineVault } from '../../support/offline-vault.ts';
import { MovingPage, secret } from './moving-page.ts';

jest.setTimeout(400_000);

const page = new MovingPage(await useCluster());
const allSecret = { plain: {}, secrets: { PORT: '80', API_KEY: secret } };
const mixed = { plain: { PORT: '80' }, secrets: { API_KEY: secret } };
page.save('secret', secret);
page.save('values.json', JSON.stringify({ PORT: 80, API_KEY: secret }));

const servers: { stop(): Promise<void> }[] = [];
afterEach(() => Promise.all(servers.splice(0).map((server) => server.stop())));

function binOf(requirement: string): string | null {
  const found = condaPrograms(requirement);
  return pathOf('bin' in found ? { path: found.bin } : found);
}

const missing = (...tools: readonly unknown[]): string | null => (tools.includes(null) ? 'a program is missing' : null);

const vault = binOf('vault=2.0.1');
describeWhere('Vault', missing(vault), () => {
  beforeEach(async () => {
    const server = await HashicorpServer.start('vault', vault!);
    servers.push(server);
    page.program('vault', `exec "${vault}/vault" "$@"`, {
      ...offlineVault,
      VAULT_ADDR: server.address,
      VAULT_TOKEN: managementToken,
    });
    // A new mount of KV can refuse the first writes.
    await eventually('a write to Vault', () => page.sh('vault kv put secret/shop/prod @values.json').then(() => true));
  });

  test('the recipe for Vault moves a secret of both versions of KV', async () => {
    await page.follow('Vault');
    expect(await page.stored()).toEqual(allSecret);
    await page.sh('vault secrets enable -version=1 kv && vault kv put kv/a @values.json');
    await page.sh('vault kv get -format=yaml kv/a | env-cli import - old --create --format yaml');
    expect(await page.stored('old')).toEqual(allSecret);
    await expect(page.sh('vault kv get secret/shop/prod | env-cli import - old')).rejects.toThrow('This is a table of Vault');
  });

  test('the recipe for a folder of Vault moves subfolders, and names the secrets that it cannot move', async () => {
    await page.sh(`echo '{"db": {"port": 1}}' | vault kv put secret/shop/eu/dev -`);
    await page.sh('vault kv put secret/shop/eu/a A=1 && vault kv delete secret/shop/eu/a && vault kv put "secret/shop/A b" A=1');
    await expect(page.follow('A whole folder')).rejects.toThrow(
      /completely: secret\/shop\/A b\n.*undelete.*completely: secret\/shop\/eu\/a\n/s,
    );
    expect(await page.stored()).toEqual(allSecret);
    expect(await page.stored('shop/eu/dev')).toEqual({ plain: {}, secrets: { db: '{"port":1}' } });
    await page.sh('vault kv metadata delete secret/shop/eu/a && vault kv metadata delete "secret/shop/A b"');
    await page.follow('A whole folder');
  });
});

const consul = hashicorpOrSkip('consul');
describeWhere('Consul', missing(consul), () => {
  test('the recipe for Consul moves a folder', async () => {
    const server = await HashicorpServer.start('consul', consul!);
    servers.push(server);
    page.program('consul', `exec "${consul}/consul" "$@"`, {
      CONSUL_HTTP_ADDR: server.address,
      CONSUL_HTTP_TOKEN: managementToken,
    });
    await page.sh('consul kv put shop/prod/ && consul kv put shop/prod/PORT 80 && consul kv put shop/prod/API_KEY @secret');
    await page.follow('Consul');
    expect(await page.stored()).toEqual(mixed);
  });
});

const [emulator, aws] = [emulatorOrSkip('ministack'), pathOf(python('awscli', ['awscli==1.45.11']))];
describeWhere('AWS', missing(emulator, aws), () => {
  beforeEach(async () => {
    const server = await RunningEmulator.start(emulator!);
    servers.push(server);
    page.program('aws', `exec "${aws}" -m awscli --region eu-west-1 --endpoint-url ${server.endpoint} "$@"`, server.clientEnv);
  });

  test('the recipe for Parameter Store moves a path', async () => {
    await page.sh('aws ssm put-parameter --name /shop/prod/db/host --type String --value db');
    await page.sh('aws ssm put-parameter --name /shop/prod/API_KEY --type SecureString --value file://secret');
    await page.follow('Parameter Store');
    expect(await page.stored()).toEqual({ ...mixed, plain: { db__host: 'db' } });
  });

  test('the recipe for Secrets Manager moves a secret', async () => {
    await page.sh('aws secretsmanager create-secret --name shop/prod --secret-string file://values.json');
    await page.follow('Secrets Manager');
    expect(await page.stored()).toEqual(allSecret);
  });
});

const [kubernetes, kubectl] = [kubernetesOrSkip(), binOf('kubernetes-client=1.34.3')];
describeWhere('Kubernetes', missing(kubernetes, kubectl), () => {
  test('the recipe for Kubernetes moves a ConfigMap and a Secret, also as YAML', async () => {
    const server = await KubernetesServer.start(kubernetes!);
    servers.push(server);
    page.program('kubectl', `exec "${kubectl}/kubectl" --namespace shop "$@"`, { KUBECONFIG: server.kubeconfig('moving') });
    await page.sh('kubectl create namespace shop && kubectl create configmap shop --from-literal PORT=80');
    await page.sh('kubectl create secret generic shop --from-file API_KEY=secret');
    await page.follow('Kubernetes');
    await page.sh('kubectl get configmap/shop secret/shop -o yaml --show-managed-fields | env-cli import - yaml --create');
    expect([await page.stored(), await page.stored('yaml')]).toEqual([mixed, mixed]);
  });
});

const compose = binOf('docker-compose=5.5.1');
describeWhere('Compose', missing(compose), () => {
  test('the recipe for Compose moves a service with a reference and an env_file', async () => {
    // `config` needs no engine.
    page.program('docker', `shift; exec "${compose}/docker-compose" "$@"`, {
      DOCKER_HOST: `unix://${page.folder}/none`,
      GIVEN: secret,
    });
    page.save('api.env', 'PORT=80');
    page.save(
      'compose.yaml',
      'services:\n db: {image: a, environment: [A=1]}\n api: {image: a, env_file: api.env, environment: [API_KEY=$GIVEN, UNSET]}',
    );
    await page.follow('Compose');
    expect(await page.stored()).toEqual(mixed);
  });

  test('the format compose-env reads the dollars of an env_file as Compose does', async () => {
    const values = [
      'pass$$1234',
      '$$2y$$10$$abc',
      '$$$$',
      'a$$',
      'a$$$',
      '$$HOST',
      '$${HOST}',
      '$$${HOST}',
      '${HOST}$$',
      '$HOST.$$',
      '${NONE:-a$$1}',
      '1$ $$',
    ];
    const lines = values.flatMap((value) => [value, `"${value}"`, `'${value}'`]).map((value, at) => `V${at}=${value}`);
    page.save('dollars.env', ['HOST=db', ...lines, 'ESCAPED="\\$\\$ \\$$$"'].join('\n'));
    page.save('dollars.yaml', 'services:\n api: {image: a, env_file: dollars.env}');
    await page.sh(
      `DOCKER_HOST=unix://${page.folder}/none "${compose}/docker-compose" -f dollars.yaml config | env-cli import - real --create`,
    );
    await page.sh('env-cli import dollars.env shop/prod --create --format compose-env --resolve-references');
    expect(await page.stored()).toEqual(await page.stored('real'));
    expect((await page.stored()).secrets['V0']).toBe('pass$1234');
  });
});
