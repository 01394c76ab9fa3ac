import { beforeAll, describe, expect, test } from '@jest/globals';

import { FakeParameterManager } from '../../../libs/mirrors/providers/google/src/testing/fake-parameter-manager.ts';
import { RawParameters, settingsOf } from '../../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import type { User } from '../../kit/user.ts';
import { hashicorpOrSkip, HashicorpServer, managementToken } from '../../support/hashicorp-servers.ts';
import { kubernetesOrSkip, KubernetesServer } from '../../support/kubernetes-server.ts';
import { teamNote, teamTags } from './vendor-store.ts';

const programs = { consul: hashicorpOrSkip('consul'), nomad: hashicorpOrSkip('nomad'), kubernetes: kubernetesOrSkip() };
const isMissing = Object.values(programs).includes(null);

async function call({ address }: HashicorpServer, path: string, body?: string): Promise<Record<string, unknown>> {
  const response = await fetch(`${address}/v1/${path}`, {
    headers: { 'X-Consul-Token': managementToken },
    ...(body !== undefined && { method: 'PUT', body }),
  });
  expect(response.status).toBe(200);
  return JSON.parse(await response.text());
}

(isMissing ? describe.skip : describe)(
  'the adoption of Kubernetes, Consul, Nomad and Parameter Manager (our fake) by a real member',
  () => {
    let kubernetes: KubernetesServer;
    let consul: HashicorpServer;
    let nomad: HashicorpServer;
    let parameters: RawParameters;
    let admin: User;

    beforeAll(async () => {
      [kubernetes, consul, nomad] = await Promise.all([
        KubernetesServer.start(programs.kubernetes!, { controllers: null }).then(stoppedAtEnd),
        HashicorpServer.start('consul', programs.consul!).then(stoppedAtEnd),
        HashicorpServer.start('nomad', programs.nomad!).then(stoppedAtEnd),
      ]);
      const google = stoppedAtEnd(await FakeParameterManager.start());
      const project = { project: 'test-project', location: '', port: google.port };
      parameters = new RawParameters(project, '');
      closedAtEnd(parameters.client);
      const env = {
        ...settingsOf(project).env,
        METADATA_SERVER_DETECTION: 'none',
        KUBECONFIG: kubernetes.kubeconfig('members'),
        CONSUL_HTTP_ADDR: consul.address,
        CONSUL_HTTP_TOKEN: managementToken,
        NOMAD_ADDR: nomad.address,
      };
      ({ admin } = await useCluster({ needs: 'mirrors', env }));
    });

    /** `port` is the environment and the variable that has the value 80. Returns the output of the adoption. */
    async function adoptAndLeave(
      { name, place, port }: Readonly<Record<'name' | 'place' | 'port', string>>,
      inspect: () => Promise<unknown>,
    ): Promise<string> {
      const before = await inspect();
      const output = await admin.output(`cloud adopt ${name} ${place} --into ${name}/ --yes`);
      expect(await inspect()).not.toEqual(before);
      expect((await admin.run(`get ${name}/${port} --reveal`)).stdout.trim()).toBe('80');
      await admin.run(`cloud sync check --mirrors ${name}`);
      expect((await admin.run(`mirror delete ${name} --timeout 1m --yes`)).stderr).toContain('is deleted');
      expect(await inspect()).toEqual(before);
      return output;
    }

    test.each([
      ['secret', 'secrets', 'stringData'],
      ['config-map', 'configmaps', 'data'],
    ])('after an adoption and its end, each %s of Kubernetes is as it was', async (kind, name, field) => {
      const path = `/api/v1/namespaces/default/${name}`;
      const add = (metadata: object, more = {}) =>
        kubernetes.call('POST', path, { metadata, [field]: { PORT: '80', 'app.yaml': 'a: 1\n' }, ...more });
      await add({ name: 'web', labels: teamTags, annotations: { note: teamNote } });
      await add({ name: 'shop.example.com' });
      await add({ name: 'chart', labels: { 'app.kubernetes.io/managed-by': 'Helm' } });
      await add({ name: 'frozen' }, { immutable: true });
      const place = `--kubernetes --kube-context tests --kube-namespace default --object ${kind}`;
      const output = await adoptAndLeave({ name, place, port: 'web PORT' }, async () => {
        const { items } = (await kubernetes.call<{ items: { metadata: object }[] }>('GET', path))!;
        return items.map((item) => ({ ...item, metadata: { ...item.metadata, resourceVersion: null } }));
      });
      expect(output).toMatch(/chart .*Helm[^]*frozen .*immutable[^]*has adopted 2 objects/);
    });

    test('after an adoption and its end, all keys of Consul are as they were', async () => {
      const keys = { 'config/': '', 'config/Shop,prod/server.port?flags=7': '80', 'config/mail/EMPTY': '', leader: 'a' };
      for (const [key, value] of Object.entries(keys)) await call(consul, `kv/${key}`, value);
      expect((await admin.run('cloud adopt keys --consul --target-prefix /', { exitCode: 1 })).stderr).toContain(
        'add --datacenter',
      );
      const store = { name: 'keys', place: '--consul --datacenter dc1 --target-prefix /', port: 'config/shop-prod server.port' };
      expect(await adoptAndLeave(store, () => call(consul, 'kv/?recurse'))).toContain('has adopted 2 objects');
    });

    test('after an adoption and its end, a variable of Nomad has the same items', async () => {
      const path = 'var/nomad/jobs/Shop/web';
      await call(nomad, path, JSON.stringify({ Items: { port: '80', db_password: 'a' } }));
      const store = { name: 'jobs', place: '--nomad --target-prefix nomad/jobs', port: 'shop/web port' };
      expect(await adoptAndLeave(store, async () => (await call(nomad, path))['Items'])).toContain(
        'gets the item ENV_CLI_MIRROR',
      );
    });

    test('after an adoption and its end, all parameters of Parameter Manager are as they were', async () => {
      await parameters.put('Shop_Prod', '{ "port": 80, "tls": true }', 'v1');
      await parameters.label('Shop_Prod', teamTags);
      await parameters.put('nested', '{"hosts":["a"]}', 'v1');
      const store = {
        name: 'config',
        place: '--gcp-parameter-manager --project test-project --target-prefix /',
        port: 'shop_prod port',
      };
      const output = await adoptAndLeave(store, async () => [
        await parameters.client.listParameters({ parent: parameters.parent }),
        await parameters.versions('Shop_Prod'),
        await parameters.all(),
      ]);
      expect(output).toContain('has adopted 1 object in 1 environment, and left 1 alone');
    });
  },
);
