import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import type { MembersAnswer } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import type { EnvironmentObject } from '../../../apps/operator/src/environments/environment-object.ts';
import { StoreUnderTest, testMsMax } from './store-under-test.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(testMsMax);

describeKubernetes('a Store on nodes in three regions', { nodes: true }, () => {
  let store: StoreUnderTest;
  beforeAll(async () => {
    const options = { 'location.leader_preference': 'us', 'location.recovery_threshold': '10' };
    store = await StoreUnderTest.start({ options, storage: { size: '1Gi' }, backup: { enabled: false } }, [
      'eu',
      'eu',
      'eu',
      'us',
      'ap',
    ]);
    await store.reaches('Ready');
  });
  afterAll(() => store?.cluster.stop());

  const members = async () => (JSON.parse(await store.cli('member list -o json')) as MembersAnswer).members;

  test('each region gets one voter, which has the location of its node, and the preferred region leads', async () => {
    await eventually('a leader in us', async () => (await members()).find(({ role }) => role === 'leader')?.region === 'us');
    await store.reaches('ZoneRedundant');
    const locations = (await members()).map(({ region, zone }) => `${region}/${zone}`);
    expect(locations.toSorted()).toEqual(['ap/zone-b', expect.stringMatching(/^eu\/zone-/), 'us/zone-a']);
  });

  test('the operator copies the location of the node to a pod that lacks it', async () => {
    const key = 'topology.kubernetes.io/region';
    await store.cluster.patch('Pod', 'env-cli/main-1-0', { metadata: { labels: { [key]: null } } });
    const label = await eventually(
      'the label',
      async () => (await store.cluster.get('Pod', 'env-cli/main-1-0'))?.metadata.labels?.[key] ?? null,
    );
    expect(label).toBe((await members())[0]!.region);
  });

  test('the operator shrinks a Store to one voter, although it then survives no loss', async () => {
    const shownVoters = (count: number) =>
      eventually(
        `${count} voters in the status of an object`,
        async () =>
          (await store.cluster.get<EnvironmentObject>('Environment', 'env-cli/shown'))?.status?.replicationStatus?.voters ===
          count,
      );
    await store.cluster.apply({
      kind: 'Environment',
      metadata: { namespace: 'env-cli', name: 'shown' },
      spec: { variables: [{ name: 'A', value: '1' }] },
    });
    await shownVoters(3);
    await store.change({ members: 1 });
    await eventually('one member', async () => (await store.names('StatefulSet')).length === 1, testMsMax / 2);
    await store.reaches('Ready');
    expect(await members()).toHaveLength(1);
    await shownVoters(1);
  });

  async function createRegionSecret(): Promise<void> {
    const cwd = mkdtempSync(join(tmpdir(), 'env-cli-'));
    try {
      execFileSync(process.execPath, [resolve('apps/cli/bin/env-cli.js'), 'certs', 'region', 'eu', '--jurisdiction=eu'], {
        cwd,
        stdio: 'pipe',
      });
      const files = Object.entries({ 'ca.crt': 'federation-ca', 'tls.crt': 'region-eu', 'tls.key': 'region-eu-key' });
      await store.kubectl(
        `create secret generic region ${files.map(([key, name]) => `--from-file=${key}=${cwd}/certs/${name}.pem`).join(' ')}`,
      );
    } finally {
      rmSync(cwd, { recursive: true });
    }
  }

  test('a Store starts as a region, and has a Service for other regions as long as it is one', async () => {
    await createRegionSecret();
    const [before] = await store.podUids();
    const annotations = { 'example.com/internal': 'true' };
    const region = {
      name: 'eu',
      advertise: ['eu.example.com:7361'],
      tlsSecretName: 'region',
      principals: ['us=alice'],
      service: { annotations },
    };
    await store.change({ region });
    await eventually('the restart', async () => !(await store.podUids()).includes(before!), testMsMax / 2);
    await store.reaches('Ready');
    const service = await eventually('the Service', () => store.cluster.get('Service', 'env-cli/main-region'));
    expect(service).toMatchObject({ metadata: { annotations }, spec: { type: 'LoadBalancer', ports: [{ port: 7361 }] } });
    await store.change({ region: null });
    await eventually('the end of the Service', async () => !(await store.names('Service')).includes('main-region'));
  });
});
