import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { linkLimits, linkLists, readLinkList } from '@env-cli/environments';
import { removePlacement, setPlacement } from '@env-cli/federation';
import { allPlaced, type Holding } from '@env-cli/regions';
import { until } from '@env-cli/support/testing';
import {
  AlarmKind,
  Cluster,
  DeliveryState,
  Environments,
  FileFormat,
  Mirrors,
  RegionPolicy,
  Regions,
  StuckReason,
} from '@env-cli/wire';
import { afterEach, expect, test } from '@jest/globals';

import { makeLog } from '../../../base/observability/log.ts';
import { noAudit } from '../../../calls/audit/audit.ts';
import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { PROVIDER_SETTINGS } from '../../../base/options/provider-settings.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { childOperations, grantOperation, revokeOperation } from '../../../testing/link-operations.ts';
import { setOperation } from '../../../testing/operations.ts';
import { type TestRegion, TestRegions } from '../../../testing/test-regions.ts';
import { DueWorker } from '../../environments/due-worker.ts';
import { DELIVERY_GATE } from './delivery-gate.ts';
import { MemberOutbox } from './outbox.ts';

const scope = { namespace: 'default', prefix: 'p/' };
const files = { name: 'files' };
const log = makeLog({ level: 'fatal', format: 'json', memberId: 1, write: () => undefined });
const settled = { mirrorsBehind: [], mirrorsStuck: [] };
const stuckBy = (reason: StuckReason) => ({ mirrorsBehind: ['files'], mirrorsStuck: [{ mirror: 'files', reason }] });

let regions: TestRegions;
let eu: TestRegion;
let us: TestRegion;
let directory: string;
let outbox: MemberOutbox;
const faults: unknown[] = [];

const write = ({ client }: TestRegion, value: string, name = 'p/a') =>
  client.call(Environments, 'write', { operations: [setOperation(name, { A: value })], awaitMirrors: {} });
const move = async (to: string) => (await us.client.call(Regions, 'movePlacement', { ...scope, to })).stoppedMirrors;
const resolve = ({ member }: TestRegion) => new DueWorker(member, plainSecrets, log).run();
const revoke = () => eu.client.call(Environments, 'write', { operations: [revokeOperation('p/base', 'p/')] });
const atTarget = (): string => (JSON.parse(readFileSync(join(directory, 'p/a.json'), 'utf8')) as { A: string }).A;
const alarms = async () => (await eu.client.call(Cluster, 'alarms', {})).alarms.map(({ kind }) => kind);
const holds = (region: TestRegion, kind: Holding['kind']) =>
  region.until((federation) =>
    allPlaced(federation).some(({ holding }) => holding.kind === kind && (holding.kind !== 'copy' || holding.fill === null)),
  );

function define({ client }: TestRegion, method: 'create' | 'update', policy: RegionPolicy): Promise<unknown> {
  const target = { provider: { case: 'file', value: { directory, format: FileFormat.JSON } } } as const;
  return client.call(Mirrors, method, { mirror: { ...files, prefix: 'p/a', confirmPrefix: true, target, regions: policy } });
}

/** Starts two regions. `eu` is the home of `p/`, and has a running mirror worker. */
async function start(): Promise<void> {
  directory = mkdtempSync(join(tmpdir(), 'env-cli-custody-'));
  regions = await TestRegions.federated(['eu', 'us'], (name) => ({
    secrets: plainSecrets,
    member: FakeMember.alone({}, undefined, new Uint8Array(16).fill(name.charCodeAt(0))),
  }));
  [eu, us] = [regions.get('eu'), regions.get('us')];
  const providerSettings = eu.server.modules.get(PROVIDER_SETTINGS);
  const options = {
    slots: { count: 8, shortage: null },
    gate: eu.server.modules.get(DELIVERY_GATE),
    scanIntervalMs: 100,
    providerSettings,
    secrets: plainSecrets,
    audit: noAudit,
    tracer: null,
  };
  outbox = await MemberOutbox.on(eu.member, options, log, (error) => faults.push(error));
  eu.member.reportLeadership({ term: 1 });
  await setPlacement(eu.operation, { ...scope, force: false });
  await holds(us, 'copy');
}

async function startDelivered(): Promise<void> {
  await start();
  await define(eu, 'create', RegionPolicy.HOME);
  expect(await write(eu, 'one')).toMatchObject(settled);
}

async function startMoved(): Promise<void> {
  await startDelivered();
  expect(await move('us')).toEqual(['files']);
}

/** `eu` mirrors its copy of `p/a`, which inherits from `p/base`. */
async function startLinkedCopy(): Promise<void> {
  await start();
  const operations = [setOperation('p/base', { A: '1' }), grantOperation('p/base', 'p/'), ...childOperations('p/a', 'p/base')];
  await eu.client.call(Environments, 'write', { operations });
  await move('us');
  await resolve(us);
  await define(eu, 'create', RegionPolicy.COPIES);
  expect(await write(eu, '2', 'p/base')).toMatchObject(settled);
}

/** Adds dependents before `p/a`, so that it changes in a later revision than its base. */
async function addDependents(): Promise<void> {
  for (let n = 0; n < linkLimits.dependentsMax; n++)
    await us.client.call(Environments, 'write', { operations: childOperations(`p/${n}`, 'p/base') });
  await write(eu, '2', 'p/base');
}

afterEach(async () => {
  await outbox.stop();
  await regions.close();
  rmSync(directory, { recursive: true });
  assert.deepEqual(faults, []);
});

test('all reports show the objects that a move has abandoned, whichever region gets the write', async () => {
  await startMoved();
  for (const region of [eu, us]) expect(await write(region, region.name)).toMatchObject(stuckBy(StuckReason.ABANDONED));
  expect(atTarget()).toBe('one');
  expect(await eu.client.call(Mirrors, 'wait', {})).toMatchObject({
    stuck: [{ reason: StuckReason.ABANDONED, environment: 'p/a' }],
  });
  expect(await eu.client.call(Mirrors, 'status', files)).toMatchObject({
    mirror: { abandonedCount: 1n },
    deliveredRevision: 0n,
    environments: [{ environment: 'p/a', state: DeliveryState.BLOCKED_BY_POLICY }],
  });
  expect(await alarms()).toEqual([AlarmKind.MIRROR_ABANDONED]);
  expect(await outbox.figures()).toMatchObject({
    'alarms{kind="mirror-abandoned"}': 1,
    'alarm_subjects{kind="mirror-abandoned",subject="mirror default/files"}': 1,
  });

  expect(await write(us, '1', 'p/base')).toMatchObject(settled);
  await us.client.call(Environments, 'write', {
    operations: [grantOperation('p/base', 'p/'), ...childOperations('p/a', 'p/base')],
  });
  expect(await write(us, '2', 'p/base')).toMatchObject(stuckBy(StuckReason.ABANDONED));
});

test.each([
  ['the return of the home', () => move('eu'), 'two'],
  ['a change to copies', () => define(eu, 'update', RegionPolicy.COPIES), 'two'],
  ['forgetting them', () => eu.client.call(Mirrors, 'retry', { ...files, forgetAbandoned: true }), 'one'],
  ['the deletion of the mirror', () => eu.client.call(Mirrors, 'delete', files), 'one'],
])('abandoned objects are no longer reported after %s', async (_, end, value) => {
  await startMoved();
  await end();
  expect(await write(eu, 'two')).toMatchObject(settled);
  expect([atTarget(), await alarms()]).toEqual([value, []]);
});

test('a forwarded write waits for the mirrors of copies in the called region', async () => {
  await startMoved();
  await define(eu, 'update', RegionPolicy.COPIES);
  await eu.client.call(Mirrors, 'pause', files);
  expect(await write(eu, 'two')).toMatchObject(stuckBy(StuckReason.PAUSED));
});

test('objects stay abandoned after the removal of their placement', async () => {
  await startMoved();
  await removePlacement(us.operation, scope);
  await holds(eu, 'ended');
  expect((await eu.client.call(Mirrors, 'wait', {})).stuck).toMatchObject([{ reason: StuckReason.ABANDONED }]);
  expect(atTarget()).toBe('one');
});

test('a write warns of an earlier home that does not respond', async () => {
  await startMoved();
  regions.cut('eu');
  expect(await write(us, 'two')).toMatchObject({ mirrorsBehind: [], mirrorsStuck: [{ reason: StuckReason.UNCHECKED }] });
});

test('a scan finds abandoned objects that the state does not record', async () => {
  await startMoved();
  await eu.client.call(Mirrors, 'delete', { ...files, abandon: true });
  await until(async () => (await alarms()).length === 0);
  await define(eu, 'create', RegionPolicy.HOME);
  await until(async () => (await alarms()).length > 0);
  expect(await write(us, 'three')).toMatchObject(stuckBy(StuckReason.ABANDONED));
});

test('a mirror that follows the home counts as abandoned until the home has it too', async () => {
  await start();
  await define(eu, 'create', RegionPolicy.FOLLOW_HOME);
  expect(await move('us')).toEqual(['files']);
  expect(await write(eu, 'two')).toMatchObject(stuckBy(StuckReason.ABANDONED));
  expect((await eu.client.call(Mirrors, 'wait', {})).standby).toEqual(['files']);
  await define(us, 'create', RegionPolicy.FOLLOW_HOME);
  await us.client.call(Mirrors, 'pause', files);
  expect(await write(eu, 'three')).toMatchObject(stuckBy(StuckReason.PAUSED));
  expect(await move('eu')).toEqual([]);
});

test('a fenced mirror ends waits and has an alarm, until it takes its target back from any epoch', async () => {
  await startDelivered();
  const change = { kind: 'fence', epoch: 2 ** 52 } as const;
  await eu.member.propose(internalProposal({ kind: 'change-custody', mirror: 'files', change }, { principal: 'test' }), Infinity);
  expect(await write(eu, 'one')).toMatchObject(stuckBy(StuckReason.FENCED));
  expect(await alarms()).toEqual([AlarmKind.MIRROR_FENCED]);
  await eu.client.call(Mirrors, 'retry', { ...files, takeBack: true });
  expect(await write(eu, 'two')).toMatchObject(settled);
  expect([atTarget(), await alarms()]).toEqual(['two', []]);
});

test('a write reports the mirror of an earlier home after a forced move to a region without a copy', async () => {
  await start();
  await define(eu, 'create', RegionPolicy.HOME);
  await write(eu, '1');
  await setPlacement(eu.operation, { ...scope, copies: [], force: false });
  await holds(us, 'remote');
  regions.cut('eu');
  const forced = { ...scope, to: 'us', forceReason: 'lost', acceptIncomplete: true };
  await us.client.call(Regions, 'movePlacement', forced, { deadlineMs: 30_000 });
  expect((await write(us, '2')).mirrorsStuck).toMatchObject([{ reason: StuckReason.UNCHECKED }]);
});

test('a write to a base is not mirrored while the copy lacks the change of its dependent', async () => {
  await startLinkedCopy();
  const feeds = Promise.withResolvers<void>();
  regions.network.beforeResponse = (method) => (method === 'feed' ? feeds.promise : Promise.resolve());
  const request = { operations: [setOperation('p/base', { A: '3' })], awaitMirrors: { timeout: { seconds: 1n } } };
  const { mirrorsBehind } = await eu.client.call(Environments, 'write', request).finally(feeds.resolve);
  expect([mirrorsBehind, atTarget()]).toEqual([['files'], '2']);
});

test('a write at a copy is not mirrored until the later revisions of its dependents have arrived', async () => {
  await startLinkedCopy();
  await addDependents();
  const { revision } = eu.member;
  const request = { operations: [setOperation('p/base', { A: '3' })], awaitMirrors: { timeout: { seconds: 2n } } };
  const writing = eu.client.call(Environments, 'write', request);
  await until(() => eu.member.revision > revision);
  const feeds = Promise.withResolvers<void>();
  regions.network.beforeResponse = (method) => (method === 'feed' ? feeds.promise : Promise.resolve());
  await resolve(us);
  const { mirrorsBehind } = await writing.finally(feeds.resolve);
  expect([mirrorsBehind, atTarget()]).toEqual([['files'], '2']);
  expect(await write(eu, '3', 'p/base')).toMatchObject(settled);
  expect(atTarget()).toBe('3');
});

test('a write at a copy is not mirrored while its home has pending dependents, also when it is sent again', async () => {
  await startLinkedCopy();
  await addDependents();
  const request = { operations: [setOperation('p/base', { A: '3' })], awaitMirrors: { timeout: { nanos: 1_000_000 } } };
  for (const changed of [true, false])
    expect(await eu.client.call(Environments, 'write', request)).toMatchObject({ changed, mirrorsBehind: ['files'] });
  expect(atTarget()).toBe('2');
});

test('a frozen dependent fails both waits at a copy, until it is repaired', async () => {
  await startLinkedCopy();
  await revoke();
  expect(await write(eu, '3', 'p/base')).toMatchObject(stuckBy(StuckReason.FROZEN));
  expect((await eu.client.call(Mirrors, 'wait', {})).stuck).toMatchObject([{ reason: StuckReason.FROZEN, environment: 'p/a' }]);
  expect(await eu.client.call(Mirrors, 'status', files)).toMatchObject({ mirror: { behind: true }, deliveredRevision: 0n });
  await eu.client.call(Environments, 'write', { operations: [grantOperation('p/base', 'p/')] });
  expect([(await eu.client.call(Mirrors, 'wait', {})).behind, atTarget()]).toEqual([[], '3']);
});

test('the list of frozen copies has an environment at its copy, and is empty at the home, also after a move', async () => {
  const lists = () => [eu, us].map(({ member }) => readLinkList(member.tables, linkLists.frozenCopies('default'), '', 2));
  await startLinkedCopy();
  await revoke();
  expect(lists()).toEqual([['p/a'], []]);
  await move('eu');
  await holds(us, 'copy');
  for (const region of [eu, us]) await resolve(region);
  expect(lists()).toEqual([[], ['p/a']]);
});
