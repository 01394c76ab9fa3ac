import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { writeIn } from '../kit/folder.ts';
import type { User } from '../kit/user.ts';
import { TestCluster } from '../operator/kubernetes/support/test-cluster.ts';
import { describeWhere } from '../support/capability.ts';
import { condaPrograms } from '../support/conda-programs.ts';
import { goMissing } from '../support/go-checks.ts';
import { kubernetesOrSkip } from '../support/kubernetes-server.ts';
import { useMachine } from '../clients/terraform/machine.ts';
import { environment, requirements } from '../clients/terraform/provider-suite.ts';
import type { Workspace } from '../clients/terraform/workspace.ts';
import { UpgradedMember } from './upgraded-member.ts';

jest.setTimeout(600_000);

type Values = Readonly<Record<string, string>>;

/** Level 9 marks both if a write does not declare them. */
const settings = { DB_PASSWORD: 'dev', DB_URL: 'postgres://shop:first@db/shop' };
const changed = { ...settings, DB_URL: 'postgres://shop:second@db/shop', SMTP_PASSWORD: 'mail' };
const environments = ['shop/prod', 'shop/prod-git', 'shop/prod-kube', 'shop/prod-tf'];
const mirrors = { all: '', loose: '--prefix shop/prod', plain: '--prefix shop/ --variables plain' };

const listOf = (values: Values): object[] => Object.entries(values).map(([name, value]) => ({ name, value }));
const configurationOf = (values: Values): string => environment('shop/prod-tf', `values = ${JSON.stringify(values)}`);
const objectOf = (name: string, spec: object) =>
  ({ apiVersion: 'env-cli.io/v1', kind: 'Environment', metadata: { namespace: 'shop', name }, spec }) as const;

const terraform = condaPrograms(requirements.terraform);
const kubernetesMissing = kubernetesOrSkip() === null ? 'it needs the programs of Kubernetes' : null;
const missing = 'missing' in terraform ? terraform.missing : (goMissing ?? kubernetesMissing);

// The tests share one cluster and run in this order.
describeWhere('an upgrade of a cluster of 0.8.0 with mirrors, Terraform, the operator and a manifest', missing, () => {
  let member: UpgradedMember;
  let kube: TestCluster;
  let workspace: Workspace;
  let viewer: User;
  let consumer: User;

  const manifestOf = (values: Values): string =>
    writeIn(member.kit.folder, 'shop.yaml', JSON.stringify(objectOf('prod-git', { variables: listOf(values) })));

  async function declare(variables: readonly object[], condition = 'Ready'): Promise<void> {
    await kube.apply(objectOf('prod-kube', { variables }));
    await kube.condition('Environment', 'shop/prod-kube', condition);
  }

  /** The values that a user gets. A masked secret is null. */
  async function valuesOf(user: User, name: string): Promise<Record<string, string | null>> {
    const { variables } = (await (await user.client()).environments.get(name, { view: user === consumer ? 'full' : 'masked' }))
      .environment;
    return Object.fromEntries(variables.map((variable) => [variable.name, variable.value]));
  }

  /** Everything that leaves the cluster. */
  async function deliveries(): Promise<{ readonly files: Values; readonly [place: string]: unknown }> {
    await member.present('mirror wait --timeout 2m');
    const folder = join(member.kit.folder, 'mirrors');
    const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter(({ name }) => name.endsWith('.env'))
      .map(({ parentPath, name }) => join(parentPath, name));
    return {
      files: Object.fromEntries(
        paths.map((path) => [relative(folder, path), readFileSync(path, 'utf8').replaceAll(/^#.*\n/gm, '')]),
      ),
      viewer: await Promise.all(environments.map((name) => valuesOf(viewer, name))),
      consumer: await Promise.all(environments.map((name) => valuesOf(consumer, name))),
      secret: await kube.secret('shop/prod-kube'),
    };
  }

  beforeAll(async () => {
    assert.ok('bin' in terraform);
    member = await UpgradedMember.start('level-8-0442d89', {
      access: true,
      http: true,
      users: { operator: ['auditor', 'editor'] },
    });
    const { admin, addresses, addService, folder, pem } = member.kit;
    workspace = await (await useMachine(join(terraform.bin, 'terraform'), member.kit)).workspace('shop', 'maintainer');
    viewer = await addService('dashboard', 'viewer shop/');
    consumer = await addService('web', 'consumer shop/');
    for (const [name, selection] of Object.entries(mirrors))
      await member.released(`mirror create ${name} --file ${join(folder, 'mirrors', name)} ${selection}`);
    await member.released(`apply -f ${manifestOf(settings)}`);

    kube = await TestCluster.start();
    await kube.installDefinitions();
    await kube.createNamespace('shop');
    const keys = writeIn(folder, 'keys.json', JSON.stringify(await kube.server.call('GET', '/openid/v1/jwks')));
    await admin.runAll(
      `issuer create k8s --preset kubernetes --url https://kubernetes.default.svc --audience env-cli --keys ${keys}`,
      'access grant k8s:shop/default maintainer shop/',
    );
    const [ca, cert, key] = ['ca', 'user-operator', 'user-operator-key'].map((name) => readFileSync(pem(name), 'utf8'));
    const metadata = { namespace: 'env-cli', name: 'main' };
    await kube.apply({ kind: 'Secret', metadata, stringData: { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } });
    await kube.apply({ kind: 'Store', metadata, spec: { external: { endpoint: addresses, tlsSecretName: 'main' } } });
    await kube.startOperator();
  }, 1_200_000);
  afterAll(() => kube?.stop());

  test('the present provider, operator and command line write plain values to a member that refuses the field noGuess', async () => {
    await workspace.apply(configurationOf(settings));
    await declare(listOf(settings));
    const file = writeIn(member.kit.folder, 'shop.env', `OLD_PASSWORD=dev\nDB_URL=${settings.DB_URL}\n`);
    await member.kit.admin.runAll(
      `import ${file} shop/first --create --plain-names OLD_PASSWORD,DB_URL`,
      'rename shop/first OLD_PASSWORD DB_PASSWORD --yes',
      'move shop/first shop/prod --yes',
    );
    for (const name of environments) expect(await valuesOf(viewer, name)).toEqual(settings);
  });

  test('the upgrade and level 9 withdraw no object, hide no value, and leave no difference to any declaration', async () => {
    await member.released('set shop/prod --secret STRIPE_KEY=sk_demo_1234');
    const before = await deliveries();
    expect(Object.keys(before.files)).toHaveLength(Object.keys(mirrors).length * environments.length);
    const { revision } = (await member.kit.client.environments.get('shop/prod')).header;

    await member.restart('present');
    expect(await deliveries()).toEqual(before);
    await member.present('cluster level --raise');

    await workspace.run('tofu plan -detailed-exitcode');
    await member.kit.admin.runAll(`diff -f ${manifestOf(settings)}`, `apply -f ${manifestOf(settings)}`);
    // A new generation makes the operator compare again, and overwrite each difference.
    await declare(listOf(settings).toReversed());
    await kube.condition('Environment', 'shop/prod-kube', 'Drifted=False');
    expect((await member.kit.client.environments.get('shop/prod')).header.revision).toBe(revision);

    // The mirrors select and render each environment again.
    for (const name of environments) await member.kit.admin.runAll(`set ${name} PROBE=1`, `unset ${name} PROBE --yes`);
    expect(await deliveries()).toEqual(before);
    expect((await member.kit.admin.attempt('doctor')).output).toContain('mark / --detect-secrets');
  });

  test('new and changed values of Terraform and the operator stay plain at level 9, and the next plan is empty', async () => {
    await workspace.apply(configurationOf(changed));
    await declare(listOf(changed));
    for (const name of ['shop/prod-tf', 'shop/prod-kube']) expect(await valuesOf(viewer, name)).toEqual(changed);
  });

  test('a manifest has no difference after level 9 has marked its new values', async () => {
    await member.kit.admin.runAll(`apply -f ${manifestOf(changed)}`, `diff -f ${manifestOf(changed)}`);
    expect(await valuesOf(viewer, 'shop/prod-git')).toEqual({ DB_PASSWORD: 'dev', DB_URL: null, SMTP_PASSWORD: null });
    expect(await valuesOf(consumer, 'shop/prod-git')).toEqual(changed);
  });

  test('the operator keeps a secret mark and its deliveries until the object has `secret: false`', async () => {
    await member.present('mark shop/prod-kube DB_PASSWORD --secret --yes');
    await declare(listOf(changed).toReversed(), 'Ready=False/VariableIsSecret');
    await member.present('set shop/prod-kube PORT=80');
    await eventually('PORT in the Secret', async () => (await kube.secret('shop/prod-kube'))?.['PORT'] === '80');
    expect(await valuesOf(viewer, 'shop/prod-kube')).toEqual({ ...changed, PORT: '80', DB_PASSWORD: null });

    await declare(listOf(changed).map((variable) => ({ ...variable, secret: false })));
    expect(await valuesOf(viewer, 'shop/prod-kube')).toEqual({ ...changed, PORT: '80' });
  });
});
