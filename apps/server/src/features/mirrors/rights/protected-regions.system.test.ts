import { allPlaced } from '@env-cli/regions';
import { until } from '@env-cli/support/testing';
import { AlarmKind, Cluster, Environments, Mirrors, Protections, RegionPolicy, Regions } from '@env-cli/wire';
import { afterEach, expect, test } from '@jest/globals';

import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { setOperation } from '../../../testing/operations.ts';
import { type TestRegion, TestRegions } from '../../../testing/test-regions.ts';
import { MemberOutboxSource } from '../delivery/outbox-source.ts';

const scope = { namespace: 'default', prefix: 'p/' };
const target = { provider: { case: 'file', value: { directory: '/srv/p' } } } as const;

let regions: TestRegions;
afterEach(() => regions.close());

const alarmsOf = async ({ client }: TestRegion) => (await client.call(Cluster, 'alarms', {})).alarms.map(({ kind }) => kind);
const mirrorOf = async ({ client }: TestRegion) => (await client.call(Mirrors, 'list', {})).mirrors[0]!;

/** `eu` is the home of the protected `p/a`, and `us` has a copy. */
async function start(): Promise<readonly [eu: TestRegion, us: TestRegion]> {
  regions = await TestRegions.federated(['eu', 'us'], (name) => ({
    secrets: plainSecrets,
    member: FakeMember.alone({}, undefined, new Uint8Array(16).fill(name.charCodeAt(0))),
  }));
  const [eu, us] = [regions.get('eu'), regions.get('us')];
  await eu.client.call(Regions, 'setPlacement', scope);
  await us.until((federation) => allPlaced(federation).some(({ holding }) => holding.kind === 'copy' && holding.fill === null));
  await eu.client.call(Environments, 'write', { operations: [setOperation('p/a', { A: '1' })] });
  await eu.client.call(Protections, 'put', { protections: [{ scope: 'p/a', selfApproval: true }] });
  return [eu, us];
}

test('the mirror of a copy knows the protections of the home, and its deletion raises the alarm in its region', async () => {
  const [eu, us] = await start();
  await us.client.call(Mirrors, 'create', { mirror: { name: 'm', scope: '/', target, regions: RegionPolicy.COPIES } });
  const source = new MemberOutboxSource(us.member, plainSecrets);
  const protections = async () => (await source.snapshots(1, ['p/a']))[0]!.protections;
  await until(async () => (await mirrorOf(us)).pendingCount === 1n && (await protections()) !== undefined);
  expect(await protections()).toEqual([{ namespace: 'default', scope: 'p/a', approvals: 0 }]);
  await us.client.call(Mirrors, 'delete', { name: 'm' });
  expect([await alarmsOf(eu), await alarmsOf(us)]).toEqual([[], [AlarmKind.PROTECTED_MIRROR_CHANGED]]);
});

test('forgetting the abandoned objects of a protected environment raises the alarm', async () => {
  const [eu, us] = await start();
  await eu.client.call(Mirrors, 'create', { mirror: { name: 'm', scope: '/', target } });
  await us.client.call(Regions, 'movePlacement', { ...scope, to: 'us' });
  await until(async () => (await mirrorOf(eu)).abandonedCount === 1n);
  await eu.client.call(Mirrors, 'retry', { name: 'm', forgetAbandoned: true });
  expect(await alarmsOf(eu)).toContain(AlarmKind.PROTECTED_MIRROR_CHANGED);
});
