import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import {
  AlarmKind,
  ChangeKind,
  DeliveryState,
  DriftPolicy,
  FileFormat,
  MemberRole,
  PlanAction,
  StuckReason,
  VariableType,
} from '@env-cli/wire';
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import { Client, type status } from '@grpc/grpc-js';
import { afterAll, afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';

import { parse } from 'yaml';

import { run as runHere, type RunResult, type RunOptions } from './testing/run-program.ts';
import { FakeMember, FakeRefusal, type FakeResponse } from './testing/fake-member.ts';

const time = { seconds: BigInt(Date.UTC(2026, 10, 23, 8, 0, 0) / 1000), nanos: 0 };
const variables = [
  { name: 'API_KEY', secret: true, valueBytes: 24n, valueHash: 'ab12', modifyRevision: 12n },
  {
    name: 'DB_URL',
    value: 'postgres://db/payments',
    valueBytes: 22n,
    type: VariableType.URL,
    modifyRevision: 9n,
    comment: 'the primary',
  },
  { name: 'GREETING', value: 'two\nlines\u001B[31m', valueBytes: 14n, modifyRevision: 9n },
];
const environment = {
  namespace: 'default',
  name: 'payments/prod',
  variables,
  labels: { team: 'payments', tier: 'prod' },
  createRevision: 3n,
  modifyRevision: 12n,
  version: 4n,
};
const revealed = variables.map((variable) => ({ ...variable, value: variable.value ?? 's3cret' }));
const file = { provider: { case: 'file', value: { directory: '/srv/env', format: FileFormat.JSON } } };
const mirror = {
  namespace: 'default',
  name: 'files',
  prefix: 'payments/',
  target: file,
  drift: DriftPolicy.REPORT,
  deleteBrakePercent: 20,
};
const change = {
  revision: 12n,
  environment: 'payments/prod',
  kind: ChangeKind.UPDATED,
  variables: [
    { name: 'API_KEY', before: { ...variables[0], valueBytes: 20n, valueHash: 'cd' }, after: variables[0] },
    { name: 'NEW', after: { name: 'NEW', value: '1' } },
    { name: 'OLD', before: { name: 'OLD', value: '0' } },
  ],
  labelsBefore: { team: 'payments', gone: 'x' },
  labelsAfter: { team: 'billing', tier: 'prod' },
  principal: 'alice',
  reason: 'rotate the key',
  time,
};

/** The responses of a cluster without errors. */
const healthy: Record<string, (request: any) => FakeResponse> = {
  'Environments.Get': ({ variables: names, options }) => {
    const all = options?.view === 2 ? revealed : variables;
    return {
      environment: { ...environment, variables: names.length === 0 ? all : all.filter(({ name }) => names.includes(name)) },
    };
  },
  'Environments.List': ({ pageToken }) =>
    pageToken === ''
      ? { environments: [environment], nextPageToken: 'next', listRevision: 14n }
      : { environments: [{ ...environment, name: 'payments/staging', labels: {}, variables: [] }], listRevision: 14n },
  'Environments.Write': () => ({ revision: 14n, changed: true }),
  'Environments.History': () => ({
    changes: [change, { ...change, revision: 3n, kind: ChangeKind.CREATED, variables: [], reason: '' }],
    compacted: true,
  }),
  'Environments.Diff': () => ({
    variables: change.variables,
    labelsBefore: change.labelsBefore,
    labelsAfter: change.labelsAfter,
    leftExists: true,
    rightExists: true,
  }),
  'Environments.Watch': () => ({
    responses: [
      { event: { case: 'started', value: { startRevision: 12n } }, revision: 11n, resumeToken: 'r11' },
      { event: { case: 'changes', value: { changes: [change] } }, revision: 12n, resumeToken: 'r12' },
    ],
  }),
  'Mirrors.Create': ({ mirror: requested }) => ({ mirror: requested }),
  'Mirrors.Update': ({ mirror: requested }) => ({ mirror: requested }),
  'Mirrors.Forecast': () => ({ run: { done: true } }),
  'Mirrors.Delete': () => ({}),
  'Mirrors.Retry': () => ({ changed: true }),
  'Mirrors.Pause': () => ({ mirror }),
  'Mirrors.Resume': () => ({ mirror }),
  'Mirrors.List': () => ({ mirrors: [mirror] }),
  'Mirrors.Status': () => ({
    mirror,
    pendingCount: 1n,
    deliveredRevision: 9n,
    environments: [
      { environment: 'payments/prod', state: DeliveryState.SYNCED, deliveredRevision: 12n },
      {
        environment: 'payments/staging',
        state: DeliveryState.TARGET_ERROR,
        pendingRevision: 13n,
        attempts: 2,
        error: 'disk full',
        nextAttemptTime: time,
        variables: [{ name: 'X', state: DeliveryState.BLOCKED_BY_POLICY, error: 'a zero byte' }],
      },
    ],
  }),
  'Mirrors.Plan': () => ({
    items: [
      { environment: 'payments/prod', key: 'DB_URL', action: PlanAction.UNCHANGED, valueBytes: 22n },
      { environment: 'payments/prod', key: 'OLD', action: PlanAction.ORPHAN, note: 'no longer wanted' },
    ],
    truncated: true,
  }),
  'Mirrors.Wait': () => ({}),
  'Cluster.Members': () => ({
    members: [
      { memberId: 1n, peerAddress: '127.0.0.1:7381', apiAddress: '', role: MemberRole.LEADER, connected: true },
      { memberId: 2n, peerAddress: '127.0.0.1:7382', apiAddress: '127.0.0.1:1', role: MemberRole.FOLLOWER, connected: false },
    ],
  }),
  'Cluster.Level': () => ({
    featureLevel: {
      level: 1,
      readyLevel: 1,
      levelMax: 2,
      missing: 'member 2 is away: start it, or remove it',
      members: [
        { memberId: 1n, apiAddress: '127.0.0.1:7371', connected: true, featureLevelMax: 2 },
        { memberId: 2n, apiAddress: '127.0.0.1:7372' },
      ],
    },
  }),
  'Cluster.RaiseLevel': () => ({ featureLevel: { level: 2, readyLevel: 2, levelMax: 2, held: true } }),
  'Cluster.HoldLevel': (request) => {
    const { held } = request as { held: boolean };
    const rises = held ? {} : { raisesIn: durationFromMs(580_000) };
    return { featureLevel: { level: 2, readyLevel: 3, levelMax: 3, held, ...rises } };
  },
  'Cluster.Status': () => ({
    clusterId: 'c0ffee',
    epoch: 1n,
    memberId: 1n,
    role: MemberRole.LEADER,
    term: 3n,
    commitIndex: 40n,
    appliedIndex: 40n,
    revision: 14n,
    compactedRevision: 2n,
    storeBytes: 1_572_864n,
    logBytes: 512n,
    version: '0.1.0',
    nodeVersion: '24.2.0',
    opensslVersion: '3.5.2',
    stateBytes: 858_993_459n,
    quotaBytes: 8_589_934_592n,
  }),
  'Cluster.AddMember': () => ({}),
  'Cluster.RemoveMember': () => ({}),
  'Cluster.ChangeMembers': () => ({}),
  'Cluster.AddKeyHolder': () => ({}),
  'Cluster.RemoveKeyHolder': () => ({ masterKey: '0123456789abcdef' }),
  'Cluster.RotateMasterKey': () => ({ masterKey: '0123456789abcdef' }),
  'Cluster.SetQuota': () => ({ quotaBytes: 12_884_901_888n, stateBytes: 858_993_459n }),
  'Cluster.Compact': () => ({ compactedRevision: 9n }),
  'Cluster.Alarms': () => ({
    alarms: [
      { kind: AlarmKind.STATE_ROTTEN, memberId: 3n, index: 41n, raisedTime: time },
      { kind: AlarmKind.STATE_DISAGREED, index: 40n, raisedTime: time },
    ],
  }),
};

let fakeMember: FakeMember;
let folder: string;

beforeAll(async () => {
  fakeMember = await FakeMember.start(healthy);
  folder = await mkdtemp(join(tmpdir(), 'env-cli-'));
});
afterAll(async () => {
  fakeMember.stop();
  await rm(folder, { recursive: true });
});
afterEach(() => {
  fakeMember.requests.length = 0;
  Object.assign(fakeMember.handlers, healthy);
});

async function run(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  return await runHere(args, { ...options, env: { ENV_CLI_ENDPOINT: fakeMember.address, ...options.env } });
}

/** A refusal with a message that the program itself never prints. */
const refused = (code: keyof typeof status, reason: string, facts: Record<string, string> = {}): FakeRefusal =>
  new FakeRefusal(code, reason, `the cluster says ${reason}; and what next`, facts);

const members = (...list: readonly object[]) => ({ members: list });

const strong = { consistency: 'CONSISTENCY_STRONG', view: 'VIEW_MASKED' };
const full = { ...strong, view: 'VIEW_FULL' };

describe('arguments and requests', () => {
  const name = 'payments/prod';
  const set = (extra: object, ...vars: object[]) => ({
    operations: [{ environment: name, set: { variables: vars, ...extra } }],
    namespace: 'default',
  });

  test.each<[string, string, object]>([
    ['get payments/prod', 'Environments.Get', { namespace: 'default', name, options: strong }],
    [
      'get payments/prod DB_URL --reveal -n other',
      'Environments.Get',
      { namespace: 'other', name, options: full, variables: ['DB_URL'] },
    ],
    [
      'get payments/prod --consistency eventual --max-lag 1.5s',
      'Environments.Get',
      { namespace: 'default', name, options: { ...strong, consistency: 'CONSISTENCY_EVENTUAL', maxLag: '1.500s' } },
    ],
    [
      'get payments/prod --consistency read-your-writes --consistency-token abc',
      'Environments.Get',
      { namespace: 'default', name, options: { ...strong, consistency: 'CONSISTENCY_READ_YOUR_WRITES', token: 'abc' } },
    ],
    [
      'get payments/prod --revision 12',
      'Environments.Get',
      { namespace: 'default', name, options: { ...strong, revision: '12' } },
    ],
    [
      'list pay -l team=a --names',
      'Environments.List',
      { namespace: 'default', prefix: 'pay', selector: 'team=a', pageSize: 1000, namesOnly: true, options: strong },
    ],
    [
      'set payments/prod A=1 B=x=y C= --allow-empty',
      'Environments.Write',
      set({}, { name: 'A', value: '1' }, { name: 'B', value: 'x=y' }, { name: 'C' }),
    ],
    [
      'set payments/prod A=1 --create --secret',
      'Environments.Write',
      set({ createIfAbsent: true }, { name: 'A', value: '1', secret: true }),
    ],
    [
      'set payments/prod A=1 --no-secret --type number --comment note',
      'Environments.Write',
      set({}, { name: 'A', value: '1', secret: false, type: 'VARIABLE_TYPE_NUMBER', comment: 'note' }),
    ],
    [
      'set payments/prod A=@x B=- --literal',
      'Environments.Write',
      set({}, { name: 'A', value: '@x' }, { name: 'B', value: '-' }),
    ],
    ['set payments/prod A=@@x B=@@', 'Environments.Write', set({}, { name: 'A', value: '@x' }, { name: 'B', value: '@' })],
    [
      'rollback payments/prod 12 --if-revision 14',
      'Environments.Write',
      {
        namespace: 'default',
        operations: [{ environment: name, restore: { revision: '12' } }],
        conditions: [{ environment: name, modifyRevision: '14' }],
        reason: 'rollback to revision 12',
      },
    ],
    [
      'rollback payments/prod 12 --dry-run',
      'Environments.Diff',
      { namespace: 'default', name, otherName: name, otherRevision: '12', options: strong },
    ],
    [
      'set payments/prod A=1 --if-revision 12 --reason why',
      'Environments.Write',
      { ...set({}, { name: 'A', value: '1' }), conditions: [{ environment: name, modifyRevision: '12' }], reason: 'why' },
    ],
    [
      'unset payments/prod A B',
      'Environments.Write',
      { namespace: 'default', operations: [{ environment: name, unset: { names: ['A', 'B'] } }] },
    ],
    [
      'create payments/prod A=1 --label t=p --label u=q --description d',
      'Environments.Write',
      {
        namespace: 'default',
        operations: [
          { environment: name, create: { variables: [{ name: 'A', value: '1' }], labels: { t: 'p', u: 'q' }, description: 'd' } },
        ],
      },
    ],
    [
      'delete payments/prod --if-revision 3',
      'Environments.Write',
      {
        namespace: 'default',
        operations: [{ environment: name, delete: {} }],
        conditions: [{ environment: name, modifyRevision: '3' }],
      },
    ],
    ['history payments/prod --limit 5', 'Environments.History', { namespace: 'default', name, pageSize: 5, options: strong }],
    [
      'diff payments/prod 12',
      'Environments.Diff',
      { namespace: 'default', name, revision: '12', otherName: name, options: strong },
    ],
    [
      'diff payments/prod 12 14',
      'Environments.Diff',
      { namespace: 'default', name, revision: '12', otherName: name, otherRevision: '14', options: strong },
    ],
    [
      'diff a@9 b@14 --reveal',
      'Environments.Diff',
      { namespace: 'default', name: 'a', revision: '9', otherName: 'b', otherRevision: '14', options: full },
    ],
    ['diff a b', 'Environments.Diff', { namespace: 'default', name: 'a', otherName: 'b', options: strong }],
    ['export payments/prod --reveal', 'Environments.Get', { namespace: 'default', name, options: full }],
    [
      'mirror create m --file /srv/x --format json --prefix p/ -l a=b --withdrawal leave --drift report --delete-brake 20%',
      'Mirrors.Create',
      {
        mirror: {
          namespace: 'default',
          name: 'm',
          prefix: 'p/',
          selector: 'a=b',
          target: { file: { directory: '/srv/x', format: 'FILE_FORMAT_JSON' } },
          withdrawal: 'WITHDRAWAL_POLICY_LEAVE',
          drift: 'DRIFT_POLICY_REPORT',
          deleteBrakePercent: 20,
        },
      },
    ],
    [
      'mirror create m --aws-ssm --region eu-west-1 --account 123456789012 --layout blob --empty-values skip --drift import',
      'Mirrors.Create',
      {
        mirror: {
          namespace: 'default',
          name: 'm',
          target: {
            awsSsm: {
              account: { accountId: '123456789012', region: 'eu-west-1' },
              layout: 'MIRROR_LAYOUT_BLOB',
              emptyValues: 'EMPTY_VALUE_POLICY_SKIP',
              unfitValues: 'UNFIT_VALUE_POLICY_REFUSE',
            },
          },
          withdrawal: 'WITHDRAWAL_POLICY_DELETE',
          drift: 'DRIFT_POLICY_IMPORT',
        },
      },
    ],
    [
      'mirror create m --aws-secrets-manager --role-arn arn:aws:iam::123456789012:role/x --target-prefix p --recovery-days 7 --write-interval 1h',
      'Mirrors.Create',
      {
        mirror: {
          namespace: 'default',
          name: 'm',
          target: {
            awsSecretsManager: {
              account: { roleArn: 'arn:aws:iam::123456789012:role/x' },
              prefix: 'p',
              layout: 'MIRROR_LAYOUT_PER_VARIABLE',
              emptyValues: 'EMPTY_VALUE_POLICY_REFUSE',
              unfitValues: 'UNFIT_VALUE_POLICY_REFUSE',
              recoveryDays: 7,
              writeInterval: '3600s',
            },
          },
          withdrawal: 'WITHDRAWAL_POLICY_DELETE',
          drift: 'DRIFT_POLICY_OVERWRITE',
        },
      },
    ],
    [
      'mirror create m --azure-key-vault --vault v-1 --azure-credential managed-identity --empty-values skip',
      'Mirrors.Create',
      {
        mirror: {
          namespace: 'default',
          name: 'm',
          target: {
            azureKeyVault: {
              vault: 'v-1',
              objects: {
                layout: 'MIRROR_LAYOUT_PER_VARIABLE',
                emptyValues: 'EMPTY_VALUE_POLICY_SKIP',
                unfitValues: 'UNFIT_VALUE_POLICY_REFUSE',
              },
              identity: { credential: 'AZURE_CREDENTIAL_MANAGED_IDENTITY' },
            },
          },
          withdrawal: 'WITHDRAWAL_POLICY_DELETE',
          drift: 'DRIFT_POLICY_OVERWRITE',
        },
      },
    ],
    ['mirror retry files', 'Mirrors.Retry', { namespace: 'default', name: 'files' }],
    ['mirror retry files e', 'Mirrors.Retry', { namespace: 'default', name: 'files', environment: 'e' }],
    ['mirror pause files', 'Mirrors.Pause', { namespace: 'default', name: 'files' }],
    ['mirror resume files', 'Mirrors.Resume', { namespace: 'default', name: 'files' }],
    ['mirror delete files --yes', 'Mirrors.Delete', { namespace: 'default', name: 'files' }],
    ['mirror delete files --abandon --yes', 'Mirrors.Delete', { namespace: 'default', name: 'files', abandon: true }],
    ['mirror status files', 'Mirrors.Status', { namespace: 'default', name: 'files', pageSize: 1000 }],
    [
      'mirror status files --state dead-letter,pending',
      'Mirrors.Status',
      { namespace: 'default', name: 'files', pageSize: 1000, states: ['DELIVERY_STATE_PENDING'], deadLetters: true },
    ],
    ['mirror plan files payments/prod', 'Mirrors.Plan', { namespace: 'default', name: 'files', environment: 'payments/prod' }],
    [
      'mirror wait files --at-revision 14 --timeout 2s',
      'Mirrors.Wait',
      { namespace: 'default', names: ['files'], revision: '14', timeout: '2s' },
    ],
    ['cluster compact --older-than 30d --yes', 'Cluster.Compact', { olderThan: '2592000s' }],
    ['cluster compact 9 --yes', 'Cluster.Compact', { revision: '9' }],
    ['member add 4 h:7381 --learner', 'Cluster.AddMember', { memberId: '4', peerAddress: 'h:7381', learner: true }],
    [
      'member add 4 h:7381 5 i:7381',
      'Cluster.ChangeMembers',
      {
        add: [
          { memberId: '4', peerAddress: 'h:7381' },
          { memberId: '5', peerAddress: 'i:7381' },
        ],
      },
    ],
    ['member remove 3', 'Cluster.RemoveMember', { memberId: '3' }],
    ['member remove 1 2 --force no', 'Cluster.ChangeMembers', { remove: ['1', '2'], force: 'no' }],
    ['cluster quota 12GiB', 'Cluster.SetQuota', { quotaBytes: '12884901888' }],
    ['cluster quota', 'Cluster.Status', {}],
    ['cluster keys add aws:KEY', 'Cluster.AddKeyHolder', { holder: { name: 'aws:KEY' } }],
    ['cluster keys remove aws:KEY --force', 'Cluster.RemoveKeyHolder', { name: 'aws:KEY', force: true }],
    ['cluster rotate-master-key --to aws:A aws:B', 'Cluster.RotateMasterKey', { to: ['aws:A', 'aws:B'] }],
    ['cluster level', 'Cluster.Level', {}],
    ['cluster level --raise', 'Cluster.RaiseLevel', {}],
    ['cluster level --hold', 'Cluster.HoldLevel', { held: true }],
    ['cluster level --release', 'Cluster.HoldLevel', {}],
    [
      'cluster alarms --clear state-rotten:3 --clear state-disagreed',
      'Cluster.Alarms',
      { clear: [{ kind: 'ALARM_KIND_STATE_ROTTEN', memberId: '3' }, { kind: 'ALARM_KIND_STATE_DISAGREED' }] },
    ],
  ])('env-cli %s sends the expected request', async (line, method, request) => {
    const ran = await run(line.split(' '));
    expect(ran).toMatchObject({ exitCode: 0 });
    expect(fakeMember.calls).toContainEqual({ method, request });
  });

  test.each([
    ['member add 4 h:7381 5', "See 'env-cli member add --help'."],
    ['member add 4', "See 'env-cli member add --help'."],
    ['cluster compact 9 --older-than 1d', 'give either a revision or --older-than'],
    ['cluster compact --older-than 30', 'Write a number with its unit'],
    ['cluster compact', "See 'env-cli cluster compact --help'."],
    ['member add 4 h:7381 5', 'member 5 has no address: write its id, then host:port'],
    ['member add 4 h:7381 i:7381 5', 'A member id is a whole number from 1 to 4294967295.'],
    ['member remove 1 two', 'A member id is a whole number from 1 to 4294967295.'],
    [
      'run e printf one --watch two',
      "Write -- before the command, and the options of env-cli before the --: 'env-cli run e -- printf …'",
    ],
    ['run --timeout 5s e --consistency-token t printf -- one', "'env-cli run e -- printf …'"],
    ['mirror create m --aws-ssm --file /srv', 'a mirror has only one target'],
    ['mirror create m --file /srv --region eu-west-1', '--region cannot be used with --file'],
    ['mirror create m --aws-ssm --recovery-days 7', '--recovery-days cannot be used with --aws-ssm'],
    ['mirror create m --aws-secrets-manager --recovery-days 3', 'It must be 7 to 30.'],
    ['mirror create m --aws-ssm --write-interval 1m', '--write-interval cannot be used with --aws-ssm'],
    [
      'mirror create m --aws-secrets-manager --write-interval 25h',
      'It must be a duration of at most 24 hours, such as 90s, 10m or 24h.',
    ],
  ])('env-cli %s is rejected without a request', async (line, problem) => {
    const { exitCode, stderr } = await run(line.split(' '));
    expect([exitCode, stderr.includes(problem)]).toEqual([2, true]);
    expect(fakeMember.calls).toEqual([]);
  });

  const learner = { memberId: 4n, role: MemberRole.LEARNER };
  const voter = { memberId: 4n, role: MemberRole.FOLLOWER };
  const replaced = { memberId: 3n, role: MemberRole.FOLLOWER };
  test.each([
    [
      'member add 4 h:1 --learner',
      [],
      [learner],
      "Member 4 was added. It remains a learner until you run 'env-cli member promote 4'.",
    ],
    ['member add 4 h:1 --learner', [voter], [voter], 'Member 4 already exists. It is a voter.'],
    [
      'member add 4 h:1',
      [learner],
      [learner],
      "Member 4 already exists. It is a learner. To make it a voter, run 'env-cli member promote 4'.",
    ],
    [
      'member replace 3 4 h:1',
      [replaced],
      [replaced, { ...learner, replaces: 3n }],
      "Member 4 was added to replace member 3. The cluster removes member 3 when member 4 has caught up. To check, run 'env-cli member list'.",
    ],
    ['member replace 3 4 h:1', [voter], [voter], 'Member 4 has already replaced member 3.'],
  ])('env-cli %s prints the result for the members (%#)', async (line, before, after, text) => {
    fakeMember.handlers['Cluster.Members'] = () => members(...before);
    for (const method of ['Cluster.AddMember', 'Cluster.ReplaceMember']) fakeMember.handlers[method] = () => members(...after);
    expect(await run(line.split(' '))).toEqual({ exitCode: 0, stdout: '', stderr: `${text}\n` });
  });

  test.each([
    ['a member is the leader', { role: MemberRole.LEADER, leaderId: 1n }, 0],
    ['a member knows a leader that is unreachable', { role: MemberRole.FOLLOWER, leaderId: 2n }, 0],
    ['no member is the leader', { role: MemberRole.CANDIDATE }, 6],
  ])('cluster status: the exit code is correct when %s', async (_case, status, exitCode) => {
    fakeMember.handlers['Cluster.Members'] = () => members({ memberId: 1n, apiAddress: fakeMember.address });
    fakeMember.handlers['Cluster.Status'] = () => ({ memberId: 1n, quotaBytes: 1n, ...status });
    expect((await run(['cluster', 'status'])).exitCode).toBe(exitCode);
    expect((await run(['cluster', 'status', '-o', 'json'])).exitCode).toBe(exitCode);
  });

  test('set --wait mirrored reports the mirrors that have not delivered the change', async () => {
    fakeMember.handlers['Environments.Write'] = () => ({ revision: 15n, changed: true, mirrorsBehind: ['files'] });
    const { exitCode, stderr } = await run(['set', 'e', 'A=1', '--wait', 'mirrored']);
    expect(fakeMember.writes.at(0)?.request).toMatchObject({ awaitMirrors: {} });
    expect(exitCode).toBe(5);
    expect(stderr).toContain('e is at revision 15.');
    expect(stderr).toContain("not delivered to all mirrors within 30 s. To see the reason, run 'env-cli mirror status files'.");
  });

  const blocked = 'the file is not from this mirror';
  const deadLetter = {
    mirror: 'files',
    reason: StuckReason.DEAD_LETTER,
    environment: 'e',
    state: DeliveryState.BLOCKED_BY_POLICY,
    error: blocked,
  } as const;
  test.each([
    [
      'a delivery that failed permanently',
      deadLetter,
      `Mirror files could not deliver e (blocked-by-policy): ${blocked}. Fix the error, then run 'env-cli mirror retry files e'.`,
    ],
    [
      'a failed delivery without a known environment',
      { mirror: 'files', reason: StuckReason.DEAD_LETTER },
      "Mirror files could not deliver an environment. Run 'env-cli mirror status files --state dead-letter', fix the error, then run 'env-cli mirror retry files'.",
    ],
    [
      'a paused mirror',
      { mirror: 'files', reason: StuckReason.PAUSED },
      "Mirror files is paused. To continue, run 'env-cli mirror resume files'.",
    ],
    [
      'an unknown reason of a later version',
      { mirror: 'files', reason: 99 },
      "Mirror files needs an operator. To see the reason, run 'env-cli mirror status files'.",
    ],
  ])('set --wait and mirror wait stop at %s, and say what to do', async (_what, stuck, sentence) => {
    fakeMember.handlers['Environments.Write'] = () => ({
      revision: 15n,
      changed: true,
      mirrorsBehind: ['files'],
      mirrorsStuck: [stuck],
    });
    const { exitCode, stderr } = await run(['set', 'e', 'A=1', '--wait', 'mirrored']);
    expect([exitCode, stderr]).toEqual([
      1,
      `e is at revision 15.\nenv-cli: the change was written, but not delivered to all mirrors. ${sentence}\n`,
    ]);
    fakeMember.handlers['Mirrors.Wait'] = () => ({ behind: ['files'], stuck: [stuck] });
    expect(await run(['mirror', 'wait'])).toEqual({
      exitCode: 1,
      stdout: '',
      stderr: `env-cli: not all mirrors have delivered the newest revision. ${sentence}\n`,
    });
  });

  test('mirror update changes only the properties that have a flag', async () => {
    expect((await run(['mirror', 'update', 'files', '--no-prefix'])).exitCode).toBe(0);
    expect(fakeMember.calls.at(-1)).toMatchObject({
      method: 'Mirrors.Update',
      request: {
        mirror: {
          name: 'files',
          target: { file: { directory: '/srv/env' } },
          drift: 'DRIFT_POLICY_REPORT',
          deleteBrakePercent: 20,
        },
      },
    });
    expect(fakeMember.calls.at(-1)).not.toHaveProperty('request.mirror.prefix');
  });

  test('mirror update --write-interval is accepted only for a mirror to AWS Secrets Manager', async () => {
    const vault = {
      name: 'vault',
      target: { provider: { case: 'awsSecretsManager', value: { prefix: 'p/', recoveryDays: 7 } } },
    } as const;
    fakeMember.handlers['Mirrors.List'] = () => ({ mirrors: [mirror, vault] });
    expect((await run(['mirror', 'update', 'vault', '--write-interval', '0s'])).exitCode).toBe(0);
    expect(fakeMember.calls.at(-1)).toMatchObject({
      method: 'Mirrors.Update',
      request: { mirror: { target: { awsSecretsManager: { prefix: 'p/', recoveryDays: 7, writeInterval: '0s' } } } },
    });
    const { exitCode, stderr } = await run(['mirror', 'update', 'files', '--write-interval', '0s']);
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringContaining('--write-interval cannot be used with mirror files, whose provider is file'),
    ]);
  });

  test('a value from a file or from standard input has no line break at its end', async () => {
    const path = join(folder, 'key.txt');
    await writeFile(path, 'from a file\n\n');
    await run(['set', 'e', `A=@${path}`, 'B=-', '--secret'], { stdin: 'from stdin\r\n' });
    expect(fakeMember.writes[0]?.request).toMatchObject({
      operations: [
        {
          set: {
            variables: [
              { name: 'A', value: 'from a file\n', secret: true },
              { name: 'B', value: 'from stdin', secret: true },
            ],
          },
        },
      ],
    });
  });

  test('a flag has precedence over its environment variable', async () => {
    const env = { ENV_CLI_ENDPOINT: '127.0.0.1:1', ENV_CLI_NAMESPACE: 'from-env' };
    expect((await run(['get', 'payments/prod', '-e', fakeMember.address], { env })).exitCode).toBe(0);
    expect(fakeMember.calls[0]?.request).toMatchObject({ namespace: 'from-env' });
  });

  test('import of a folder skips files without variables, and rejects them with --replace', async () => {
    const root = await mkdtemp(join(folder, 'web-'));
    await writeFile(join(root, '.env'), 'A=1\n');
    await writeFile(join(root, '.env.local'), '# A=2\n');
    const local = join(root, '.env.local');
    const withReplace = await run(['import', root, 'web/', '--create', '--replace']);
    expect(withReplace).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining(`${local} contains no variables. Nothing was`),
    });
    expect(fakeMember.calls).toEqual([]);
    const ran = await run(['import', root, 'web/', '--create']);
    expect(ran.stderr).toContain(`Not imported, because the file contains no variables: ${local}.\n`);
    expect(fakeMember.writes).toMatchObject([{ request: { operations: [{ environment: 'web', set: {} }] } }]);
    await writeFile(join(root, '.env'), '');
    expect(await run(['import', root, 'web/'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('contains no variables'),
    });
  });

  test('import of a folder writes one environment for each file, or nothing if a file has an error', async () => {
    const root = await mkdtemp(join(folder, 'envs-'));
    await mkdir(join(root, 'eu'));
    await writeFile(join(root, 'prod.env'), 'A=1\n');
    await writeFile(join(root, 'eu', 'prod.yaml'), 'A: yes\nB: 1.10\n');
    await writeFile(join(root, 'notes.txt'), 'no variables');
    const ran = await run(['import', root, 'shop/', '--create'], { stderrIsTerminal: true });
    expect(ran).toMatchObject({ exitCode: 0, stdout: '' });
    expect(ran.stderr).toContain('100 %  2 of 2 environments\r\u001B[2K');
    expect(ran.stderr).toMatch(/Imported 2 environments from .*; 2 of them changed\.\n$/);
    const sent = fakeMember.writes.map(({ request }) => (request as { operations: object[] }).operations[0]);
    expect(sent).toEqual([
      {
        environment: 'shop/eu/prod',
        set: {
          createIfAbsent: true,
          variables: [
            { name: 'A', value: 'yes' },
            { name: 'B', value: '1.10' },
          ],
        },
      },
      { environment: 'shop/prod', set: { createIfAbsent: true, variables: [{ name: 'A', value: '1' }] } },
    ]);
    expect(ran.stderr).toContain(`Not imported from ${root}: notes.txt.\n`);
    // The progress bar appears only on a terminal.
    expect((await run(['import', root, 'shop/', '--create'])).stderr).not.toContain('\u001B');
    fakeMember.requests.length = 0;
    await writeFile(join(root, 'zzz.yml'), 'A: [1]\n');
    expect(await run(['import', root, 'shop/'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('zzz.yml, line 1: A is a list'),
    });
    expect(fakeMember.requests).toEqual([]);
  });

  test('import refuses a file with references until the user says what they mean', async () => {
    const path = join(folder, 'references.env');
    await writeFile(path, 'HOST=db\nURL=http://${HOST}/\n');
    const line = ['import', path, 'payments/dev', '-o', 'json'];
    const choices = /line 2 \(URL\): .*--resolve-references.*--templates.*--keep-text/s;
    expect(await run(line)).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(choices) });
    for (const flag of ['--keep-text', '--resolve-references'])
      expect(await run([...line, flag])).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('line 2') });
    expect(fakeMember.writes.map(({ request }) => (request as { operations: object[] }).operations[0])).toMatchObject([
      { set: { variables: [{ name: 'HOST' }, { name: 'URL', value: 'http://${HOST}/' }] } },
      { set: { variables: [{ name: 'HOST' }, { name: 'URL', value: 'http://db/' }] } },
    ]);
  });

  test('import of a folder writes nothing if an environment does not exist or the name of a variable is invalid', async () => {
    const root = await mkdtemp(join(folder, 'envs-'));
    await writeFile(join(root, 'a.env'), 'A=1\n');
    await writeFile(join(root, 'b.env'), 'A=1\n');
    fakeMember.handlers['Environments.List'] = () => ({ environments: [{ name: 'a' }], listRevision: 1n });
    expect(await run(['import', root, ''])).toEqual({
      exitCode: 3,
      stdout: '',
      stderr: 'env-cli: environment b does not exist. To create missing environments, add --create. Nothing was written.\n',
    });
    await writeFile(join(root, 'b.json'), '{"A B": 1}');
    await rm(join(root, 'b.env'));
    expect(await run(['import', root, '', '--create'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("b.json, line 1: 'A B' is not a valid variable name"),
    });
    expect(fakeMember.calls.map(({ method }) => method)).toEqual(['Environments.List']);
  });

  test('import of a folder reports the number of written environments when a write fails', async () => {
    const root = await mkdtemp(join(folder, 'envs-'));
    await writeFile(join(root, 'a.env'), 'A=1\n');
    await writeFile(join(root, 'b.env'), 'A=1\n');
    fakeMember.handlers['Environments.List'] = () => ({ environments: [{ name: 'a' }, { name: 'b' }], listRevision: 1n });
    fakeMember.handlers['Environments.Write'] = ({ operations: [{ environment: of }] }) =>
      of === 'b' ? refused('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', { environment: of }) : { revision: 9n, changed: true };
    expect(await run(['import', root, ''])).toEqual({
      exitCode: 3,
      stdout: '',
      stderr:
        "1 of 2 environments were written before the error.\nenv-cli: environment b does not exist. To create it, add --create. To list all environments, run 'env-cli list'.\n",
    });
  });

  test('import writes all variables of a file in one write', async () => {
    const path = join(folder, 'x.env');
    await writeFile(path, 'A=1\nexport B="two\nlines"\n');
    const ran = await run(['import', path, 'payments/dev', '--create', '--secret-names', 'B']);
    expect(ran).toMatchObject({ exitCode: 0, stdout: '', stderr: expect.stringContaining('payments/dev has the values of') });
    expect(fakeMember.writes).toEqual([
      {
        method: 'Environments.Write',
        request: {
          namespace: 'default',
          operations: [
            {
              environment: 'payments/dev',
              set: {
                createIfAbsent: true,
                variables: [
                  { name: 'A', value: '1' },
                  { name: 'B', value: 'two\nlines', secret: true },
                ],
              },
            },
          ],
        },
      },
    ]);
    await run(['import', '-', 'payments/dev', '--format', 'json', '--replace', '--secret'], {
      stdin: '{"N": 12345678901234567890, "T": true}',
    });
    expect(fakeMember.writes[1]?.request).toMatchObject({
      operations: [
        {
          replace: {
            variables: [
              { name: 'N', value: '12345678901234567890', secret: true },
              { name: 'T', value: 'true', secret: true },
            ],
          },
        },
      ],
    });
  });
});

describe('output for users', () => {
  test.each([
    ['get payments/prod'],
    ['get payments/prod DB_URL'],
    ['get payments/prod --reveal -o shell'],
    ['list'],
    ['list --names'],
    ['history payments/prod'],
    ['diff payments/prod 9 12'],
    ['rollback payments/prod 9 --dry-run'],
    ['rollback payments/prod 9'],
    ['help exit-codes'],
    ['help options'],
    ['help values'],
    ['help rollback'],
    ['export payments/prod --reveal'],
    ['export payments/prod --reveal -o json'],
    ['set payments/prod A=1'],
    ['delete payments/prod'],
    ['mirror list'],
    ['mirror status files'],
    ['mirror plan files'],
    ['mirror wait'],
    ['mirror create files --file /srv/env'],
    ['member list'],
    ['cluster compact 9 --yes'],
    ['cluster quota'],
    ['cluster quota 12GiB'],
    ['cluster level'],
    ['cluster level --raise'],
    ['cluster level --hold'],
    ['cluster level --release'],
    ['cluster alarms'],
  ])('env-cli %s prints the recorded output', async (line) => {
    const { exitCode, stdout, stderr } = await run(line.split(' '));
    expect(`exit ${exitCode}\n${stdout}---\n${stderr}`).toMatchSnapshot();
  });

  test('colours are used only on a terminal, and NO_COLOR turns them off', async () => {
    const plain = await run(['get', 'payments/prod']);
    const coloured = await run(['get', 'payments/prod'], { stdoutIsTerminal: true, columns: 80 });
    expect(plain.stdout).not.toContain('\u001B');
    expect(coloured.stdout).toContain('\u001B[1mNAME');
    expect(await run(['get', 'payments/prod'], { stdoutIsTerminal: true, columns: 80, env: { NO_COLOR: '1' } })).toEqual(plain);
    expect(await run(['get', 'payments/prod', '--color', 'never'], { stdoutIsTerminal: true, columns: 80 })).toEqual(plain);
    expect(await run(['get', 'payments/prod'], { stdoutIsTerminal: true, columns: 80, env: { ENV_CLI_COLOR: 'never' } })).toEqual(
      plain,
    );
    expect((await run(['get', 'payments/prod', '--color', 'always'], { env: { NO_COLOR: '1' } })).stdout).toBe(coloured.stdout);
  });

  test('a long value is cut only on a terminal', async () => {
    const value = 'x'.repeat(300);
    fakeMember.handlers['Environments.Get'] = () => ({
      environment: { name: 'e', variables: [{ name: 'LONG', value, valueBytes: 300n, modifyRevision: 9n }] },
    });
    const { stdout } = await run(['get', 'e'], { stdoutIsTerminal: true, env: { NO_COLOR: '1' } });
    expect(stdout).toBe(`NAME  VALUE${' '.repeat(41)}REVISION\nLONG  ${'x'.repeat(31)}… (300 bytes)${' '.repeat(9)}9\n`);
    expect((await run(['get', 'e', 'LONG'], { stdoutIsTerminal: true })).stdout).toBe(`${value}\n`);
    expect((await run(['export', 'e'])).stdout).toBe(`LONG=${value}\n`);
  });

  test('cluster status shows the status of every member, and the error of a member that does not respond', async () => {
    fakeMember.handlers['Cluster.Members'] = () => ({
      members: [
        { memberId: 1n, apiAddress: fakeMember.address, role: MemberRole.LEADER },
        { memberId: 2n, apiAddress: '127.0.0.1:1' },
        { memberId: 3n },
      ],
    });
    const alarm = { kind: AlarmKind.STATE_DIVERGED, memberId: 2n, index: 40n, raisedTime: time };
    fakeMember.handlers['Cluster.Status'] = (request) => ({
      ...(healthy['Cluster.Status'] as (requested: unknown) => object)(request),
      featureLevel: 1,
      featureLevelMax: 2,
      alarms: [alarm],
    });
    const { stdout, stderr, exitCode } = await run(['cluster', 'status']);
    expect(exitCode).toBe(0);
    expect(`${stdout}---\n${stderr}`.replaceAll(fakeMember.address.padEnd(15), '127.0.0.1:7371 ')).toMatchSnapshot();
  });

  test('watch prints one line for each change until it is interrupted', async () => {
    const interrupted = new AbortController();
    const onOutput = (): void => interrupted.abort();
    expect(await run(['watch', 'payments/prod', '--from-revision', '12'], { interrupted: interrupted.signal, onOutput })).toEqual(
      {
        exitCode: 0,
        stdout: '12  2026-11-23 08:00:00Z  updated  payments/prod  ~API_KEY +NEW -OLD labels  alice: rotate the key\n',
        stderr: '',
      },
    );
    expect(fakeMember.calls[0]?.request).toMatchObject({ name: 'payments/prod', startRevision: '12', view: 'VIEW_MASKED' });
  });
});

describe('output for programs', () => {
  test.each([
    ['get payments/prod'],
    ['list'],
    ['history payments/prod'],
    ['diff payments/prod 9'],
    ['set payments/prod A=1'],
    ['mirror status files'],
    ['mirror plan files'],
    ['member list'],
    ['context list'],
    ['version'],
  ])('env-cli %s -o json prints only JSON', async (line) => {
    const { exitCode, stdout, stderr } = await run([...line.split(' '), '-o', 'json']);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    const { version } = JSON.parse(await readFile('package.json', 'utf8')) as { readonly version: string };
    expect(JSON.parse(stdout.replace(`"${version}"`, '"VERSION"'))).toMatchSnapshot();
  });

  test.each([
    ['get payments/prod'],
    ['list'],
    ['history payments/prod'],
    ['diff payments/prod 9'],
    ['mirror status files'],
    ['member list'],
    ['version'],
  ])('env-cli %s -o yaml prints the same data as -o json', async (line) => {
    const yaml = await run([...line.split(' '), '-o', 'yaml']);
    expect(yaml).toMatchObject({ exitCode: 0, stderr: '' });
    expect(parse(yaml.stdout)).toEqual(JSON.parse((await run([...line.split(' '), '-o', 'json'])).stdout));
  });

  test('a string that YAML could interpret as another type is quoted', async () => {
    const values = ['yes', '1.10', 'null', '~', '0x1F', '12:30:00', ' x', '#x', '- x', '', 'two\nlines\n', '*a', '2026-11-23'];
    const all = values.map((value, i) => ({ name: `V${i}`, value, valueBytes: 1n, modifyRevision: 1n }));
    fakeMember.handlers['Environments.Get'] = () => ({ environment: { name: 'e', variables: all } });
    const { stdout } = await run(['export', 'e', '-o', 'yaml']);
    for (const version of ['1.1', '1.2'] as const) expect(Object.values(parse(stdout, { version }))).toEqual(values);
  });

  test('export prints nothing if readers of dotenv files would get a value in different forms', async () => {
    const paths = ['C:\\data\\', 'C:\\Program Files\\'].map((value, i) => ({ name: `V${i}`, value, valueBytes: 1n }));
    fakeMember.handlers['Environments.Get'] = () => ({ environment: { name: 'e', variables: paths } });
    expect(await run(['export', 'e'])).toEqual({
      exitCode: 1,
      stdout: '',
      stderr: expect.stringContaining('V0 cannot be written'),
    });
    expect(await run(['export', 'e', '-o', 'env-file'])).toEqual({
      exitCode: 0,
      stdout: 'V0=C:\\data\\\nV1=C:\\Program Files\\\n',
      stderr: '',
    });
  });

  // PyYAML (Ansible, Salt) rejects these characters outside double quotes, or treats them as line breaks.
  test.each(['name\tprice', 'a\u0085b', 'a\u2028b', '\uFEFFa', '\u007F', '=', '  \n'])(
    'YAML output writes %j in double quotes',
    async (value) => {
      fakeMember.handlers['Environments.Get'] = () => ({
        environment: { name: 'e', variables: [{ name: 'A', value, valueBytes: 1n }] },
      });
      const { stdout } = await run(['export', 'e', '-o', 'yaml']);
      expect(stdout).toMatch(/^A: "[\x20-\x7E]+"\n$/);
      expect(parse(stdout)).toEqual({ A: value });
    },
  );

  test('an empty list is printed as an empty list', async () => {
    fakeMember.handlers['Environments.List'] = () => ({ listRevision: 1n });
    expect(parse((await run(['list', '-o', 'yaml'])).stdout)).toEqual({ revision: 1, environments: [] });
    expect(JSON.parse((await run(['list', '-o', 'json'])).stdout)).toEqual({ revision: 1, environments: [] });
    expect(await run(['list', 'pay'])).toEqual({
      exitCode: 0,
      stdout: '',
      stderr:
        "Namespace default has no environment whose name starts with 'pay'. To list all environments, run 'env-cli list'.\n",
    });
  });

  test('history returns exit code 3 for an environment that has never existed', async () => {
    fakeMember.handlers['Environments.History'] = () => ({});
    for (const form of ['table', 'json']) {
      expect(await run(['history', 'nope', '-o', form])).toEqual({
        exitCode: 3,
        stdout: '',
        stderr: "env-cli: environment nope has never existed. To list all environments, run 'env-cli list'.\n",
      });
    }
    // A compacted history shows that the environment existed.
    fakeMember.handlers['Environments.History'] = () => ({ compacted: true });
    expect(await run(['history', 'old'])).toEqual({ exitCode: 0, stdout: '', stderr: 'Older changes have been compacted.\n' });
  });

  test('mirror list and mirror status show a paused mirror with failed deliveries, and say what to do', async () => {
    const failing = { ...mirror, paused: true, failedCount: 2n, pendingCount: 3n };
    fakeMember.handlers['Mirrors.List'] = () => ({ mirrors: [failing, mirror] });
    const { stdout } = await run(['mirror', 'list']);
    expect(stdout.split('\n')[1]).toMatch(/ paused, 2 failed, 3 pending$/);
    fakeMember.handlers['Mirrors.Status'] = () => ({
      mirror: failing,
      pendingCount: 3n,
      environments: [
        {
          environment: 'e',
          state: DeliveryState.BLOCKED_BY_POLICY,
          error: 'e.env: the file is current but for what it cannot hold: X: a zero byte (and 1 variables more)',
          variables: [
            { name: 'X', state: DeliveryState.BLOCKED_BY_POLICY, error: 'a zero byte' },
            { name: 'Y', state: DeliveryState.BLOCKED_BY_POLICY, error: 'a carriage return' },
          ],
        },
      ],
    });
    const status = await run(['mirror', 'status', 'files']);
    const lines = status.stdout.split('\n').map((line) => line.trim().split(/ {2,}/));
    expect(lines.slice(1, -1)).toEqual([
      ['e', 'blocked-by-policy', '-', 'e.env: the file is current but for what it cannot hold'],
      ['X', 'blocked-by-policy', 'a zero byte'],
      ['Y', 'blocked-by-policy', 'a carriage return'],
    ]);
    expect(status.stderr).toBe(
      'Mirror files: 3 environments pending; 2 environments failed permanently.\n' +
        "Fix the errors in the column ERROR, then run 'env-cli mirror retry files'.\n" +
        "The mirror is paused. To continue, run 'env-cli mirror resume files'.\n",
    );
  });

  test('mirror status shows a deletion in progress, and names no revision before the first delivery', async () => {
    fakeMember.handlers['Mirrors.List'] = () => ({
      mirrors: [
        { ...mirror, deleting: true },
        { ...mirror, name: 'other' },
      ],
    });
    const { stdout } = await run(['mirror', 'list']);
    expect(stdout.split('\n').map((line) => line.trim().split(/ {2,}/).at(-1))).toEqual(['STATE', 'deleting', '20 %', '']);
    fakeMember.handlers['Mirrors.Status'] = () => ({ mirror, deliveredRevision: 9n });
    expect((await run(['mirror', 'status', 'files'])).stderr).toBe(
      'Mirror files: no pending deliveries; nothing was delivered yet.\n',
    );
    fakeMember.handlers['Mirrors.Status'] = () => ({ mirror: { ...mirror, deleting: true }, pendingCount: 2n });
    expect((await run(['mirror', 'status', 'files'])).stderr).toBe(
      'Mirror files: deletion in progress; 2 environments to delete at the target.\n',
    );
  });

  test.each([
    ['a pause', { paused: true }, []],
    ['another cluster', { fenced: true }, []],
    ['a policy', {}, [{ environment: 'a', state: DeliveryState.BLOCKED_BY_POLICY }]],
  ])('mirror status shows a deletion that %s stops as stuck', async (_cause, fields, environments) => {
    const deleting = { ...mirror, ...fields, deleting: true };
    fakeMember.handlers['Mirrors.Status'] = () => ({ mirror: deleting, pendingCount: 1n, environments });
    expect((await run(['mirror', 'status', 'files'])).stderr).toContain('deletion is stuck');
  });
});

describe('secrets', () => {
  test('no verb shows secrets without --reveal in any output format', async () => {
    fakeMember.handlers['Environments.Get'] = ({ options }) => ({
      environment: { ...environment, variables: options.view === 2 ? revealed : variables },
    });
    for (const line of [
      'get payments/prod',
      'get payments/prod -o json',
      'get payments/prod -o dotenv',
      'get payments/prod -o shell',
      'export payments/prod',
      'history payments/prod',
      'diff payments/prod 1',
    ]) {
      const { stdout, stderr } = await run(line.split(' '));
      expect(stdout + stderr).not.toContain('s3cret');
    }
    expect(
      fakeMember.calls.every(({ request }) => (request as { options: { view: string } }).options.view === 'VIEW_MASKED'),
    ).toBe(true);
  });

  test.each(['get payments/prod API_KEY', 'export payments/prod', 'get payments/prod -o dotenv'])(
    'env-cli %s fails instead of omitting secrets',
    async (line) => {
      const { exitCode, stdout, stderr } = await run(line.split(' '));
      expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
      expect(stderr).toContain('--reveal');
    },
  );
});

describe('errors', () => {
  const at = { changed_by: 'alice', changed_at: '2026-11-23T08:00:00.000Z' };

  test.each<[string, string, FakeRefusal, number, string]>([
    [
      'set payments/prod A=1 --if-revision 12',
      'Environments.Write',
      refused('FAILED_PRECONDITION', 'CONDITION_FAILED', {
        environment: 'payments/prod',
        current_revision: '14',
        current_exists: 'true',
        ...at,
      }),
      4,
      "payments/prod is at revision 14, not 12 (changed by alice, 2 minutes ago). See 'env-cli diff payments/prod 12 14'.",
    ],
    [
      'delete payments/prod --if-revision 12',
      'Environments.Write',
      refused('FAILED_PRECONDITION', 'CONDITION_FAILED', {
        environment: 'payments/prod',
        current_revision: '14',
        current_exists: 'false',
        ...at,
      }),
      4,
      "payments/prod was deleted at revision 14 (changed by alice, 2 minutes ago). See 'env-cli history payments/prod'.",
    ],
    [
      'set nope A=1',
      'Environments.Write',
      refused('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', { environment: 'nope' }),
      3,
      "environment nope does not exist. To create it, add --create. To list all environments, run 'env-cli list'.",
    ],
    [
      'get nope',
      'Environments.Get',
      refused('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', { environment: 'nope' }),
      3,
      "environment nope does not exist. To list all environments, run 'env-cli list'.",
    ],
    [
      'create payments/prod',
      'Environments.Write',
      refused('ALREADY_EXISTS', 'ENVIRONMENT_EXISTS', { environment: 'payments/prod', ...at }),
      4,
      "payments/prod already exists (changed by alice, 2 minutes ago). To see it, run 'env-cli get payments/prod'. To set variables, run 'env-cli set payments/prod NAME=value'.",
    ],
    [
      'get payments/prod --revision 1',
      'Environments.Get',
      refused('OUT_OF_RANGE', 'COMPACTED', { asked: '1', oldest: '9' }),
      1,
      'the cluster says COMPACTED; and what next.',
    ],
    [
      'set payments/prod 9=1',
      'Environments.Write',
      refused('INVALID_ARGUMENT', 'INVALID_FIELD'),
      1,
      'the cluster says INVALID_FIELD; and what next.',
    ],
    [
      'set payments/prod A=1 --timeout 800ms',
      'Environments.Write',
      refused('UNAVAILABLE', 'NO_LEADER'),
      5,
      'the cluster says NO_LEADER; and what next (tried for 0.8 s).',
    ],
    [
      'set payments/prod A=1 --timeout 800ms',
      'Environments.Write',
      refused('UNKNOWN', 'OUTCOME_UNKNOWN'),
      5,
      "no response to the write within 0.8 s; the write may have been executed. Check the state before you try again: 'env-cli history payments/prod'.",
    ],
    [
      'mirror status nope',
      'Mirrors.Status',
      refused('NOT_FOUND', 'MIRROR_NOT_FOUND', { mirror: 'nope' }),
      3,
      'the cluster says MIRROR_NOT_FOUND; and what next.',
    ],
    [
      'mirror create m --file /x',
      'Mirrors.Create',
      refused('FAILED_PRECONDITION', 'MIRROR_OVERLAPS'),
      4,
      'the cluster says MIRROR_OVERLAPS; and what next.',
    ],
  ])('env-cli %s has the exit code for the refusal of %s', async (line, method, refusal, exitCode, text) => {
    fakeMember.handlers[method] = () => refusal;
    expect(await run(line.split(' '))).toEqual({ exitCode, stdout: '', stderr: `env-cli: ${text}\n` });
  });

  test('a missing variable and a slow mirror have their own exit codes', async () => {
    Object.assign(fakeMember.handlers, healthy, { 'Mirrors.Wait': () => ({ behind: ['files', 'eu'] }) });
    expect(await run(['get', 'payments/prod', 'NOPE'])).toEqual({
      exitCode: 3,
      stdout: '',
      stderr: "env-cli: payments/prod has no variable NOPE. To list its variables, run 'env-cli get payments/prod'.\n",
    });
    expect(await run(['mirror', 'wait', '--timeout', '1s'])).toEqual({
      exitCode: 5,
      stdout: '',
      stderr:
        "env-cli: mirrors did not deliver the newest revision within 1 s: files, eu. To see the reason, run 'env-cli mirror status files'.\n",
    });
  });

  test('a member that does not respond in time causes exit code 5', async () => {
    const silent = new Promise<never>(() => undefined);
    fakeMember.handlers['Cluster.Members'] = () => silent;
    expect(await run(['member', 'list', '--timeout', '300ms'])).toEqual({
      exitCode: 5,
      stdout: '',
      stderr: "env-cli: no response within 0.3 s. Check the cluster with 'env-cli cluster status', or increase --timeout.\n",
    });
  });

  test('an unreachable cluster causes exit code 5', async () => {
    // Nothing listens at the port of an outgoing connection.
    const holder = connect(Number(fakeMember.address.split(':').at(-1)), '127.0.0.1');
    await once(holder, 'connect');
    const address = `127.0.0.1:${holder.localPort}`;
    // The time stands still until the client closes its refused connection. An earlier timeout would not know the cause.
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'clearImmediate', 'queueMicrotask'] });
    const close = jest.spyOn(Client.prototype, 'close').mockImplementation(function (this: Client) {
      close.mockRestore();
      this.close();
      setImmediate(() => jest.advanceTimersByTime(200));
    });
    const { exitCode, stderr } = await run(['get', 'x', '-e', address, '--timeout', '200ms']).finally(() => {
      jest.useRealTimers();
      holder.destroy();
    });
    expect(exitCode).toBe(5);
    expect(stderr).toBe(
      `env-cli: cannot connect to any member: ${address}: connection refused. Check that the cluster is running and that --endpoint or ENV_CLI_ENDPOINT is correct. To start a trial cluster, run 'env-cli start'.\n`,
    );
  });

  test.each<[string, string]>([
    ['gte payments/prod', 'Did you mean get?'],
    ['get', "missing required argument 'environment'"],
    ['get x --revision twelve', 'A revision is a whole number from 1 to 9007199254740991'],
    [
      'get x --revision 0',
      'A revision is a whole number from 1 to 9007199254740991 (2^53 - 1). Omit it to use the newest revision.',
    ],
    ['history x --revision 0', 'Omit it to use the newest revision.'],
    ['watch x --from-revision 0', 'A revision is a whole number from 1'],
    ['mirror wait --at-revision 0', 'A revision is a whole number from 1'],
    ['diff x 0', "'0' is not a revision. A revision is a whole number from 1"],
    ['diff x 1 0', "'0' is not a revision. A revision is a whole number from 1"],
    ['diff x@0 y', "'x@0' does not end with a revision"],
    ['set x A=1 --if-revision y', '0 means that the environment does not exist'],
    ['get x --timeout 10', 'write a number with its unit'],
    ['get x -o xml', 'Allowed choices are table, json, yaml, dotenv, shell.'],
    ['get x --colour never', 'Did you mean --color?'],
    ['get x --color sometimes', 'flag --color: allowed values are auto, always, never'],
    ['mirror lsit', 'Did you mean list?'],
    ['help gte', "there is no help for 'gte'. Choose one of: exit-codes"],
    ['rollback x 0', 'A revision is a whole number from 1'],
    ['run x --grace 1s -- true', '--on-change and --grace require --watch'],
    ['run x --debounce 1s -- true', '--debounce requires --watch'],
    ['run x, -- true', 'with commas and no spaces'],
    ['run x y -- true', 'Separate several environments by commas'],
    ['run x --secret-file ../A -- true', 'takes names of variables'],
    ['run x --cache-dir c --cache-key-file k --revision 3 -- true', '--cache-dir cannot be used with --revision'],
    ['run x --watch --on-change signal=KILL -- true', "invalid --on-change 'signal=KILL'"],
    ['run x --watch --revision 3 -- true', '--watch cannot be used with --revision'],
    ['completion tcsh', 'Allowed choices are bash, zsh, fish.'],
    ['context set ../x -e a:1', 'is not a valid context name'],
    ['context set x', 'there is nothing to set. Use --endpoint <addresses>'],
    ['get x --max-lag 1s', '--consistency eventual'],
    ['get x --consistency read-your-writes', 'requires --consistency-token'],
    ['set x A', 'the argument after the environment is not NAME=value'],
    ['set x A=1 B', 'argument 2 after the environment is not NAME=value'],
    ['set x A=@', 'For the value @, write A=@@'],
    ['set x A=1 A=2', 'A is set twice'],
    ['set x A=- B=-', 'only one value can come from standard input'],
    ['set x A=1 --type text', 'Allowed choices are'],
    ['unset x A=1', "'A=…' is not a name. unset accepts only names"],
    ['import x.env x --allow-empty --skip-empty', 'cannot be used with'],
    ['import x.json x --resolve-references', '--resolve-references requires a dotenv file'],
    ['diff a b c', "unexpected argument 'c'"],
    ['diff a@x b', "'a@x' does not end with a revision"],
    ['diff a@1 2', 'already contains a revision'],
    ['mirror status m --state failed', 'Allowed states are dead-letter, pending,'],
    ['mirror update m', 'there is nothing to change'],
    ['mirror create m --file x --delete-brake 101', 'Write a whole number from 0 to 100.'],
    [
      'cluster alarms --clear state-rotten:x',
      'Kinds are state-diverged, state-disagreed, state-rotten, space-low, emergency-access, audit-deleted-early, emergency-write, protection-changed, protected-mirror-changed, protected-person-invited, backup-newer, backups-lost, frozen.',
    ],
    ['cluster alarms --clear broken', 'Write an alarm as KIND'],
    ['cluster quota 12GB', 'Write a size with its unit: 512MiB, 8GiB.'],
    ['cluster compact 0', 'A revision is a whole number from 1 to'],
    ['', 'Usage: env-cli'],
  ])('%p is a usage error', async (line, text) => {
    const { exitCode, stdout, stderr } = await run(line === '' ? [] : line.split(' '));
    expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
    expect(stderr).toContain(text);
    expect(fakeMember.requests).toEqual([]);
  });

  test.each([
    ['mirror create m', 'the target is missing. Use --file <directory>, --aws-ssm, '],
    ['cloud get a', 'the place is missing'],
  ])('%p is a usage error if the cluster has no default provider', async (line, text) => {
    const { exitCode, stdout, stderr } = await run(line.split(' '));
    expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
    expect(stderr).toContain(text);
    expect(fakeMember.requests).toEqual([{ method: 'Cluster.Defaults', request: {} }]);
  });

  test('a missing provider is a usage error also if the cluster is unreachable', async () => {
    const { exitCode, stderr } = await run(['-e', '127.0.0.1:1', '--timeout', '200ms', 'mirror', 'create', 'm']);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/cannot read the default provider[^]*the target is missing/);
  });

  test.each<[string, string, string]>([
    ['bad.env', 'A=1\nB="two\nthree\n', 'bad.env, line 2: the quote " is not closed. Nothing was written.'],
    ['bad.json', '{"A": {}}', 'bad.json, line 1: A is an object, not a string. For names such as A__B, add --nested flatten.'],
    ['worse.json', '{"A": 1,,}', 'worse.json, line 1: invalid JSON: expected a name in double quotes;'],
    ['cut.json', '{"A": 1,\n"B": [', 'cut.json, line 2: invalid JSON'],
    ['word.json', '{\n"A": "x",\n"B": yes\n}\n', 'word.json, line 3: invalid JSON'],
    ['list.json', '[]', 'expected one object with names and values'],
    ['empty.env', '# nothing\n', 'contains no variables. Nothing was written.'],
    ['latin1.env', 'A=\u00E9', 'the text is not UTF-8'],
  ])('import of %s writes nothing', async (name, text, problem) => {
    const path = join(folder, name);
    await writeFile(path, text, name.startsWith('latin1') ? 'latin1' : 'utf8');
    const { exitCode, stdout, stderr } = await run(['import', path, 'payments/dev']);
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(stderr).toContain(problem);
    expect(fakeMember.requests).toEqual([]);
  });

  test.each([
    ['nothing', '', []],
    ['only comments', '# nothing\n', []],
    ['an empty JSON object', '{}', ['--format', 'json']],
    ['an empty YAML mapping', '{}\n', ['--format', 'yaml']],
  ])('import --replace rejects input that contains %s, unless --allow-empty is given', async (_what, stdin, format) => {
    const args = ['import', '-', 'payments/dev', '--replace', ...format];
    expect(await run(args, { stdin })).toEqual({
      exitCode: 1,
      stdout: '',
      stderr:
        'env-cli: standard input contains no variables. Nothing was written. To remove all variables of the environment, add --allow-empty.\n',
    });
    expect(fakeMember.requests).toEqual([]);
    expect((await run([...args, '--allow-empty'], { stdin })).exitCode).toBe(0);
    expect(fakeMember.writes[0]?.request).toMatchObject({ operations: [{ environment: 'payments/dev', replace: {} }] });
  });

  test('an error in a JSON file does not quote the file, because it may contain a secret', async () => {
    const path = join(folder, 'secret.json');
    for (const text of ['{"A": hunter2}', '{"A": "hunter2"hunter2}', 'hunter2', `{"A": "x${' '.repeat(100)}", hunter2}`]) {
      await writeFile(path, text);
      const { exitCode, stderr } = await run(['import', path, 'payments/dev']);
      expect({ exitCode, stderr }).toEqual({
        exitCode: 1,
        stderr: expect.stringMatching(/^env-cli: \S+, line 1: invalid JSON(?:: [A-Za-z ,;}]+)?\. Nothing was written\.\n$/),
      });
    }
  });

  test('a missing file for a value causes exit code 1', async () => {
    const { exitCode, stderr } = await run(['set', 'x', `A=@${join(folder, 'absent')}`]);
    expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: expect.stringContaining('absent: ENOENT') });
  });
});

function leave(): never {
  throw Object.assign(new Error('write EPIPE'), { code: 'EPIPE' });
}

test('a reader that closes the pipe early causes no error', async () => {
  expect(await run(['list'], { onOutput: leave })).toMatchObject({ exitCode: 0, stderr: '' });
});

test.each([
  'get',
  'set',
  'unset',
  'list',
  'create',
  'delete',
  'history',
  'diff',
  'watch',
  'import',
  'export',
  'run',
  'mirror create',
  'mirror wait',
  'cluster level',
  'cluster status',
  'version',
])('env-cli %s --help shows examples', async (verb) => {
  const { exitCode, stdout } = await run([...verb.split(' '), '--help']);
  expect(exitCode).toBe(0);
  expect(stdout).toContain(`  $ env-cli ${verb}`);
});
