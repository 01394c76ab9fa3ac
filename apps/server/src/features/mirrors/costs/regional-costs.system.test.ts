import assert from 'node:assert/strict';

import { setPlacement } from '@env-cli/federation';
import { toRevision } from '@env-cli/keyspace';
import { readMirror, readOutbox, synced } from '@env-cli/mirroring';
import type { CloudProvider, OutboxWorker } from '@env-cli/outbox';
import { testProviderSettings } from '@env-cli/provider-registry/testing';
import { allPlaced } from '@env-cli/regions';
import { Environments, Mirrors, RegionPolicy } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { setOperation } from '../../../testing/operations.ts';
import { type TestRegion, TestRegions } from '../../../testing/test-regions.ts';
import { MemberReportSink } from '../delivery/report-sink.ts';
import { targetAdapters } from '../targets/target-adapters.ts';
import { MirrorCosts } from './mirror-costs.ts';

const targets = {
  secrets: { case: 'awsSecretsManager', value: { account: { accountId: '123456789012', region: 'eu-west-1' } } },
  settings: { case: 'azureAppConfiguration', value: { store: 'settings' } },
} as const;

/** Both regions list the object that the home has delivered. */
const withTarget: OutboxWorker['withTarget'] = (definition, _stopSignal, work) => {
  const context = { owner: { clusterId: '', mirror: '' }, hash: () => '', epoch: 0 };
  const real = targetAdapters.open(definition, context, testProviderSettings);
  const provider: Pick<CloudProvider, 'render' | 'objects'> = {
    render: (...request) => real.render(...request),
    async *objects() {
      const { key } = real.render('shop/a', [{ name: 'A', secret: false, value: Buffer.from('1') }])[0]!;
      const billing = { isAdopted: false };
      yield { key, billing, environment: 'shop/a', changedMs: null, secret: true, variables: null, stamps: async () => [] };
    },
  };
  return work(provider as CloudProvider, undefined as never, context);
};

async function costsIn({ client, member }: TestRegion): Promise<readonly (number | null)[]> {
  const onError = assert.ifError;
  const costs = new MirrorCosts(member, {
    worker: { withTarget, usage: () => null },
    secrets: plainSecrets,
    scanIntervalMs: 600_000,
    onError,
  });
  const sums = [];
  for (const [name, provider] of Object.entries(targets)) {
    const mirror = { name, prefix: 'shop/', target: { provider }, regions: RegionPolicy.FOLLOW_HOME };
    await client.call(Mirrors, 'create', { mirror });
    const { id } = readMirror(member.tables, 'default', name)!;
    for (const { environment, revision, enqueuedIndex } of readOutbox(member.tables, id, '', 10)) {
      const report = { mirror: id, environment, revision: toRevision(revision), enqueuedIndex, status: synced };
      await new MemberReportSink(member).propose(member.view().term, [
        { kind: 'delivered', ...report, contentHash: new Uint8Array(), remoteVersion: '' },
      ]);
    }
    costs.track(member.tables);
    await costs.refresh(id);
    sums.push(costs.monthlyUsd(id));
  }
  costs.stop();
  return sums;
}

test('with follow-home, only the home counts the objects, the scans and the price of a store', async () => {
  const regions = await TestRegions.federated(['eu', 'us'], () => ({ secrets: plainSecrets }));
  try {
    const [eu, us] = [regions.get('eu'), regions.get('us')];
    await eu.client.call(Environments, 'write', { operations: [setOperation('shop/a', { A: '1' })] });
    await setPlacement(eu.operation, { namespace: 'default', prefix: 'shop/', force: false });
    await us.until((federation) => allPlaced(federation).some(({ holding }) => holding.kind === 'copy' && holding.fill === null));
    // One secret, and 4,383 scans with two lists, one batch and one description.
    expect(await costsIn(eu)).toEqual([expect.closeTo(0.4 + (4_383 * 4 * 0.05) / 10_000, 6), expect.closeTo(36.525, 6)]);
    expect(await costsIn(us)).toEqual([0, 0]);
  } finally {
    await regions.close();
  }
});
