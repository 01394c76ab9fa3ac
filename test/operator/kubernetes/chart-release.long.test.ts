import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { installRelease } from './support/release.ts';
import { describeKubernetes } from './support/requirements.ts';
import { TestCluster } from './support/test-cluster.ts';

const testMsMax = 400_000;
const operator = 'system:serviceaccount:env-cli:env-cli-operator';
const definitions = ['environments.env-cli.io', 'stores.env-cli.io'];

let cluster: TestCluster;

/** Waits until the user has exactly the rights that are true. Each key is `VERB RESOURCE.GROUP NAMESPACE`. */
async function expectRights(user: string, rights: Readonly<Record<string, boolean>>): Promise<void> {
  const review = async (right: string): Promise<[string, boolean]> => {
    const [, verb, resource, group, namespace] = /^(\w+) (\w+)\.?(\S*) (\S+)$/.exec(right)!;
    const body = { spec: { user, resourceAttributes: { verb, resource, group, namespace } } };
    const result = await cluster.server.call<{ status: { allowed: boolean } }>(
      'POST',
      '/apis/authorization.k8s.io/v1/subjectaccessreviews',
      body,
    );
    return [right, result!.status.allowed];
  };
  await eventually(`the rights of ${user}`, async () => {
    expect(Object.fromEntries(await Promise.all(Object.keys(rights).map(review)))).toEqual(rights);
    return true;
  });
}

/** Requests a token, and returns `granted` or the refusal. */
const token = (...args: string[]): Promise<string> =>
  cluster.run('kubectl', ['create', 'token', 'default', '--namespace=shop', '--duration=10m', ...args]).then(
    () => 'granted',
    ({ message }: Error) => message,
  );

/** A copy of the chart whose CRD has a short name. */
function laterChart(): string {
  const folder = join(cluster.server.folder, 'later-chart');
  cpSync('deploy/chart', folder, { recursive: true });
  const path = join(folder, 'templates/crd-environment.yaml');
  writeFileSync(path, readFileSync(path, 'utf8').replace('singular: environment', '$&\n    shortNames: [later]'));
  return folder;
}

describeKubernetes('a release of the chart', {}, () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ controllers: ['clusterrole-aggregation-controller'] });
    await cluster.createNamespace('shop');
  }, testMsMax);
  afterAll(() => cluster?.stop());

  test.each(['helm3', 'helm4'] as const)(
    '%s installs, upgrades the CRDs, uninstalls and installs again without the loss of an object',
    async (helm) => {
      await installRelease(cluster, {}, helm);
      for (const name of definitions) await cluster.condition('CustomResourceDefinition', name, 'Established');
      const config = await cluster.get<{ data: Record<string, string> }>('ConfigMap', 'env-cli/env-cli-store');
      const objects = await Promise.all([
        cluster.apply({
          kind: 'Store',
          metadata: { namespace: 'env-cli', name: 'main' },
          spec: JSON.parse(config!.data['store.json']!),
        }),
        cluster.apply({ kind: 'Environment', metadata: { namespace: 'shop', name: 'payments' } }),
      ]);

      await installRelease(
        cluster,
        { store: { replicationFactor: 5 }, console: { host: 'env.example.com' } },
        helm,
        laterChart(),
      );
      expect(await cluster.run('kubectl', ['get', 'ingress', '--namespace=env-cli'])).toContain('env.example.com');
      expect(await cluster.get('CustomResourceDefinition', definitions[0]!)).toHaveProperty('spec.names.shortNames', ['later']);
      await cluster.run(helm, ['uninstall', 'env-cli', '--namespace=env-cli']);
      expect(await cluster.get('Deployment', 'env-cli/env-cli-operator')).toBeNull();
      await installRelease(cluster, {}, helm);
      expect([await cluster.get('Store', 'env-cli/main'), await cluster.get('Environment', 'shop/payments')]).toEqual(objects);

      await cluster.run(helm, ['uninstall', 'env-cli', '--namespace=env-cli']);
      await cluster.run('kubectl', ['delete', 'crd', ...definitions]);
    },
    testMsMax,
  );

  test.each(['helm3', 'helm4'] as const)(
    'the notes of %s warn of a new store.name, of the restart of an only voter, and of a restore',
    async (helm) => {
      const warnings = ['set store.name=main', 'the only voter', 'repeat later revocations', 'backup of any cluster'];
      const warningsOf = async (store: object): Promise<string[]> => {
        const notes = await installRelease(cluster, { store }, helm);
        return warnings.filter((warning) => notes.includes(warning));
      };
      expect(await warningsOf({ replicationFactor: 1 })).toEqual([]);
      expect(await warningsOf({ replicationFactor: 3 })).toEqual([]);
      expect(await warningsOf({ name: 'other', replicationFactor: 1, restoreFrom: { file: 'latest' } })).toEqual(warnings);
      await cluster.run(helm, ['uninstall', 'env-cli', '--namespace=env-cli']);
      await cluster.run('kubectl', ['delete', 'crd', ...definitions]);
    },
    testMsMax,
  );

  test(
    'with controller.namespaces, the operator loses its rights in all other namespaces',
    async () => {
      await installRelease(cluster, {});
      await expectRights(operator, {
        'get secrets default': true,
        'create pods env-cli': false,
        'delete stores.env-cli.io env-cli': false,
      });
      await installRelease(cluster, { controller: { namespaces: ['shop'] } });
      await expectRights(operator, {
        'get secrets default': false,
        'get secrets shop': true,
        'create statefulsets.apps env-cli': true,
      });
    },
    testMsMax,
  );

  test.each([
    ['admin', true],
    ['edit', true],
    ['view', false],
  ])(
    'the role %s reads Environments, writes no Store, and writes Environments: %s',
    async (role, writes) => {
      await cluster.run('kubectl', [
        'create',
        'rolebinding',
        role,
        '--namespace=shop',
        `--clusterrole=${role}`,
        `--user=${role}`,
      ]);
      await expectRights(role, {
        'list environments.env-cli.io shop': true,
        'create environments.env-cli.io shop': writes,
        'create stores.env-cli.io shop': false,
      });
    },
    testMsMax,
  );

  test(
    'the operator gets only short tokens for the audience env-cli, and other users get all',
    async () => {
      const refusal = 'only request tokens for the audience env-cli';
      const asOperator = `--as=${operator}`;
      await eventually('the refusal of a token for the API server', async () => (await token(asOperator)).includes(refusal));
      expect(await token(asOperator, '--audience=env-cli', '--audience=other')).toContain(refusal);
      expect(await token(asOperator, '--audience=env-cli', '--duration=1h')).toContain(refusal);
      expect([await token(asOperator, '--audience=env-cli'), await token()]).toEqual(['granted', 'granted']);
    },
    testMsMax,
  );
});
