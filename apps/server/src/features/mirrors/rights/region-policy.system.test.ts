import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { deliveryFactsOf } from '@env-cli/environments';
import { moveHome, removePlacement, setPlacement, takeHome } from '@env-cli/federation';
import { toRevision } from '@env-cli/keyspace';
import { deliveryVerdict, type MirrorRow, mirrorVerdict, readMirror, readOutbox, synced } from '@env-cli/mirroring';
import type { DeliverySnapshot, MirrorRecord } from '@env-cli/outbox';
import { allPlaced, type Holding } from '@env-cli/regions';
import { until } from '@env-cli/support/testing';
import { Environments, type Mirror, Mirrors, RegionPolicy } from '@env-cli/wire';

import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { childOperations, grantOperation } from '../../../testing/link-operations.ts';
import { setOperation } from '../../../testing/operations.ts';
import { type TestRegion, TestRegions } from '../../../testing/test-regions.ts';
import { DueWorker } from '../../environments/due-worker.ts';
import { MemberImportSink } from '../delivery/import-sink.ts';
import { MemberOutboxSource } from '../delivery/outbox-source.ts';
import { MemberReportSink } from '../delivery/report-sink.ts';

let regions: TestRegions;
let eu: TestRegion;
let us: TestRegion;

beforeAll(async () => {
  regions = await TestRegions.federated(['eu', 'us'], () => ({ secrets: plainSecrets }));
  [eu, us] = [regions.get('eu'), regions.get('us')];
});
afterAll(() => regions.close());

// Each test has its own name for a mirror and a placement.
const scopeOf = (name: string) => ({ namespace: 'default', prefix: `${name}/` });
const rowOf = ({ member }: TestRegion, name: string): MirrorRow => readMirror(member.tables, 'default', name)!;
const sourceOf = ({ member }: TestRegion): MemberOutboxSource => new MemberOutboxSource(member, plainSecrets);

async function write({ client }: TestRegion, environment: string, value = '1'): Promise<void> {
  await client.call(Environments, 'write', { operations: [setOperation(environment, { A: value })] });
}

function holds(region: TestRegion, name: string, kind: Holding['kind']): Promise<void> {
  return region.until((federation) => {
    const holding = allPlaced(federation).findLast(({ placement }) => placement.prefix === `${name}/`)?.holding;
    return holding?.kind === kind && (holding.kind !== 'copy' || holding.fill === null);
  });
}

/** Creates a placement with the environment `NAME/a` and the home `eu`. */
async function place(name: string): Promise<void> {
  await write(eu, `${name}/a`);
  await setPlacement(eu.operation, { ...scopeOf(name), force: false });
  await holds(us, name, 'copy');
}

async function define(
  { client }: TestRegion,
  method: 'create' | 'update',
  name: string,
  policy: RegionPolicy,
  prefix = `${name}/`,
): Promise<Mirror> {
  const target = { provider: { case: 'file', value: { directory: `/srv/${name}` } } } as const;
  return (await client.call(Mirrors, method, { mirror: { name, prefix, confirmPrefix: true, target, regions: policy } })).mirror!;
}

/** The pending work of a mirror after its phases. Each log entry runs a step of them. */
async function pending(region: TestRegion, name: string): Promise<string[]> {
  while (rowOf(region, name).phases.length > 0) await write(region, 'unrelated');
  return readOutbox(region.member.tables, rowOf(region, name).id, '', 10).map(
    ({ kind, environment }) => `${kind} ${environment}`,
  );
}

async function snapshotOf(region: TestRegion, name: string, environment = `${name}/a`): Promise<DeliverySnapshot> {
  return (await sourceOf(region).snapshots(rowOf(region, name).id, [environment]))[0]!;
}

async function homeOf(region: TestRegion, name: string): Promise<MirrorRecord['home']> {
  return (await sourceOf(region).mirrors()).find(({ definition }) => definition.name === name)?.home;
}

async function report(region: TestRegion, name: string, kind: 'delivered' | 'failed'): Promise<void> {
  const { revision, due } = await snapshotOf(region, name);
  const about = { mirror: rowOf(region, name).id, environment: `${name}/a`, revision: toRevision(revision) };
  const result = { contentHash: new Uint8Array(1), remoteVersion: '', status: synced };
  await new MemberReportSink(region.member).propose(1, [{ kind, ...about, enqueuedIndex: due?.enqueuedIndex ?? 0, ...result }]);
}

test('only the home delivers a placed environment, and neither a move nor a deleted copy withdraws it', async () => {
  await place('plain');
  for (const region of [eu, us]) await define(region, 'create', 'plain', RegionPolicy.HOME, 'plain');
  await write(us, 'plain-local');
  await write(eu, 'plain/b');
  await report(eu, 'plain', 'failed');
  expect(rowOf(eu, 'plain')).toMatchObject({ pendingCount: 1, failedCount: 1 });
  expect(await pending(us, 'plain')).toEqual(['deliver plain-local']);

  await moveHome(eu.operation, scopeOf('plain'), 'us');
  expect(await pending(us, 'plain')).toEqual(['deliver plain-local', 'deliver plain/a', 'deliver plain/b']);
  expect(await pending(eu, 'plain')).toEqual([]);
  await report(eu, 'plain', 'failed');
  expect(rowOf(eu, 'plain')).toMatchObject({ pendingCount: 0, failedCount: 0 });
  expect((await snapshotOf(eu, 'plain')).content).toBeNull();

  await removePlacement(us.operation, scopeOf('plain'));
  await holds(eu, 'plain', 'ended');
  expect(await pending(eu, 'plain')).toEqual([]);
  expect((await snapshotOf(eu, 'plain')).content).toBeNull();
  await write(eu, 'plain/a');
  expect((await snapshotOf(eu, 'plain')).content?.kind).toBe('present');
});

test('a mirror of copies delivers them, imports nothing into them, and withdraws them after a recall', async () => {
  await place('copied');
  await define(us, 'create', 'copied', RegionPolicy.HOME);
  await define(us, 'update', 'copied', RegionPolicy.COPIES);
  await write(eu, 'copied/b');
  await until(async () => (await pending(us, 'copied')).length === 2);

  const modifyRevision = (await snapshotOf(us, 'copied')).due!.revision;
  const request = { mirror: rowOf(us, 'copied').id, environment: 'copied/a', modifyRevision };
  const variables = [{ name: 'A', value: Buffer.from('drift') }];
  expect(await new MemberImportSink(us.member, plainSecrets).import({ ...request, variables })).toEqual({
    kind: 'refused',
    reason: expect.stringContaining('home'),
  });

  await setPlacement(eu.operation, { ...scopeOf('copied'), copies: [], force: false });
  await holds(us, 'copied', 'remote');
  expect(await pending(us, 'copied')).toEqual(['withdraw copied/a', 'withdraw copied/b']);
});

test('a mirror that follows the home runs only there, with an epoch that rises with each move and each new placement', async () => {
  await place('follow');
  expect((await define(eu, 'create', 'follow', RegionPolicy.FOLLOW_HOME)).standby).toBe(false);
  expect((await define(us, 'create', 'follow', RegionPolicy.FOLLOW_HOME)).standby).toBe(true);
  const first = (await homeOf(eu, 'follow'))!;
  expect(await homeOf(us, 'follow')).toBeUndefined();

  await moveHome(eu.operation, scopeOf('follow'), 'us');
  const second = (await homeOf(us, 'follow'))!;
  expect([second.clusterId, second.epoch > first.epoch]).toEqual([first.clusterId, true]);
  expect([await pending(eu, 'follow'), await pending(us, 'follow')]).toEqual([[], ['deliver follow/a']]);
  expect((await snapshotOf(us, 'follow', 'follow/gone')).content).toEqual({ kind: 'absent', isDeleted: false });
  expect((await snapshotOf(us, 'follow')).isInherited).toBe(true);
  await report(us, 'follow', 'delivered');
  expect((await snapshotOf(us, 'follow')).isInherited).toBe(false);

  await removePlacement(us.operation, scopeOf('follow'));
  await holds(eu, 'follow', 'ended');
  expect([await homeOf(eu, 'follow'), await homeOf(us, 'follow')]).toEqual([undefined, second]);
  await setPlacement(us.operation, { ...scopeOf('follow'), force: false });
  expect((await homeOf(us, 'follow'))!.epoch).toBeGreaterThan(second.epoch);
});

test('a mirror follows one placement until its deletion, also after an update by a client that lacks the field', async () => {
  await Promise.all([place('fixed'), place('other')]);
  await expect(define(eu, 'create', 'fixed', RegionPolicy.FOLLOW_HOME, 'fix')).rejects.toThrow(/prefix of a placement/);
  await define(eu, 'create', 'fixed', RegionPolicy.FOLLOW_HOME);
  await define(eu, 'create', 'other', RegionPolicy.COPIES);
  await expect(define(eu, 'update', 'fixed', RegionPolicy.HOME)).rejects.toThrow(/cannot change to or from/);
  await expect(define(eu, 'update', 'other', RegionPolicy.FOLLOW_HOME)).rejects.toThrow(/cannot change to or from/);
  const moving = define(eu, 'update', 'fixed', RegionPolicy.UNSPECIFIED, 'other/');
  await expect(moving).rejects.toThrow(/must stay in the placement/);
  await expect(moving).rejects.toMatchObject({ facts: { setting: 'follow_home' } });
  expect((await define(eu, 'update', 'fixed', RegionPolicy.UNSPECIFIED, 'fixed/a')).regions).toBe(RegionPolicy.FOLLOW_HOME);
});

test('a dependent is not delivered before its new home has resolved it', async () => {
  await place('linked');
  const operations = [
    setOperation('linked/base', {}),
    grantOperation('linked/base', 'linked/'),
    ...childOperations('linked/a', 'linked/base'),
  ];
  await eu.client.call(Environments, 'write', { operations });
  await define(us, 'create', 'linked', RegionPolicy.HOME, 'linked/a');
  await moveHome(eu.operation, scopeOf('linked'), 'us');
  await pending(us, 'linked');
  await report(us, 'linked', 'delivered');
  const verdicts = (): string[] => {
    const [facts, mirror] = [deliveryFactsOf(us.member.tables), rowOf(us, 'linked')];
    return [deliveryVerdict(facts, mirror, 'linked/a', 1), mirrorVerdict(facts, mirror, 1, 10)];
  };
  expect(verdicts()).toEqual(['pending', 'pending']);
  await new DueWorker(us.member, plainSecrets, { warn: () => undefined }).run();
  expect(verdicts()).toEqual(['delivered', 'delivered']);
});

test('a home that was forced without a complete copy leaves the keys of the missing environments', async () => {
  await place('partial');
  await setPlacement(eu.operation, { ...scopeOf('partial'), copies: [], force: false });
  await holds(us, 'partial', 'remote');
  await define(us, 'create', 'partial', RegionPolicy.FOLLOW_HOME);
  regions.cut('eu');
  await takeHome(us.operation, { ...scopeOf('partial'), acceptsIncomplete: true });
  regions.heal();
  expect(await homeOf(us, 'partial')).toBeDefined();
  expect((await snapshotOf(us, 'partial')).content).toBeNull();
});
