import assert from 'node:assert/strict';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { readProgress } from '@env-cli/keyspace';
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import { statusOfAll } from '@env-cli/mirroring';
import { type LiveStatus, NotDelivering, TargetError } from '@env-cli/outbox';
import {
  DeliveryState,
  DriftPolicy,
  EmptyValuePolicy,
  Environments,
  FileFormat,
  MirrorLayout,
  Mirrors,
  PlanAction,
  StuckReason,
  UnfitValuePolicy,
  WithdrawalPolicy,
} from '@env-cli/wire';
import { testProviderSettings } from '@env-cli/provider-registry/testing';

import { PROVIDER_SETTINGS } from '../../base/options/provider-settings.ts';
import { constant } from '../../base/providers.ts';
import { plainSecrets } from '../../calls/secrets/secrets.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { idleWorker } from '../../testing/test-modules.ts';
import { CallFailed, TestClient, TestServer } from '../../testing/test-server.ts';
import { OUTBOX, type OutboxView } from './status/outbox-view.ts';
import { MemberReportSink } from './delivery/report-sink.ts';

let member: FakeMember;
let serving: TestServer;
let client: TestClient;
/** The running deliveries, as the mirror worker reports them. */
let live: Map<string, LiveStatus>;
/** The environments whose deliveries were expedited. */
let expedited: string[];
let repairingCount: number;
let planned: OutboxView['plan'];

beforeEach(async () => {
  member = FakeMember.alone();
  live = new Map();
  expedited = [];
  repairingCount = 0;
  planned = (_mirror, environments) =>
    Promise.resolve(environments.map((environment) => ({ environment, items: [], refusedBecause: null })));
  const worker: OutboxView = {
    ...idleWorker,
    scanStatus: () => ({ repairingCount, retryingCount: 0, failure: null, observedMs: null }),
    status: (_mirror, environment) => live.get(environment) ?? null,
    plan: (id, environments) => planned(id, environments),
    expedite: (_mirror, environment) => void expedited.push(environment),
  };
  serving = await TestServer.of(member, {
    providers: [
      constant(OUTBOX, worker),
      constant(PROVIDER_SETTINGS, {
        ...testProviderSettings,
        folderProblem: (path) => (path === '/forbidden' ? 'not there: elsewhere' : null),
      }),
    ],
  });
  client = new TestClient(serving.address);
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

/** Optional fields of a mirror definition. */
interface More {
  readonly prefix?: string;
  readonly selector?: string;
  readonly deleteBrakePercent?: number;
  readonly drift?: DriftPolicy;
}

function mirror(name: string, directory: string, more: More = {}) {
  return {
    name,
    scope: 'prefix' in more ? '' : '/',
    target: { provider: { case: 'file', value: { directory } } },
    ...more,
  } as const;
}

function ssmAt(prefix: string, region = '') {
  return { provider: { case: 'awsSsm', value: { prefix, account: { region } } } } as const;
}

function ssmMirror(value: object) {
  return { name: 'ssm', scope: '/', target: { provider: { case: 'awsSsm', value } } } as const;
}

function create(name: string, directory: string, more: More = {}) {
  return client.call(Mirrors, 'create', { mirror: mirror(name, directory, more) });
}

async function write(environment: string, value = 'x'): Promise<number> {
  return Number((await client.call(Environments, 'write', { operations: [setOperation(environment, { A: value })] })).revision);
}

function pause() {
  return client.call(Mirrors, 'pause', { name: 'files' });
}

/** An update that changes only the drift policy. */
function drifting() {
  return { mirror: { name: 'files', drift: DriftPolicy.REPORT } };
}

/** Reports a delivery to the cluster, like the mirror worker. */
async function deliver(environment: string, revision: number, kind: 'delivered' | 'failed' = 'delivered'): Promise<void> {
  const [snapshot] = await import('./delivery/outbox-source.ts').then(({ MemberOutboxSource }) =>
    new MemberOutboxSource(member, plainSecrets).snapshots(1, [environment]),
  );
  await new MemberReportSink(member).propose(1, [
    {
      kind,
      mirror: 1,
      environment,
      revision: revision as never,
      enqueuedIndex: snapshot?.due?.enqueuedIndex ?? 0,
      contentHash: new Uint8Array(32),
      remoteVersion: '',
      status: statusOfAll(
        kind === 'delivered' ? 'SYNCED' : 'BLOCKED_BY_POLICY',
        kind === 'delivered' ? '' : 'another program owns the file',
      ),
    },
  ]);
}

/** Resolves once a revision is applied. */
async function applied(revision: number): Promise<void> {
  while (readProgress(member.tables).revision < revision) {
    await new Promise<void>((done) => {
      const stop = member.onApplied(() => {
        stop();
        done();
      });
    });
  }
}

async function failureOf(call: Promise<unknown>): Promise<CallFailed> {
  try {
    await call;
  } catch (error) {
    if (error instanceof CallFailed) return error;
    throw error;
  }
  throw new Error('the call was answered');
}

describe('mirrors in the API', () => {
  test('a new mirror has defaults for missing fields', async () => {
    const { mirror: made } = await create('files', '/tmp/a/', { prefix: 'pay/', selector: 'b = 2 , a' });
    expect(made).toMatchObject({
      namespace: 'default',
      name: 'files',
      prefix: 'pay/',
      selector: 'b=2,a',
      target: { provider: { value: { directory: '/tmp/a', format: FileFormat.DOTENV } } },
      withdrawal: WithdrawalPolicy.DELETE,
      drift: DriftPolicy.OVERWRITE,
      deleteBrakePercent: 50,
    });
    const { mirrors } = await client.call(Mirrors, 'list', {});
    expect(mirrors).toEqual([made]);
  });

  test('an update without a target keeps the target, and an update cannot change it', async () => {
    await create('files', '/tmp/a');
    const { mirror: changed } = await client.call(Mirrors, 'update', {
      mirror: { name: 'files', prefix: 'x/', drift: DriftPolicy.REPORT },
    });
    expect(changed).toMatchObject({
      prefix: 'x/',
      drift: DriftPolicy.REPORT,
      target: { provider: { value: { directory: '/tmp/a' } } },
    });
    const failure = await failureOf(client.call(Mirrors, 'update', { mirror: mirror('files', '/tmp/b') }));
    expect([failure.code, failure.reason]).toEqual(['FAILED_PRECONDITION', 'MIRROR_TARGET_FIXED']);
  });

  test('a forecast accepts the same durations as an update, also those that JSON cannot express', async () => {
    await create('files', '/tmp/a');
    const value = { mirror: { name: 'files', scanInterval: { seconds: 60n, nanos: -1 } } };
    await client.call(Mirrors, 'update', value);
    expect((await client.call(Mirrors, 'forecast', { change: { case: 'update', value } })).run).toBeDefined();
  });

  test('a deleted mirror disappears when its target is empty', async () => {
    await create('files', '/tmp/a');
    await client.call(Mirrors, 'delete', { name: 'files' });
    expect((await client.call(Mirrors, 'list', {})).mirrors).toEqual([]);
  });

  test('a mirror to AWS has the defaults of the member that received the request', async () => {
    const ssm = {
      case: 'awsSsm',
      value: { nameTemplate: '{environment}/{variable:kebab}', emptyValues: EmptyValuePolicy.SKIP },
    } as const;
    const { mirror: made } = await client.call(Mirrors, 'create', {
      mirror: { name: 'ssm', scope: '/', target: { provider: ssm } },
    });
    expect(made?.target?.provider).toMatchObject({
      case: 'awsSsm',
      value: {
        account: { accountId: '123456789012', region: 'eu-west-1' },
        prefix: '/env-cli/',
        layout: MirrorLayout.PER_VARIABLE,
        emptyValues: EmptyValuePolicy.SKIP,
        unfitValues: UnfitValuePolicy.REFUSE,
      },
    });
    const role = { roleArn: 'arn:aws:iam::222222222222:role/env-cli', region: 'us-east-1' };
    const secrets = {
      case: 'awsSecretsManager',
      value: { account: role, layout: MirrorLayout.BLOB, recoveryDays: 7, writeInterval: durationFromMs(90_000) },
    } as const;
    const { mirror: other } = await client.call(Mirrors, 'create', {
      mirror: { name: 'vault', scope: '/', target: { provider: secrets } },
    });
    expect(other?.target?.provider).toMatchObject({
      value: {
        account: { accountId: '222222222222', ...role },
        prefix: 'env-cli/',
        layout: MirrorLayout.BLOB,
        recoveryDays: 7,
        writeInterval: { seconds: 90n },
      },
    });
  });

  test('mirrors to AWS with overlapping prefixes are refused, except in different regions', async () => {
    await client.call(Mirrors, 'create', { mirror: { name: 'all', scope: '/', target: ssmAt('/env-cli') } });
    const failure = await failureOf(
      client.call(Mirrors, 'create', { mirror: { name: 'some', scope: '/', target: ssmAt('/env-cli/payments/') } }),
    );
    expect([failure.code, failure.reason]).toEqual(['FAILED_PRECONDITION', 'MIRROR_OVERLAPS']);
    expect(failure.message).toContain('aws-ssm/123456789012/eu-west-1/env-cli');
    await client.call(Mirrors, 'create', { mirror: { name: 'elsewhere', scope: '/', target: ssmAt('/env-cli', 'us-east-1') } });
  });

  test.each([
    ['a name template without the environment', { nameTemplate: '{variable}' }, 'the name template {variable} is not valid'],
    ['a prefix that AWS reserves', { prefix: '/aws/x' }, 'AWS reserves names that start with aws or ssm'],
    ['an unknown policy', { emptyValues: 9 as EmptyValuePolicy }, 'must be one of the values of its enum'],
    ['an invalid role', { account: { roleArn: 'nobody' } }, 'the account is unknown'],
  ])('a mirror to AWS with %s is refused with the name of the field', async (_why, value, problem) => {
    const target = { provider: { case: 'awsSsm', value } } as const;
    const failure = await failureOf(client.call(Mirrors, 'create', { mirror: { name: 'ssm', scope: '/', target } }));
    expect([failure.code, failure.reason]).toEqual(['INVALID_ARGUMENT', 'INVALID_FIELD']);
    expect(failure.message).toContain(problem);
    expect(failure.message).toContain('mirror.target.aws_ssm');
  });

  test.each([
    ['above 24 hours', 86_400_001],
    ['below 0', -1],
  ])('a mirror to Secrets Manager with a write interval %s is refused with the name of the field', async (_why, intervalMs) => {
    const target = {
      provider: { case: 'awsSecretsManager', value: { writeInterval: durationFromMs(intervalMs) } },
    } as const;
    const failure = await failureOf(client.call(Mirrors, 'create', { mirror: { name: 'vault', scope: '/', target } }));
    expect(failure.message).toContain(
      'mirror.target.aws_secrets_manager.write_interval: must be a duration from 0 s to 24 hours',
    );
  });

  test('a mirror to Secrets Manager writes a secret once in 10 minutes on average by default', async () => {
    const target = { provider: { case: 'awsSecretsManager', value: {} } } as const;
    const { mirror: made } = await client.call(Mirrors, 'create', { mirror: { name: 'vault', scope: '/', target } });
    expect(made?.target?.provider).toMatchObject({ value: { writeInterval: { seconds: 600n, nanos: 0 } } });
  });

  test('an update of a mirror to AWS cannot change the layout or the name template', async () => {
    await client.call(Mirrors, 'create', { mirror: ssmMirror({}) });
    for (const value of [{ layout: MirrorLayout.BLOB }, { nameTemplate: '{environment}/x/{variable}' }]) {
      const failure = await failureOf(client.call(Mirrors, 'update', { mirror: ssmMirror(value) }));
      expect(failure.message).toContain('INVALID_ARGUMENT: mirror.target: must keep its');
    }
    const { mirror: changed } = await client.call(Mirrors, 'update', {
      mirror: ssmMirror({ emptyValues: EmptyValuePolicy.SKIP }),
    });
    expect(changed?.target?.provider).toMatchObject({ value: { emptyValues: EmptyValuePolicy.SKIP } });
  });

  test('a paused mirror delivers nothing until it is resumed, also after an update', async () => {
    await create('files', '/tmp/a');
    expect((await client.call(Mirrors, 'pause', { name: 'files' })).mirror?.paused).toBe(true);
    const { mirror: updated } = await client.call(Mirrors, 'update', { mirror: { name: 'files', prefix: 'x/' } });
    expect([updated?.paused, updated?.prefix]).toEqual([true, 'x/']);
    expect((await client.call(Mirrors, 'resume', { name: 'files' })).mirror?.paused).toBe(false);
    const failure = await failureOf(client.call(Mirrors, 'pause', { name: 'nope' }));
    expect(failure.reason).toBe('MIRROR_NOT_FOUND');
  });

  test.each([
    ['an update between the beginning and the end of a pause', () => pause(), () => client.call(Mirrors, 'update', drifting())],
    ['a pause between the beginning and the end of an update', () => client.call(Mirrors, 'update', drifting()), () => pause()],
  ])('%s does not change a paused mirror', async (_which, outer, inner) => {
    await create('files', '/tmp/a');
    const propose = member.propose.bind(member);
    member.propose = async (...args) => {
      member.propose = propose;
      await inner();
      return propose(...args);
    };
    await outer();
    const { mirrors } = await client.call(Mirrors, 'list', {});
    expect(mirrors).toMatchObject([{ drift: DriftPolicy.REPORT, paused: true }]);
  });

  test('a mirror that is paused during its deletion can be resumed to complete it', async () => {
    await create('files', '/tmp/a');
    await deliver('e', await write('e'));
    await pause();
    await client.call(Mirrors, 'delete', { name: 'files' });
    const { mirror: resumed } = await client.call(Mirrors, 'resume', { name: 'files' });
    expect(resumed).toMatchObject({ deleting: true, paused: false });
  });

  test('a mirror can be abandoned, also during its deletion, and its target is then free', async () => {
    await create('files', '/tmp/a');
    await deliver('e', await write('e'));
    await client.call(Mirrors, 'delete', { name: 'files' });
    expect((await failureOf(create('other', '/tmp/a'))).reason).toBe('MIRROR_OVERLAPS');
    await client.call(Mirrors, 'delete', { name: 'files', abandon: true });
    expect((await client.call(Mirrors, 'list', {})).mirrors).toEqual([]);
    await create('other', '/tmp/a');
  });

  test('a retry delivers one failed environment, or all of them', async () => {
    await create('files', '/tmp/a');
    await deliver('e', await write('e'), 'failed');
    const { environments } = await client.call(Mirrors, 'status', { name: 'files' });
    expect(environments[0]).toMatchObject({ state: DeliveryState.BLOCKED_BY_POLICY });
    expect((await client.call(Mirrors, 'list', {})).mirrors).toMatchObject([{ failedCount: 1n, pendingCount: 0n }]);
    expect((await client.call(Mirrors, 'retry', { name: 'files', environment: 'other' })).changed).toBe(false);
    expect((await client.call(Mirrors, 'retry', { name: 'files', environment: 'e' })).changed).toBe(true);
    const { pendingCount } = await client.call(Mirrors, 'status', { name: 'files' });
    expect(pendingCount).toBe(1n);
    expect((await client.call(Mirrors, 'retry', { name: 'files' })).changed).toBe(true);
  });

  test('a write waits for mirrors, and names those that do not hold it', async () => {
    await create('files', '/tmp/a');
    const operations = [setOperation('e', { A: '1' })];
    const late = await client.call(Environments, 'write', { operations, awaitMirrors: { timeout: { nanos: 1_000_000 } } });
    expect(late.mirrorsBehind).toEqual(['files']);
    expect(expedited).toEqual(['e']);
    await deliver('e', Number(late.revision));
    const writing = client.call(Environments, 'write', {
      operations: [setOperation('e', { A: '2' })],
      awaitMirrors: { names: ['files'] },
    });
    await applied(Number(late.revision) + 1);
    await deliver('e', Number(late.revision) + 1);
    expect((await writing).mirrorsBehind).toEqual([]);
    const unknown = await client.call(Environments, 'write', {
      operations,
      awaitMirrors: { names: ['no'], timeout: { nanos: 1_000 } },
    });
    expect(unknown.mirrorsBehind).toEqual(['no']);
    const failure = await failureOf(
      client.call(Environments, 'write', { operations, awaitMirrors: { timeout: { seconds: 601n } } }),
    );
    expect(failure.message).toContain('await_mirrors.timeout: must be at most 600 s');
  });

  test('an overlapping mirror is refused with the names and targets of both mirrors', async () => {
    await create('files', '/tmp/a');
    const failure = await failureOf(create('other', '/tmp/a/within'));
    expect(failure.message).toContain(
      'mirror other to file/tmp/a/within would overlap with mirror files of namespace default, which writes to file/tmp/a. Choose a target that does not overlap, or delete the other mirror first.',
    );
  });

  test('a mirror with content at its target is listed as deleting', async () => {
    await create('files', '/tmp/a');
    await deliver('payments/prod', await write('payments/prod'));
    expect((await client.call(Mirrors, 'list', {})).mirrors).toMatchObject([{ name: 'files', deleting: false }]);
    await client.call(Mirrors, 'delete', { name: 'files' });
    expect((await client.call(Mirrors, 'list', {})).mirrors).toMatchObject([{ name: 'files', deleting: true }]);
  });

  test.each([
    ['the name is used', () => create('files', '/tmp/b'), 'MIRROR_EXISTS'],
    ['the folder is inside the folder of another mirror', () => create('other', '/tmp/a/within'), 'MIRROR_OVERLAPS'],
    ['the folder is a relative path', () => create('other', 'a'), 'INVALID_FIELD'],
    ['the folder belongs to the member', () => create('other', '/forbidden'), 'INVALID_FIELD'],
    ['the target is missing', () => client.call(Mirrors, 'create', { mirror: { name: 'other' } }), 'INVALID_FIELD'],
    ['the definition is missing', () => client.call(Mirrors, 'create', {}), 'INVALID_FIELD'],
    ['the selector is invalid', () => create('other', '/tmp/b', { selector: '=' }), 'INVALID_FIELD'],
    ['the delete brake is above 100 %', () => create('other', '/tmp/b', { deleteBrakePercent: 101 }), 'INVALID_FIELD'],
    ['the drift policy is unknown', () => create('other', '/tmp/b', { drift: 9 as DriftPolicy }), 'INVALID_FIELD'],
    ['the mirror to delete does not exist', () => client.call(Mirrors, 'delete', { name: 'none' }), 'MIRROR_NOT_FOUND'],
    ['the mirror of a status does not exist', () => client.call(Mirrors, 'status', { name: '../x' }), 'MIRROR_NOT_FOUND'],
    ['the mirror of a plan does not exist', () => client.call(Mirrors, 'plan', { name: 'none' }), 'MIRROR_NOT_FOUND'],
    ['the mirror to wait for does not exist', () => client.call(Mirrors, 'wait', { names: ['none'] }), 'MIRROR_NOT_FOUND'],
    ['the revision to wait for is in the future', () => client.call(Mirrors, 'wait', { revision: 99n }), 'REVISION_IN_FUTURE'],
    [
      'the list is requested at an earlier revision',
      () => client.call(Mirrors, 'list', { options: { revision: 1n } }),
      'INVALID_FIELD',
    ],
  ])('a request about mirrors is refused: %s', async (_why, call, reason) => {
    await create('files', '/tmp/a');
    expect((await failureOf(call())).reason).toBe(reason);
  });
});

/** Environments in the status of a mirror, over all pages. */
async function namesOf(filter: { readonly states?: DeliveryState[]; readonly deadLetters?: boolean }): Promise<string> {
  const names: string[] = [];
  let pageToken = '';
  do {
    const page = await client.call(Mirrors, 'status', { name: 'files', pageSize: 1, pageToken, ...filter });
    names.push(...page.environments.map(({ environment }) => environment));
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return names.join();
}

describe('the status of a mirror', () => {
  test('the status shows pending, delivered and failed environments', async () => {
    await create('files', '/tmp/a');
    const [a, b] = [await write('a'), await write('b')];
    await write('c');
    await deliver('a', a);
    await deliver('b', b, 'failed');
    const { environments, pendingCount, deliveredRevision } = await client.call(Mirrors, 'status', { name: 'files' });
    expect(
      environments.map(({ environment, state, deliveredRevision: held, pendingRevision, error }) => [
        environment,
        state,
        Number(held),
        Number(pendingRevision),
        error,
      ]),
    ).toEqual([
      ['a', DeliveryState.SYNCED, 1, 0, ''],
      ['b', DeliveryState.BLOCKED_BY_POLICY, 0, 2, 'another program owns the file'],
      ['c', DeliveryState.PENDING, 0, 3, ''],
    ]);
    // After a permanent failure, the revision at the target is unknown.
    expect([pendingCount, deliveredRevision]).toEqual([1n, 0n]);
  });

  test('the status shows the revision up to which everything is delivered', async () => {
    await create('files', '/tmp/a');
    await deliver('a', await write('a'));
    expect((await client.call(Mirrors, 'status', { name: 'files' })).deliveredRevision).toBe(1n);
    await write('b');
    await write('c');
    expect((await client.call(Mirrors, 'status', { name: 'files' })).deliveredRevision).toBe(1n);
  });

  test('the status includes information that only the mirror worker has', async () => {
    await create('files', '/tmp/a');
    await write('a');
    live.set('a', { status: statusOfAll('TARGET_ERROR', 'the disk is full'), attempts: 3, nextAttemptInMs: 5_000 });
    const { environments } = await client.call(Mirrors, 'status', { name: 'files' });
    expect(environments[0]).toMatchObject({
      state: DeliveryState.TARGET_ERROR,
      error: 'the disk is full',
      attempts: 3,
      pendingRevision: 1n,
    });
    expect(Number(environments[0]!.nextAttemptTime!.seconds)).toBeGreaterThan(Date.now() / 1_000);
  });

  test('the status shows since when a call hangs', async () => {
    await create('files', '/tmp/a');
    await write('a');
    const status = statusOfAll('TARGET_ERROR', 'a write at file/tmp/a hangs');
    live.set('a', { status, attempts: 1, nextAttemptInMs: null, hangsForMs: 60_000 });
    const [environment] = (await client.call(Mirrors, 'status', { name: 'files' })).environments;
    expect(environment).toMatchObject({ state: DeliveryState.TARGET_ERROR, attempts: 1 });
    const [, since = ''] = /^a write at file\/tmp\/a hangs \(since (\S+Z)\)$/.exec(environment!.error) ?? [];
    const hangsForMs = Date.now() - Date.parse(since);
    expect([hangsForMs >= 60_000, hangsForMs < 90_000]).toEqual([true, true]);
  });

  test('the status of a mirror is returned in pages', async () => {
    await create('files', '/tmp/a');
    for (const name of ['a', 'b', 'c']) await write(name);
    const first = await client.call(Mirrors, 'status', { name: 'files', pageSize: 2 });
    const second = await client.call(Mirrors, 'status', { name: 'files', pageSize: 2, pageToken: first.nextPageToken });
    expect([first, second].map(({ environments }) => environments.map(({ environment }) => environment))).toEqual([
      ['a', 'b'],
      ['c'],
    ]);
    expect(second.nextPageToken).toBe('');
  });

  test('the status can be filtered by state', async () => {
    await create('files', '/srv/env');
    for (const name of ['a', 'b', 'c', 'd']) await write(name);
    await deliver('a', 1);
    await deliver('b', 2, 'failed');
    await deliver('d', 4, 'failed');
    await write('d', 'changed');
    expect(await namesOf({})).toBe('a,b,c,d');
    expect(await namesOf({ states: [DeliveryState.PENDING] })).toBe('c,d');
    expect(await namesOf({ states: [DeliveryState.SYNCED, DeliveryState.BLOCKED_BY_POLICY] })).toBe('a,b');
    expect(await namesOf({ deadLetters: true })).toBe('b');
    expect(await namesOf({ deadLetters: true, states: [DeliveryState.SYNCED] })).toBe('a,b');
    expect(await namesOf({ states: [DeliveryState.UNSYNCED] })).toBe('');
  });

  test('an unknown state, and a page token of another filter, are refused', async () => {
    await create('files', '/srv/env');
    for (const name of ['a', 'b']) await write(name);
    const unknown = client.call(Mirrors, 'status', { name: 'files', states: [99 as DeliveryState] });
    await expect(unknown).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
    const { nextPageToken: pageToken } = await client.call(Mirrors, 'status', { name: 'files', pageSize: 1 });
    const other = client.call(Mirrors, 'status', { name: 'files', pageSize: 1, pageToken, deadLetters: true });
    await expect(other).rejects.toMatchObject({ reason: 'TOKEN_MISMATCH' });
  });

  test('a page with a filter reads a limited number of environments', async () => {
    await create('files', '/srv/env');
    const names = Array.from({ length: 5_001 }, (_each, i) => `e${String(i).padStart(4, '0')}`);
    for (let from = 0; from < names.length; from += 200) {
      const operations = names.slice(from, from + 200).map((name) => setOperation(name, { A: '1' }));
      await client.call(Environments, 'write', { operations });
    }
    await deliver('e5000', 26, 'failed');
    const first = await client.call(Mirrors, 'status', { name: 'files', deadLetters: true });
    expect(first.environments).toEqual([]);
    const second = await client.call(Mirrors, 'status', { name: 'files', deadLetters: true, pageToken: first.nextPageToken });
    expect(second).toMatchObject({ environments: [{ environment: 'e5000' }], nextPageToken: '' });
  });
});

describe('the plan of a mirror', () => {
  test('a plan contains the selected environments, and no values', async () => {
    await create('files', '/tmp/a', { prefix: 'pay/' });
    await write('pay/a', 'hunter2');
    await write('other');
    planned = (_mirror, environments) =>
      Promise.resolve(
        environments.map((environment) => ({
          environment,
          items: [{ key: `${environment}.env`, action: 'create', step: 'write', valueBytes: 7, note: '' }],
          refusedBecause: null,
        })),
      );
    const { items, truncated } = await client.call(Mirrors, 'plan', { name: 'files' });
    expect(items).toMatchObject([{ environment: 'pay/a', key: 'pay/a.env', action: PlanAction.CREATE, valueBytes: 7n }]);
    expect(truncated).toBe(false);
  });

  test('a plan gives the reason if a delivery is not possible', async () => {
    await create('files', '/tmp/a');
    planned = (_mirror, environments) =>
      Promise.resolve(environments.map((environment) => ({ environment, items: [], refusedBecause: 'it is sealed' })));
    const { items } = await client.call(Mirrors, 'plan', { name: 'files', environment: 'a' });
    expect(items).toMatchObject([{ environment: 'a', key: '', note: 'it is sealed' }]);
  });

  test.each([
    ['the worker is not at work', () => new NotDelivering('not here'), 'UNAVAILABLE', 'MIRROR_WORKER_AWAY'],
    [
      'the target cannot be read',
      () => new TargetError('refused', 'no such folder'),
      'FAILED_PRECONDITION',
      'MIRROR_TARGET_UNREADABLE',
    ],
  ])('a plan is refused if %s', async (_why, error, code, reason) => {
    await create('files', '/tmp/a');
    planned = () => Promise.reject(error());
    const failure = await failureOf(client.call(Mirrors, 'plan', { name: 'files' }));
    expect([failure.code, failure.reason]).toEqual([code, reason]);
  });
});

describe('waiting for mirrors', () => {
  test('a wait ends when all mirrors hold the revision', async () => {
    await create('files', '/tmp/a');
    const revision = await write('a');
    const waiting = client.call(Mirrors, 'wait', { revision: BigInt(revision) });
    await deliver('a', revision);
    expect((await waiting).behind).toEqual([]);
  });

  test('a wait names the mirrors that lag behind when its time is over', async () => {
    await create('files', '/tmp/a');
    await write('a');
    const { behind } = await client.call(Mirrors, 'wait', { timeout: { seconds: 0n, nanos: 50_000_000 } });
    expect(behind).toEqual(['files']);
  });

  const deadLetter = {
    mirror: 'files',
    reason: StuckReason.DEAD_LETTER,
    environment: 'a',
    state: DeliveryState.BLOCKED_BY_POLICY,
    error: 'another program owns the file',
  };

  test('a dead letter ends a wait immediately, until it is pending again', async () => {
    await create('files', '/tmp/a');
    const revision = await write('a');
    const during = client.call(Mirrors, 'wait', { timeout: { seconds: 600n } });
    await deliver('a', revision, 'failed');
    const { behind, stuck } = await during;
    expect([behind, stuck]).toMatchObject([['files'], [deadLetter]]);
    expect((await client.call(Mirrors, 'wait', { timeout: { seconds: 600n } })).stuck).toMatchObject([deadLetter]);
    await client.call(Mirrors, 'retry', { name: 'files', environment: 'a' });
    const again = client.call(Mirrors, 'wait', { timeout: { seconds: 600n } });
    await deliver('a', revision);
    expect(await again).toMatchObject({ behind: [], stuck: [] });
  });

  test('a paused mirror ends a wait immediately, unless it holds the revision', async () => {
    await create('files', '/tmp/a');
    await pause();
    expect(await client.call(Mirrors, 'wait', { timeout: { seconds: 600n } })).toMatchObject({ behind: [], stuck: [] });
    await write('a');
    const { behind, stuck } = await client.call(Mirrors, 'wait', { timeout: { seconds: 600n } });
    expect([behind, stuck]).toMatchObject([['files'], [{ mirror: 'files', reason: StuckReason.PAUSED, environment: '' }]]);
  });

  test('a dead letter ends the wait of a write only if it belongs to an environment of the write', async () => {
    await create('files', '/tmp/a');
    await deliver('other', await write('other'), 'failed');
    const operations = [setOperation('a', { A: '1' })];
    const writing = client.call(Environments, 'write', { operations, awaitMirrors: { timeout: { seconds: 600n } } });
    await applied(2);
    await deliver('a', 2, 'failed');
    const { revision, mirrorsBehind, mirrorsStuck } = await writing;
    expect([revision, mirrorsBehind, mirrorsStuck]).toMatchObject([2n, ['files'], [deadLetter]]);
  });

  test('a wait ends with the deadline of its call, and names the mirrors that lag behind', async () => {
    await create('files', '/tmp/a');
    await write('a');
    const { behind } = await client.call(Mirrors, 'wait', {}, { deadlineMs: 1_000 });
    expect(behind).toEqual(['files']);
  });
});

test('the status names no delivered revision while a repair needs another attempt', async () => {
  await create('files', '/srv/env', { prefix: 'other/' });
  const deliveredRevision = BigInt(await write('a'));
  expect(await client.call(Mirrors, 'status', { name: 'files' })).toMatchObject({ deliveredRevision });
  repairingCount = 1;
  expect(await client.call(Mirrors, 'status', { name: 'files' })).toMatchObject({ deliveredRevision: 0n, repairingCount: 1n });
});
