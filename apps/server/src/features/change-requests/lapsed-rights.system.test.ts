import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { AccessEdit } from '@env-cli/access';
import { requestLimits } from '@env-cli/environments';
import { Access, ChangeRequests, RequestState } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { set } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const [hourMs, dayMs] = [3_600_000, 86_400_000];
const [dev, prod] = [[set('app/dev', { HOOK: 'other' })], [set('app/prod', { POOL: '40' })]];
const ended = 'FAILED: the token or the certificate of its author is no longer accepted';
let app: ProtectedApi;

const edit = (...edits: AccessEdit[]) => changeAccess(app.api.member, edits);
const limit = (principal: string, blocked: boolean, issuedAfterMs = 0) =>
  edit({ kind: 'limit-identity', limit: { principal, blocked, issuedAfterMs } });
const requestOf = async (number: bigint) => (await app.show('vic', number)).request!;
const changedAfter = async (afterVersion: bigint) =>
  (await app.api.calls.call(ChangeRequests.method.list, { afterVersion, closed: true }, 'vic')).requests;

async function createToken(): Promise<{ readonly id: string; readonly secret: string }> {
  const expireTime = timestampFromMs(Date.now() + dayMs);
  const { id, token } = await app.api.calls.call(Access.method.createToken, { service: 'app/ci', expireTime }, 'root');
  return { id, secret: token };
}

beforeEach(async () => {
  app = await ProtectedApi.start();
  await edit({ kind: 'give', grant: grantOf('service:default/app/ci', 'editor', 'app/') });
  await app.write([set('app/prod', { POOL: '10' }), set('app/dev', { HOOK: 'own' })]);
  await app.protect('app/prod');
});
afterEach(() => app.close());

describe('a request ends with the credential of its author', () => {
  test('the deletion of a token fails its schedule before its time, and not that of another token', async () => {
    const [leaked, other] = [await createToken(), await createToken()];
    const lost = await app.submit(leaked.secret, dev, { inMs: hourMs });
    const kept = await app.submit(other.secret, [set('app/dev', { B: '1' })], { inMs: hourMs });
    expect((await requestOf(lost)).tokenId).toBe(leaked.id);
    await edit({ kind: 'delete-token', id: leaked.id });
    await app.work();
    expect([await app.stateOf(lost), await app.stateOf(kept)]).toEqual([ended, 'APPROVED']);
    await app.work(hourMs);
    expect(await app.values('app/dev')).toEqual({ HOOK: 'own', B: '1' });
  });

  test('a request of an expired token fails, also if it is due at the first search', async () => {
    const number = await app.submit((await createToken()).secret, prod);
    for (const approver of ['lea', 'leo']) await app.approve(approver, number);
    await app.work(dayMs);
    expect([await app.stateOf(number), await app.values('app/prod')]).toEqual([ended, { POOL: '10' }]);
  });

  test('a schedule for a time after the end of the token is refused', async () => {
    const { secret } = await createToken();
    expect(await app.refused(() => app.submit(secret, dev, { inMs: 2 * dayMs }))).toContain('after the end of your token');
  });

  test.each([
    ['a block of its author', () => limit('eve', true)],
    ['a block of the certificates that its author had', () => limit('eve', false, 1)],
  ])('%s fails a schedule', async (_how, end) => {
    const number = await app.submit('eve', dev, { inMs: hourMs });
    await end();
    await app.work();
    expect(await app.stateOf(number)).toBe(ended);
  });

  test.each([
    ['runs if the right returns', true, 'APPLIED'],
    ['fails at its time without the right', false, 'FAILED: its author no longer has the rights for the write'],
  ])('a schedule shows that its author has lost a right, and %s', async (_what, returns, state) => {
    const { number } = await app.approve('lea', await app.submit('eve', prod, { inMs: hourMs }));
    await edit({ kind: 'revoke', grant: grantOf('eve', 'editor', 'app/') });
    await app.work();
    expect(await app.stateOf(number)).toMatch(/^APPROVED: its author has lost a right/);
    if (returns) await edit({ kind: 'give', grant: grantOf('eve', 'developer', 'app/') });
    await app.work(hourMs);
    expect([await app.stateOf(number), await app.values('app/prod')]).toEqual([state, { POOL: returns ? '40' : '10' }]);
  });
});

describe('only valid approvals count', () => {
  test('an approval is void at once, the version announces it, and another one replaces it', async () => {
    const { number, version, approvals } = await app.approve('leo', await app.submit('eve', prod, { inMs: hourMs }));
    await limit('leo', true);
    const waiting = { state: RequestState.WAITING, approvalsMissing: 1, approvals: [] };
    expect(await requestOf(number)).toMatchObject({ ...waiting, voidApprovals: approvals });
    await app.work();
    await limit('leo', false);
    expect(await changedAfter(version)).toMatchObject([{ ...waiting, voidApprovals: [{ ...approvals[0], voidTime: {} }] }]);
    await app.approve('lea', number);
    await app.work(hourMs);
    expect(await requestOf(number)).toMatchObject({
      state: RequestState.APPLIED,
      approvals: [{ principal: 'lea' }],
      voidApprovals: [{ principal: 'leo' }],
    });
  });

  test.each(['before', 'after'])(
    'a further approval %s the removal of the first approver lets the schedule run',
    async (when) => {
      const { number } = await app.approve('leo', await app.submit('eve', prod, { inMs: hourMs }));
      if (when === 'before') await app.approve('lea', number);
      await edit({ kind: 'revoke', grant: grantOf('leo', 'developer', 'app/') });
      if (when === 'after') await app.approve('lea', number);
      expect(await requestOf(number)).toMatchObject({ state: RequestState.APPROVED, approvals: [{ principal: 'lea' }] });
      await app.work();
      await app.work(hourMs);
      expect((await app.api.watched('root')).at(-1)!.reason).toBe('request 1, approved by lea');
    },
  );

  test('a request stores 16 approvals that it does not all need, and refuses a further one', async () => {
    const approvers = Array.from({ length: requestLimits.storedApprovalsMax + 1 }, (_, at) => `lead${at}`);
    await edit(...approvers.map((name) => ({ kind: 'give', grant: grantOf(name, 'viewer', 'app/') }) as const));
    await app.protect('app/prod', { approvers });
    const number = await app.submit('eve', prod, { inMs: hourMs });
    for (const name of approvers.slice(1)) await app.approve(name, number);
    expect(await app.refused(() => app.approve('lead0', number))).toContain('storedApprovalsMax of 16');
  });
});
