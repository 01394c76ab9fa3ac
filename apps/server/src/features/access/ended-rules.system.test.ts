import { create, fromBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { Access, Environments, WatchRequestSchema, WatchResponseSchema } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { outcomeOf } from '../../testing/guarded-api.ts';
import { set } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const dayMs = 86_400_000;
const service = 'service:default/till';
let app: ProtectedApi;

const list = (pageToken: string) => app.api.calls.call(Access.method.tokens, { pageSize: 2, pageToken }, 'root');
const show = (pageToken: string) => app.api.calls.call(Access.method.show, { pageSize: 1, pageToken }, 'root');
const pass = (days: number): void => void (app.api.member.nowMs += days * dayMs);
const give = (subject: string, days: number) =>
  changeAccess(app.api.member, [{ kind: 'give', grant: { ...grantOf(subject, 'viewer'), untilMs: Date.now() + days * dayMs } }]);
const createToken = (days: number, path = 'till') =>
  app.api.calls.call(
    Access.method.createToken,
    { service: path, expireTime: timestampFromMs(Date.now() + days * dayMs) },
    'root',
  );

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set('app/dev', { A: '1' })]);
});
afterEach(() => app.close());

test.each(['deleted', 'blocked'])('a token counts as expired for years, until it is %s', async (how) => {
  const { id, token } = await createToken(1);
  const outcome = () => outcomeOf(app.api.calls.call(Access.method.whoAmI, {}, token));
  pass(1_000);
  await createToken(1);
  expect(await outcome()).toBe('token-expired');
  const limit = { principal: service, blocked: true, issuedAfterMs: 0 };
  await changeAccess(app.api.member, [how === 'deleted' ? { kind: 'delete-token', id } : { kind: 'limit-identity', limit }]);
  expect(await outcome()).toBe('token-rejected');
});

test('a list has the tokens that ended within 30 days, and earlier ones do not shorten its pages', async () => {
  for (const [path, days] of Object.entries({ a: 1, b: 1, c: 20, d: 1, e: 90, f: 90 })) await createToken(days, path);
  pass(40);
  const first = await list('');
  const pages = [first, await list(first.nextPageToken)];
  expect(pages.map(({ tokens }) => tokens.map((token) => token.service).join())).toEqual(['c,e', 'f']);
});

test('a list omits ended grants, and loses no other grant if one ends between two pages', async () => {
  for (const [subject, days] of Object.entries({ a1: 1, a2: 1, a3: 9 })) await give(subject, days);
  const first = await show('');
  pass(2);
  expect([first, await show(first.nextPageToken)].map(({ grants }) => grants[0]!.subject)).toEqual(['a1', 'a3']);
});

test.each([
  ['grant', 'a write', 1, 9],
  ['token', 'a write', 9, 1],
  ['grant', 'no write', 1, 9],
])('a watch ends with its %s, and gets no further change if %s follows', async (_what, next, grantDays, tokenDays) => {
  const { calls } = app.api;
  await give(service, grantDays);
  const call = calls.start(Environments.method.watch, (await createToken(tokenDays)).token);
  call.send(
    create(WatchRequestSchema, { watchId: 1n, action: { case: 'start', value: { scope: { case: 'prefix', value: 'app/' } } } }),
  );
  let last: string | undefined;
  const follow = async (): Promise<void> => {
    for await (const bytes of calls.responses(call)) {
      last = fromBinary(WatchResponseSchema, bytes).event.case;
      if (last === 'progress') continue;
      if (last !== 'started') return;
      pass(2);
      if (next === 'a write') await app.write([set('app/dev', { A: '2' })]);
    }
  };
  expect([await outcomeOf(follow()), last].join()).toMatch(/^token-expired|ended$/);
});
