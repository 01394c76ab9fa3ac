import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { issue } from '../../../libs/security/certificates/src/index.ts';
import { StoreUnderTest, testMsMax } from './store-under-test.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(testMsMax);

describeKubernetes('changes of a Store', { nodes: true }, () => {
  let store: StoreUnderTest;
  const refusingCloud = createServer((_request, response) => response.writeHead(403).end());
  const hasReaders = async (count: number): Promise<void> => {
    await eventually(`${count} readers`, async () => (await store.ids('reader')).length === count);
    await store.reaches('Ready');
  };
  beforeAll(async () => {
    await once(refusingCloud.listen(0, '127.0.0.1'), 'listening');
    const env = Object.entries({
      AWS_ENDPOINT_URL: `http://127.0.0.1:${(refusingCloud.address() as AddressInfo).port}`,
      AWS_EC2_METADATA_DISABLED: 'true',
    }).map(([name, value]) => ({ name, value }));
    store = await StoreUnderTest.start({ members: 1, env, backup: { enabled: false }, resources: { limits: { memory: '1Gi' } } });
    await store.reaches('Ready');
  });
  afterAll(async () => {
    await store?.cluster.stop();
    refusingCloud.close();
  });

  test('a cloud without account or credentials leaves the Store ready', async () => {
    await store.change({ cloudProviders: { aws: { enabled: true, region: 'us-west-2' } } });
    expect((await store.reaches('MirrorsDefined=False')).message).toMatch(/cloudProviders\.aws.*account/);
    await store.reaches('Ready');
    await store.change({ cloudProviders: { aws: { accountId: '123456789012', variables: 'plain', scanInterval: '6h' } } });
    await store.reaches('MirrorsDefined');
    const defined = await store.cli('mirror list -o json');
    expect(JSON.parse(defined).mirrors).toMatchObject([
      { selector: 'mirror/aws', variables: 'plain', scanIntervalMs: 21_600_000 },
    ]);
    await store.change({ rollouts: { paused: true } });
    await store.reaches('Ready');
    expect(await store.cli('mirror list -o json')).toContain(/"modifyRevision": ?"?\d+/.exec(defined)![0]);
    await store.change({ cloudProviders: { aws: { enabled: false } } });
    await store.reaches('Ready');
    expect(await store.cli('mirror list -o json')).not.toContain('mirror/aws');
  });

  test("the operator neither takes over nor deletes a team's mirror with the name of a cloud", async () => {
    await store.cli('mirror create aws --prefix blog/ --selector mirror/aws --aws-ssm --account 123456789012 --region us-west-2');
    await store.change({ cloudProviders: { aws: { enabled: true } } });
    await store.reaches('Ready');
    const [{ variables }] = JSON.parse(await store.cli('mirror list -o json')).mirrors;
    expect(variables).not.toBe('plain');
    expect((await store.reaches('MirrorsDefined=False')).message).toContain('another selector or prefix');
    await store.change({ cloudProviders: { aws: { enabled: false } } });
    await store.reaches('Ready');
    expect(JSON.parse(await store.cli('mirror list -o json')).mirrors).toMatchObject([{ prefix: 'blog/' }]);
    await store.cli('mirror delete aws --abandon --yes');
  });

  test('a larger volume and a renewed certificate need no restart', async () => {
    const uids = await store.podUids();
    const ca = (await store.cluster.secret('env-cli/main-ca'))!;
    const old = await issue(
      { certificate: ca['ca.crt']!, key: ca['ca.key']! },
      { memberId: 1, hosts: ['main-1-0.main.env-cli.svc'] },
      1,
      new Date(0),
    );
    await store.cluster.patch('Secret', 'env-cli/main-member-1', {
      stringData: { 'tls.crt': old.certificate, 'tls.key': old.key },
    });
    await store.change({ storage: { size: '30Gi' } });
    await store.reaches('VolumesSized');
    const renewed = new X509Certificate((await store.cluster.secret('env-cli/main-member-1'))!['tls.crt']!);
    expect(renewed.validToDate.getTime()).toBeGreaterThan(Date.now() + 300 * 86_400_000);
    expect(await store.kubectl('get pvc data-main-1-0 -o jsonpath={.spec.resources.requests.storage}')).toBe('30Gi');
    await eventually('the larger quota', async () => (await store.reaches('QuotaSized')).message === 'The quota is 12288MiB.');
    expect(await store.podUids()).toEqual(uids);
  });

  test('an external Store records the cluster id and refuses another one', async () => {
    const { cluster } = store;
    const external = { endpoint: 'main-api.env-cli.svc:7371', tlsSecretName: 'main-admin' };
    await cluster.apply({ kind: 'Store', metadata: { namespace: 'env-cli', name: 'far' }, spec: { external } });
    await cluster.condition('Store', 'env-cli/far', 'Ready');
    expect(await cluster.get('Store', 'env-cli/far')).toMatchObject({ status: { clusterId: (await store.status()).clusterId } });
    await cluster.patch('ConfigMap', 'env-cli/far-cluster', { data: { clusterId: '0'.repeat(32) } });
    await cluster.condition('Store', 'env-cli/far', 'Stalled=True/ClusterChanged');
    await cluster.delete('Store', 'env-cli/far');
  });

  test('kubectl scale adds a reader, which serves reads', async () => {
    await store.cli('set shop/payments LOG_LEVEL=info --create');
    await store.kubectl('scale store main --replicas=1');
    await hasReaders(1);
    expect(await store.cli('get shop/payments LOG_LEVEL -e main-read.env-cli.svc:7371')).toBe('info\n');
    expect(await store.cli('member list')).toContain('learner');
  });

  test('readers follow their memory use, and voters stay', async () => {
    const policy = { enabled: true, min_replicas: 1, max_replicas: 2, scale_up_cooldown: '0s', scale_down_cooldown: '0s' };
    await store.change({ autoscaling: { ...policy, target_cpu_utilization: 1_000, target_memory_utilization: 1 } });
    await hasReaders(2);
    await store.change({ autoscaling: { target_memory_utilization: 100 } });
    await hasReaders(1);
    await store.change({ autoscaling: { enabled: false }, readers: { replicas: 0 } });
    await hasReaders(0);
    expect(await store.ids('voter')).toEqual([1]);
    await eventually('the deletion of the claims', async () => (await store.names('PersistentVolumeClaim')).length === 1);
  });

  test('with two operators at once, voters grow, shrink and are replaced on request', async () => {
    await store.startOperator();
    for (const members of [3, 1]) {
      await store.change({ members });
      await store.reaches('Ready');
      expect((await store.cli('member list')).match(/^.*:7381.*$/gm)).toHaveLength(members);
      expect(await store.names('StatefulSet')).toHaveLength(members);
    }
    const [id] = await store.ids('voter');
    await store.kubectl(`annotate sts main-${id} env-cli.io/replace=yes`);
    await store.replaces(id!);
    expect(await store.cli('get shop/payments LOG_LEVEL')).toBe('info\n');
    expect(await store.names('PersistentVolumeClaim')).toContain(`data-main-${id}-0`);
  });
});
