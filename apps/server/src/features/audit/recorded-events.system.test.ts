import assert from 'node:assert/strict';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Access, Clouds, Cluster, Environments, Mirrors, Policies, View } from '@env-cli/wire';

import { ForwardProofs } from '../../calls/admission/forward-proof.ts';
import { type Audit, type AuditedEvent, noAudit } from '../../calls/audit/audit.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { schemaPolicy } from '../../testing/link-operations.ts';
import { setOperation } from '../../testing/operations.ts';
import { CallFailed, TestClient, TestServer } from '../../testing/test-server.ts';

/** Keeps the events in memory. */
class FakeAudit implements Audit {
  readonly coverage = () => noAudit.coverage();
  readonly events: AuditedEvent[] = [];
  readonly records: Audit['records'] = (filter) => noAudit.records(filter);
  readonly earlierRecords = this.records;
  isWritable = true;

  record(event: AuditedEvent): void {
    this.events.push(event);
  }

  require(): void {
    if (!this.isWritable) throw new Refused({ code: 'audit-unavailable', problem: 'the disk is full' });
  }
}

let member: FakeMember;
let serving: TestServer;
let client: TestClient;
let audit: FakeAudit;
const full = { view: View.FULL };

beforeEach(async () => {
  audit = new FakeAudit();
  member = FakeMember.alone();
  serving = await TestServer.of(member, { audit });
  client = new TestClient(serving.address);
  await client.call(Environments, 'write', { operations: [setOperation('a', { KEY: 'hunter2', OTHER: 'hunter3' }, true)] });
  await client.call(Environments, 'write', { operations: [setOperation('b', { KEY: 'hunter2' }, true)] });
  await client.call(Environments, 'write', { operations: [setOperation('plain', { LEVEL: 'debug' }, false)] });
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
  // No event contains a value.
  assert.doesNotMatch(JSON.stringify(audit.events), /hunter/);
});

async function reasonOf(call: Promise<unknown>): Promise<string> {
  const error: unknown = await call.then(
    () => null,
    (failure: unknown) => failure,
  );
  return error instanceof CallFailed ? error.reason : String(error);
}

/** Starts a watch of all environments and returns its first message after the start. */
async function firstEventOf(view: View): Promise<string | undefined> {
  const stream = client.stream(Environments, 'watch');
  stream.send({
    watchId: 1n,
    action: { case: 'start', value: { scope: { case: 'prefix', value: '' }, startRevision: 1n, view } },
  });
  const { event } = await stream.find((message) => message.event.case !== 'started');
  stream.cancel();
  await stream.next().catch(() => null);
  return event.case;
}

async function pipelinedGet(view: View): Promise<string | undefined> {
  const stream = client.stream(Environments, 'pipeline');
  stream.send({ calls: [{ id: 1n, call: { case: 'get', value: { name: 'a', options: { view } } } }] });
  const response = await stream.next();
  stream.end();
  await stream.next();
  return response?.results[0]?.result.case;
}

const reads: readonly (readonly [string, (view: View) => Promise<unknown>, readonly (readonly [string, number])[]])[] = [
  ['Get', (view) => client.call(Environments, 'get', { name: 'a', options: { view } }), [['a', 1]]],
  [
    'BatchGet',
    (view) => client.call(Environments, 'batchGet', { names: ['a', 'b', 'plain'], options: { view } }),
    [
      ['a', 1],
      ['b', 2],
    ],
  ],
  [
    'List',
    (view) => client.call(Environments, 'list', { options: { view } }),
    [
      ['a', 1],
      ['b', 2],
    ],
  ],
  ['History', (view) => client.call(Environments, 'history', { name: 'a', options: { view } }), [['a', 1]]],
  ['Diff', (view) => client.call(Environments, 'diff', { name: 'a', otherName: 'plain', options: { view } }), [['a', 1]]],
  [
    'Watch',
    firstEventOf,
    [
      ['a', 1],
      ['b', 2],
    ],
  ],
  ['Pipeline', pipelinedGet, [['a', 1]]],
];

describe('a read that shows secrets is recorded with the environments and their revisions', () => {
  test.each(reads)('%s', async (method, read, revealed) => {
    await read(View.FULL);
    expect(audit.events).toEqual(
      revealed.map(([environment, revision]) => ({
        principal: '',
        proof: '',
        address: '127.0.0.1',
        method: `Environments/${method}`,
        verb: 'reveal',
        namespace: 'default',
        environments: [environment],
        revision,
        outcome: 'allowed',
      })),
    );
  });
});

test('reads that mask secrets, and reads of plain values, are not recorded', async () => {
  for (const [, read] of reads) await read(View.MASKED);
  await client.call(Environments, 'get', { name: 'plain', options: full });
  await client.call(Environments, 'list', { namesOnly: true, options: full });
  await client.call(Environments, 'get', { name: 'a', variables: ['NONE'], options: full });
  expect(audit.events).toEqual([]);
});

describe('while the audit log cannot be written', () => {
  beforeEach(() => void (audit.isWritable = false));

  test('a member reveals no secrets and serves all other reads', async () => {
    const results = [];
    for (const [method, read] of reads) {
      results.push([method, await read(View.FULL).catch((error: CallFailed) => error.reason)]);
      await read(View.MASKED);
    }
    const refused = ['Get', 'BatchGet', 'List', 'History', 'Diff'].map((method) => [method, 'AUDIT_UNAVAILABLE']);
    expect(results).toEqual([...refused, ['Watch', 'ended'], ['Pipeline', 'error']]);
    await client.call(Environments, 'get', { name: 'plain', options: full });
    expect(audit.events).toEqual([]);
  });

  test('a running watch ends at the next secret', async () => {
    audit.isWritable = true;
    const stream = client.stream(Environments, 'watch');
    stream.send({ watchId: 1n, action: { case: 'start', value: { scope: { case: 'prefix', value: '' }, view: View.FULL } } });
    await stream.next();
    await client.call(Environments, 'write', { operations: [setOperation('a', { KEY: 'hunter4' })] });
    expect((await stream.next())?.event.case).toBe('changes');
    audit.isWritable = false;
    await client.call(Environments, 'write', { operations: [setOperation('a', { KEY: 'hunter5' })] });
    expect((await stream.find(({ event }) => event.case !== 'progress')).event.case).toBe('ended');
    stream.cancel();
    await stream.next().catch(() => null);
  });
});

describe('calls that change something outside the history are recorded with their outcome', () => {
  const mirror = {
    name: 'files',
    scope: '/',
    target: { provider: { case: 'file', value: { directory: '/tmp/audited' } } },
  } as const;
  const place = { place: { case: 'target', value: mirror.target } } as const;

  test('a change of a mirror', async () => {
    await client.call(Mirrors, 'create', { mirror });
    await reasonOf(client.call(Mirrors, 'delete', { name: 'none' }));
    expect(audit.events).toMatchObject([
      { method: 'Mirrors/Create', verb: 'mirror', object: 'mirror files', outcome: 'allowed' },
      { method: 'Mirrors/Delete', verb: 'mirror', object: 'mirror none', outcome: 'failed', reason: 'MIRROR_NOT_FOUND' },
    ]);
  });

  test('a change of the members, a new quota, and cleared alarms', async () => {
    await reasonOf(client.call(Cluster, 'removeMember', { memberId: 4n }));
    await client.call(Cluster, 'setQuota', { quotaBytes: 2n ** 28n });
    await client.call(Cluster, 'alarms', {});
    await client.call(Cluster, 'status', {});
    expect(audit.events).toMatchObject([
      { method: 'Cluster/RemoveMember', verb: 'operate', object: 'member 4', outcome: 'failed' },
      { method: 'Cluster/SetQuota', verb: 'operate', object: 'quota 268435456', outcome: 'allowed' },
    ]);
  });

  test('a request for a stored backup, which a leader without a destination refuses', async () => {
    await reasonOf(client.call(Cluster, 'storeBackup', {}));
    expect(audit.events).toMatchObject([{ method: 'Cluster/StoreBackup', verb: 'backup', reason: 'NO_BACKUP_DESTINATION' }]);
  });

  test('a change of the holders of the master key', async () => {
    const name = 'recovery:safe';
    await reasonOf(client.call(Cluster, 'addKeyHolder', { holder: { name, recoveryPublicKey: new Uint8Array(32) } }));
    await reasonOf(client.call(Cluster, 'removeKeyHolder', { name }));
    expect(audit.events).toMatchObject([
      { method: 'Cluster/AddKeyHolder', verb: 'operate', object: 'add key holder recovery:safe', outcome: 'failed' },
      { method: 'Cluster/RemoveKeyHolder', verb: 'operate', object: 'remove key holder recovery:safe', outcome: 'failed' },
    ]);
  });

  test('secrets in a cloud store', async () => {
    await reasonOf(client.call(Clouds, 'get', { place, name: 'x', view: View.FULL }));
    await reasonOf(client.call(Clouds, 'get', { place, name: 'x' }));
    expect(audit.events).toMatchObject([
      { method: 'Clouds/Get', verb: 'reveal', object: 'store file', environments: ['x'], outcome: 'failed' },
    ]);
  });
});

describe('refused callers are recorded with the missing right', () => {
  const admin = { subject: 'admin', role: 'admin', namespace: '*' };
  let proofs: ForwardProofs;
  let changes: AuditedEvent[];

  /** The metadata of a call that member 2 forwards for a principal. */
  function forwardedFor(principal: string, method: string) {
    const path = `/envcli.v1.Environments/${method}`;
    return {
      'env-cli-forwarded-by': '2',
      'env-cli-principal': principal,
      'env-cli-forward-proof-bin': Buffer.from(proofs.prove({ memberId: 2, principal, groups: [], path })!),
    };
  }

  beforeEach(async () => {
    const give = { edit: { case: 'give', value: admin } } as const;
    await client.call(Access, 'change', { edits: [give], reason: 'a test' });
    proofs = new ForwardProofs(member);
    const proposal = internalProposal(
      { kind: 'change-access', version: null, edits: [{ kind: 'set-mode', mode: 'on' }] },
      { principal: 'admin' },
    );
    await member.propose({ ...proposal, authorisationRevision: 1 }, Infinity);
    changes = audit.events.splice(0);
  });
  afterEach(() => proofs.close());

  test('the change of the rules itself is recorded', () => {
    expect(changes).toMatchObject([
      { method: 'Access/Change', verb: 'grant', object: 'give admin admin', namespace: '*', outcome: 'allowed' },
    ]);
  });

  test('a read without an identity', async () => {
    expect(await reasonOf(client.call(Environments, 'get', { name: 'a' }))).toBe('UNIDENTIFIED');
    expect(audit.events).toMatchObject([
      { address: '127.0.0.1', method: 'Environments/Get', verb: 'authenticate', outcome: 'refused', reason: 'UNIDENTIFIED' },
    ]);
  });

  test('a read and a write without a grant', async () => {
    const denied = { principal: 'bob', address: 'member 2', outcome: 'refused', reason: 'ACCESS_DENIED', namespace: 'default' };
    const read = client.call(Environments, 'get', { name: 'a', options: full }, { metadata: forwardedFor('bob', 'Get') });
    expect(await reasonOf(read)).toBe('ACCESS_DENIED');
    const write = { operations: [setOperation('a', { KEY: 'hunter4' })] };
    await reasonOf(client.call(Environments, 'write', write, { metadata: forwardedFor('bob', 'Write') }));
    expect(audit.events).toMatchObject([
      { ...denied, method: 'Environments/Get', verb: 'reveal', environments: ['a'] },
      { ...denied, method: 'Environments/Write', verb: 'write', environments: ['a'] },
    ]);
  });

  test('a call in a stream', async () => {
    expect(await pipelinedGet(View.FULL)).toBe('error');
    expect(audit.events).toMatchObject([{ method: 'Environments/Pipeline', outcome: 'refused', reason: 'UNIDENTIFIED' }]);
  });
});

test('a client that pretends to forward a call is recorded with its address', async () => {
  const metadata = { 'env-cli-forwarded-by': '2', 'env-cli-principal': 'member 2' };
  await reasonOf(client.call(Environments, 'get', { name: 'a' }, { metadata }));
  expect(audit.events).toMatchObject([
    { address: '127.0.0.1', method: 'Environments/Get', verb: 'authenticate', outcome: 'refused', reason: 'FORWARD_UNPROVEN' },
  ]);
});

test('changes of policies are recorded', async () => {
  await client.call(Policies, 'put', { policy: schemaPolicy('pay', 'pay/', {}) });
  await client.call(Policies, 'delete', { name: 'pay' });
  expect(audit.events).toMatchObject([
    { verb: 'grant', namespace: 'default', object: 'put policy pay', environments: ['pay/'], outcome: 'allowed' },
    { verb: 'grant', object: 'delete policy pay' },
  ]);
});
