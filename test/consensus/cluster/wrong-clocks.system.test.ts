import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { readAccessRules } from '@env-cli/access';
import { connect } from '@env-cli/client';
import { readAuditAnchors } from '@env-cli/environments';
import { readProgress } from '@env-cli/keyspace';
import { backupName, backupsIn, expiredBackups, isFromFuture } from '@env-cli/provider-registry';
import { Access, AccessAuditRequestSchema } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { systemClocks } from '../../../apps/server/src/base/clocks/retention-clock.ts';
import { RecordFilter } from '../../../apps/server/src/calls/audit/record-filter.ts';
import { internalProposal } from '../../../apps/server/src/calls/requests/internal-proposal.ts';
import { AccessControl } from '../../../apps/server/src/calls/rights/access-control.ts';
import { SpaceReserve } from '../../../apps/server/src/calls/writes/space-reserve.ts';
import { AuditLog } from '../../../apps/server/src/features/audit/audit-log.ts';
import { RequestWorker } from '../../../apps/server/src/features/change-requests/request-worker.ts';
import { HistoryRetention } from '../../../apps/server/src/features/environments/history/history-retention.ts';
import { changeAccess, grantOf } from '../../../apps/server/src/testing/access-rules.ts';
import { FakeMember } from '../../../apps/server/src/testing/fake-member.ts';
import { outcomeOf } from '../../../apps/server/src/testing/guarded-api.ts';
import { set } from '../../../apps/server/src/testing/linked-api.ts';
import { ProtectedApi } from '../../../apps/server/src/testing/protected-api.ts';
import { TestServer } from '../../../apps/server/src/testing/test-server.ts';
import { LiveCache } from '../../../libs/clients/client/src/live/cache/live-cache.ts';
import { planBackup } from '../../../libs/operator/delivering/src/backups.ts';
import { useFolder } from '../../kit/folder.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const log = { info: () => undefined, warn: () => undefined };
let app: ProtectedApi;
let folder: string;

/** Makes the clock wrong for a write, a change of the access rules and `work`, and corrects it. */
type Jump = (work?: () => unknown) => Promise<void>;

const write = (caller = 'root') => outcomeOf(app.writeAs(caller, [set('app/other', { TIME: String(Date.now()) })]));
const whoAmI = (token: string) => outcomeOf(app.api.calls.call(Access.method.whoAmI, {}, token));
const createToken = async () => (await app.api.calls.call(Access.method.createToken, { service: 'till' }, 'root')).token;
const giveForHour = (subject: string) =>
  changeAccess(app.api.member, [{ kind: 'give', grant: { ...grantOf(subject, 'maintainer'), untilMs: Date.now() + hourMs } }]);

function requestWorker(): () => Promise<void> {
  const { member, keyring: secrets, calls } = app.api;
  const worker = new RequestWorker({
    member,
    secrets,
    access: calls.modules.get(AccessControl),
    reserve: calls.modules.get(SpaceReserve),
    log,
  });
  return () => worker.run();
}

/** A member without access control, for real clients. */
async function serve(stack: AsyncDisposableStack, member = FakeMember.alone()) {
  // The deadlines of gRPC need the real time.
  jest.spyOn(Date, 'now').mockImplementation(() => new Date().getTime());
  const server = stack.adopt(await TestServer.of(member), (each) => each.close());
  const options = { env: { ENV_CLI_ENDPOINT: server.address }, now: () => new Date(app.api.member.nowMs) };
  return { server, cli: async (line: string) => (await run(line.split(' '), options)).stdout };
}

/** What depends on the clock (docs/operate/operating.md, "Wrong clocks"). Each returns what it finds after the correction. */
const places: [rule: string, expected: unknown, scenario: (jump: Jump) => Promise<unknown>][] = [
  [
    'old and new tokens work',
    ['ok', 'ok'],
    async (jump) => {
      const old = await createToken();
      await jump(() => whoAmI(old));
      const fresh = await createToken();
      await write();
      return [await whoAmI(old), await whoAmI(fresh)];
    },
  ],
  [
    'old and new grants work',
    ['ok', 'ok'],
    async (jump) => {
      await giveForHour('old');
      await jump(() => write('old'));
      const ofOld = await write('old');
      await giveForHour('fresh');
      await write();
      return [ofOld, await write('fresh')];
    },
  ],
  [
    'a block of earlier tokens includes one from after the jump',
    'token-rejected',
    async (jump) => {
      await jump();
      const token = await createToken();
      const limit = { principal: 'service:default/till', blocked: false, issuedAfterMs: Date.now() + 1 };
      await changeAccess(app.api.member, [{ kind: 'limit-identity', limit }]);
      return await whoAmI(token);
    },
  ],
  [
    'a token that seemed to have expired has got no right that its creator lacks',
    'token-extended',
    async (jump) => {
      const { calls } = app.api;
      const expireTime = timestampFromMs(Date.now() + hourMs / 2);
      await calls.call(Access.method.createToken, { service: 'app/x', expireTime }, 'max');
      const give = {
        case: 'give',
        value: { subject: 'service:default/app/x', role: 'consumer', environments: 'hr/prod' },
      } as const;
      let outcome = '';
      await jump(async () => (outcome = await outcomeOf(calls.call(Access.method.change, { edits: [{ edit: give }] }, 'root'))));
      return outcome;
    },
  ],
  [
    'a new token has not got a grant that seemed to have ended',
    'token-exceeds',
    async (jump) => {
      const { calls, member } = app.api;
      const grant = { ...grantOf('service:default/app/y', 'consumer', 'hr/prod'), untilMs: Date.now() + hourMs / 2 };
      await changeAccess(member, [{ kind: 'give', grant }]);
      let outcome = '';
      await jump(async () => (outcome = await outcomeOf(calls.call(Access.method.createToken, { service: 'app/y' }, 'max'))));
      return outcome;
    },
  ],
  [
    'a request and a schedule stay open',
    ['WAITING', 'APPROVED'],
    async (jump) => {
      await app.protect('app/prod');
      const request = await app.submit('max', [set('app/prod', { A: '1' })]);
      const schedule = await app.submit('max', [set('app/dev', { LEVEL: 'warn' })], { inMs: hourMs });
      await jump(requestWorker());
      return [await app.stateOf(request), await app.stateOf(schedule)];
    },
  ],
  [
    'a temporary value lasts until its end',
    [{ LEVEL: 'debug' }, { LEVEL: 'info' }],
    async (jump) => {
      await app.writeAs('max', [set('app/dev', { LEVEL: 'debug' })], { temporarySeconds: 3_600n });
      await jump(requestWorker());
      const before = await app.values('app/dev');
      await app.work(hourMs);
      return [before, await app.values('app/dev')];
    },
  ],
  [
    'the history is complete',
    0,
    async (jump) => {
      let check!: () => Promise<void>;
      const every = (_ms: number, each: typeof check) => {
        check = each;
        return () => undefined;
      };
      await HistoryRetention.start(app.api.member, { keepMs: hourMs, log, ...systemClocks, every });
      await jump(check);
      await check();
      return readProgress(app.api.member.tables).floor;
    },
  ],
  [
    'a search finds the audit records from before and after the jump',
    ['before', 'after'],
    async (jump) => {
      const options = { folder, clusterId: 'c', memberId: 1, keepMs: 90 * dayMs, keepBytes: 2 ** 30, required: true, log };
      const audit = new AuditLog({ ...options, nowMs: () => Date.now(), every: () => () => undefined });
      const reveal = (name: string): Promise<void> => {
        audit.record({ verb: 'reveal', namespace: 'default', environments: [name], outcome: 'allowed' });
        return audit.write();
      };
      await reveal('before');
      await jump(() => reveal('during'));
      await reveal('after');
      const [since, until] = [timestampFromMs(Date.now() - hourMs), timestampFromMs(Date.now() + hourMs)];
      const found: string[] = [];
      for await (const records of audit.records(new RecordFilter(create(AccessAuditRequestSchema, { since, until }))))
        found.push(...records.flatMap(({ environments }) => environments));
      await audit.stop();
      return found;
    },
  ],
  [
    'each hour keeps its audit anchor',
    2,
    async (jump) => {
      const { member } = app.api;
      await jump();
      for (const sequence of [1, 2]) {
        const body = { kind: 'anchor-audit', memberId: 1, sequence, hash: new Uint8Array(32) } as const;
        await member.propose(internalProposal(body, { principal: 'audit' }), performance.now() + hourMs);
        member.nowMs += hourMs;
      }
      return readAuditAnchors(member.tables, 1).length;
    },
  ],
  [
    'the backups with two intervals left stay',
    [],
    async (jump) => {
      const names = [0, 1, 2, 3, 4, 5].map((days) => backupName('aaaaaaaa', Date.now() - days * dayMs, 1));
      let expired: unknown;
      await jump(() => {
        const all = backupsIn([...names, backupName('aaaaaaaa', Date.now(), 2)], '');
        const listed = all.filter((backup) => !isFromFuture(backup, Date.now()));
        expired = expiredBackups(listed, { keepCount: 0, keepMs: 7 * dayMs, intervalMs: dayMs }, Date.now());
      });
      return expired;
    },
  ],
  [
    'the operator continues the backups of a Secret',
    { kind: 'write', slot: 3 },
    async (jump) => {
      const backups = [{ slot: 1, hash: 'a', atMs: Date.now() - hourMs }];
      await jump(() => backups.push({ slot: 2, hash: 'b', atMs: Date.now() }));
      return planBackup({ intervalMs: hourMs, keepCount: 3 }, backups, 'c', Date.now());
    },
  ],
  [
    'an expiring environment stays, or undelete returns it',
    '1\n',
    async (jump) => {
      await using stack = new AsyncDisposableStack();
      const { cli } = await serve(stack);
      await cli('set pr/1 A=1 --create --delete-after 7d');
      await jump(() => cli('delete --expired pr/ --yes'));
      await cli('undelete pr/1');
      return await cli('get pr/1 A');
    },
  ],
  [
    'a cache is usable',
    'shop',
    async (jump) => {
      await using stack = new AsyncDisposableStack();
      const { server, cli } = await serve(stack);
      await cli('set shop A=1 --create');
      const client = stack.adopt(await connect(server.address), (each) => each.close());
      const options = { directory: folder, key: randomBytes(32) };
      await (await client.live('shop', { cache: options }).ready).close();
      jest.spyOn(Date, 'now').mockImplementation(() => app.api.member.nowMs);
      const binding = { namespace: 'default', environment: 'shop', view: 'full' } as const;
      const start = async (): Promise<unknown> => {
        const cache = await LiveCache.open({ options, binding, schema: undefined, addresses: [server.address], provided: null });
        const cached = cache.usable();
        await cache.flush();
        return cached?.environment.name;
      };
      await jump(start);
      return await start();
    },
  ],
];

beforeEach(async () => {
  folder = useFolder();
  app = await ProtectedApi.start();
  await app.write([set('app/dev', { LEVEL: 'info' })]);
});
afterEach(async () => {
  await app.close();
});

describe.each([
  ['2 hours ahead', 2 * hourMs],
  ['120 days ahead', 120 * dayMs],
  ['120 days behind', -120 * dayMs],
])('after the clock was %s for some seconds', (_error, errorMs) => {
  const jump: Jump = async (work) => {
    app.api.member.nowMs += errorMs;
    await write();
    await giveForHour('another');
    await work?.();
    app.api.member.nowMs -= errorMs;
  };

  test.each(places)('%s', async (_rule, expected, scenario) => {
    expect(await scenario(jump)).toEqual(expected);
  });
});

test('access apply --prune removes a grant that has ended by the clock of the member', async () => {
  await using stack = new AsyncDisposableStack();
  const member = FakeMember.alone();
  const { cli } = await serve(stack, member);
  await changeAccess(member, [{ kind: 'give', grant: grantOf('ann', 'viewer', 'hr/prod') }]);
  const file = join(folder, 'rules.yaml');
  writeFileSync(file, await cli('access export'));
  await changeAccess(member, [
    { kind: 'give', grant: { ...grantOf('bob', 'consumer', 'hr/prod'), untilMs: Date.now() - hourMs } },
  ]);
  await cli(`access apply ${file} --prune`);
  expect(readAccessRules(member.tables, 0).grants.map(({ subject }) => subject)).toEqual(['ann']);
});

test.each(['revoke bob consumer hr/prod', 'revoke bob', 'revoke bob --and-made --yes', 'remove bob --yes'])(
  'access %s removes a grant that has ended by the clock of the member',
  async (line) => {
    await using stack = new AsyncDisposableStack();
    const member = FakeMember.alone();
    const { cli } = await serve(stack, member);
    await changeAccess(member, [
      { kind: 'give', grant: { ...grantOf('bob', 'consumer', 'hr/prod'), untilMs: Date.now() - hourMs } },
    ]);
    await cli(`access ${line}`);
    expect(readAccessRules(member.tables, 0).grants).toEqual([]);
  },
);
