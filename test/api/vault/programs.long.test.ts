import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';

import type { Result } from '../../kit/program.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { buildGo } from '../../support/go-build.ts';
import { kubernetesOrSkip, KubernetesServer } from '../../support/kubernetes-server.ts';
import { ClientMachine } from './client-machine.ts';
import { mark, values } from './recipes.ts';
import { compileSpringProgram } from './spring-program.ts';

// The first run downloads and builds the clients.
jest.setTimeout(20 * 60_000);

const secretHash = createHash('sha256').update(values.SECRET_KEY).digest('hex');
const success = (text: string): object => expect.objectContaining({ exitCode: 0, output: expect.stringContaining(text) });
const failure = (text: string): object =>
  expect.objectContaining({ exitCode: expect.not.closeTo(0), output: expect.stringContaining(text) });

function binOf(requirement: string): string {
  const found = condaPrograms(requirement);
  if ('missing' in found) throw new Error(found.missing);
  return found.bin;
}

let machine: ClientMachine;
beforeAll(async () => {
  machine = await ClientMachine.start();
});

const sh = (script: string): Promise<Result> =>
  machine.run('sh', ['-ec', script], { PATH: `${binOf('vault=2.0.1')}${delimiter}${process.env['PATH']}` });

describeWhere('vault', missingOf('micromamba'), () => {
  test('the vault command reads a field, an earlier version and a folder', async () => {
    expect((await sh(machine.recipe('The vault command'))).output).toBe(`${values.DB_URL}oldKeys\n----\nprod\n`);
    expect((await sh('vault kv get -field=SECRET_KEY secret/payments/prod')).output).toBe(values.SECRET_KEY);
  });

  test.each([
    ['kv get -mount=secret payments/prod', success(values.DB_URL)],
    ['kv metadata get secret/payments/prod', success('team:payments')],
    ['kv list secret', success('payments/')],
    ['token lookup', success('service:default/payments/api')],
    ['kv get secret/payments/other', failure('ACCESS_DENIED')],
    ['kv get -namespace=other secret/payments/prod', failure('ACCESS_DENIED')],
    ['kv get kv/payments/prod', failure('Use the mount "secret"')],
    ['kv put secret/payments/prod A=1', failure('env-cli set payments/prod')],
    ['kv patch secret/payments/prod A=1', failure('env-cli set payments/prod')],
  ])('vault %s prints its result or the next step', async (args, expected) => {
    expect(await sh(`vault ${args}`)).toEqual(expected);
  });

  test('vault login stores a token that later commands can use', async () => {
    const login = 'token=$VAULT_TOKEN; unset VAULT_TOKEN; printf %s "$token" | vault login -no-print -';
    expect(await sh(`${login}; vault kv list secret/payments; rm .vault-token`)).toEqual(success('prod'));
  });
});

describeWhere('Spring Cloud Vault', missingOf('mvn', 'javac'), () => {
  let classPath: string;
  beforeAll(async () => {
    classPath = await compileSpringProgram(machine.folder);
  });

  function start(configuration: string): Promise<Result> {
    machine.write('application.yaml', configuration);
    return machine.run('java', ['-XX:TieredStopAtLevel=1', '-cp', classPath, 'Payments']);
  }

  test('a Spring application starts with its values, and logs no secret', async () => {
    const outcome = await start(machine.recipe('Spring Cloud Vault'));
    expect(outcome).toEqual(success(`started with ${values.DB_URL} ${secretHash}`));
    expect(outcome.output).not.toContain(mark);
  });

  test('a Spring application without the right does not start, unless it lacks fail-fast', async () => {
    const denied = machine.recipe('Spring Cloud Vault').replace('payments/prod', 'payments/other');
    expect(await start(denied)).toEqual(failure('ACCESS_DENIED'));
    expect(await start(denied.replace('fail-fast: true', ''))).toEqual(success('started with null'));
  });

  test('a Spring application starts if its environment does not exist', async () => {
    await machine.cluster.admin.runAll('access grant service:default/payments/api consumer payments/none');
    expect(await start(machine.recipe('Spring Cloud Vault').replace('payments/prod', 'payments/none'))).toEqual(
      success('started with null'),
    );
  });
});

const tofu = (line: string): Promise<Result> => machine.run(join(binOf('opentofu=1.11.5'), 'tofu'), line.split(' '));
const tofuRecipe = (): string => machine.recipe('Terraform and OpenTofu');
const state = (): string => readFileSync(join(machine.folder, 'terraform.tfstate'), 'utf8');

describeWhere('OpenTofu with the Vault provider', missingOf('micromamba'), () => {
  beforeAll(async () => {
    // The package has the layout of Terraform's registry, and OpenTofu looks for its own.
    const version = 'hashicorp/vault/5.9.0';
    const platform = `${process.platform}_${process.arch.replace('x64', 'amd64')}`;
    const mirrored = join(machine.folder, 'plugins/registry.opentofu.org', version);
    mkdirSync(mirrored, { recursive: true });
    symlinkSync(
      join(binOf('terraform-provider-vault=5.9.0'), '../plugins/registry.terraform.io', version, platform),
      join(mirrored, platform),
    );
    machine.write('main.tf', tofuRecipe());
    (await tofu('init -plugin-dir=plugins')).expecting(0, 'tofu init');
  });

  test('the ephemeral resource delivers a secret, and leaves it in no output, plan or state', async () => {
    const consumer = `resource "terraform_data" "consumer" {
      provisioner "local-exec" {
        command     = "printf %s $HASH > hash"
        environment = { HASH = sha256(ephemeral.vault_kv_secret_v2.payments.data["SECRET_KEY"]) }
      }
    }`;
    machine.write('main.tf', tofuRecipe() + consumer);
    for (const line of ['plan -out=plan', 'show -json plan', 'apply plan']) {
      const outcome = await tofu(line);
      expect(outcome).toEqual(success('consumer'));
      expect(outcome.output).not.toContain(mark);
    }
    expect(readFileSync(join(machine.folder, 'hash'), 'utf8')).toBe(secretHash);
    expect(state()).not.toContain(mark);
  });

  test('the data source reads a version, and stores its values in the state', async () => {
    machine.write('main.tf', tofuRecipe().replace('ephemeral', 'data').replace('mount =', 'version = 1\nmount ='));
    expect(await tofu('apply -auto-approve')).toEqual(success('Apply complete'));
    expect(state()).toMatch(/"DB_URL": ?"old"/);
  });

  test('without skip_child_token, the error of the provider names this setting', async () => {
    machine.write('main.tf', tofuRecipe().replace('skip_child_token = true', ''));
    expect(await tofu('plan')).toEqual(failure('skip_child_token'));
  });
});

describeWhere('External Secrets', missingOf('micromamba', 'go'), () => {
  let kubernetes: KubernetesServer;
  let provider: string;
  beforeAll(async () => {
    const built = await buildGo({ source: 'test/api/vault/external-secrets', packages: { provider: '.' }, unoptimized: true });
    if ('missing' in built) throw new Error(built.missing);
    ({ provider } = built);
    kubernetes = await KubernetesServer.start(kubernetesOrSkip()!);
    const { ca } = machine;
    await kubernetes.call('POST', '/api/v1/namespaces', { metadata: { name: 'payments' } });
    await kubernetes.call('POST', '/api/v1/namespaces/payments/serviceaccounts', { metadata: { name: 'api' } });
    await kubernetes.call('POST', '/api/v1/namespaces/payments/configmaps', {
      metadata: { name: 'env-cli-ca' },
      data: { 'ca.pem': ca },
    });
    machine.write('keys.json', JSON.stringify(await kubernetes.call('GET', '/openid/v1/jwks')));
    await machine.cluster.admin.runAll(
      `issuer create k8s --preset kubernetes --url https://kubernetes.default.svc --audience env-cli --keys ${machine.folder}/keys.json`,
      'access grant k8s:payments/api consumer payments/prod',
      'access grant k8s:payments/api consumer payments/none',
    );
  });
  afterAll(() => kubernetes.stop());

  function read(from = '', to = ''): Promise<Result> {
    const objects = parseAllDocuments(machine.recipe('External Secrets').replace(from, to)).map((each) => JSON.stringify(each));
    const env = {
      KUBECONFIG: kubernetes.kubeconfig('provider'),
      VAULT_TOKEN: undefined,
      VAULT_CACERT: undefined,
      VAULT_ADDR: undefined,
    };
    return machine.run(provider, objects, env);
  }

  test('External Secrets logs in with a service account, and extracts all variables', async () => {
    expect(await read()).toEqual(success(JSON.stringify(values)));
  });

  test.each([
    [
      'finds environments by label',
      'extract: { key: payments/prod }',
      'find: { tags: { team: payments } }',
      success('"payments/prod":'),
    ],
    ['reads an earlier version', 'payments/prod', 'payments/prod, version: "1"', success('{"DB_URL":"old"}')],
    ['recognizes an absent environment', 'payments/prod', 'payments/none', failure('Secret does not exist')],
    ['reports a missing right', 'payments/prod', 'payments/other', failure('ACCESS_DENIED')],
    ['cannot log in with another audience', '[env-cli]', '[other]', failure('TOKEN_REJECTED')],
  ])('External Secrets %s', async (_title, from, to, expected) => {
    expect(await read(from, to)).toEqual(expected);
  });
});
