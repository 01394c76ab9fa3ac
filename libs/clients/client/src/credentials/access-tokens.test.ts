import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { AccessTokens } from './access-tokens.ts';

let tokens: AccessTokens | null = null;
beforeEach(() => void jest.useFakeTimers({ now: 0 }));
afterEach(() => {
  tokens?.close();
  jest.useRealTimers();
});

/** A JSON Web Token that ends at a time in seconds. */
const jwtUntil = (exp: number) => `e30.${Buffer.from(JSON.stringify({ exp })).toString('base64url')}.x`;
const sentBy = (of: AccessTokens) => of.metadata().get('authorization');

test('the next token is requested after two thirds of the validity period', async () => {
  let exp = 600;
  tokens = new AccessTokens(async () => jwtUntil(exp));
  const renewed = jest.fn();
  tokens.onRenewed(renewed);
  await tokens.ready();
  exp = 1_200;
  await jest.advanceTimersByTimeAsync(399_000);
  expect(sentBy(tokens)).toEqual([`Bearer ${jwtUntil(600)}`]);
  await jest.advanceTimersByTimeAsync(2_000);
  expect(sentBy(tokens)).toEqual([`Bearer ${jwtUntil(1_200)}`]);
  expect(renewed).toHaveBeenCalledTimes(2);
});

test('a source that fails, or still returns the old token, is asked again before the token ends', async () => {
  const results = [jwtUntil(600), new Error('away'), jwtUntil(600), jwtUntil(1_200)];
  tokens = new AccessTokens(async () => {
    const result = results.shift()!;
    if (result instanceof Error) throw result;
    return result;
  });
  await tokens.ready();
  await jest.advanceTimersByTimeAsync(410_000);
  expect(results).toEqual([]);
  expect(tokens.generation).toBe(2);
});

test.each([
  [' \n', 'the source returned no token'],
  ['Bearer envcli_1', 'the token contains white space, so the source must contain more than the token'],
  ['envcli_1\0', 'the token contains characters that are not printable ASCII'],
])('the text %j is no token, and the error names the cause', async (text, cause) => {
  tokens = new AccessTokens(async () => text);
  await expect(tokens.ready()).rejects.toMatchObject({ reason: 'TOKEN_UNAVAILABLE', message: `no access token: ${cause}` });
});

test.each(['envcli_1\n', 'envcli_1\r\n', ' envcli_1 ', '\uFEFFenvcli_1'])(
  'white space around the token %j is not sent',
  async (text) => {
    tokens = new AccessTokens(async () => text);
    await tokens.ready();
    expect(sentBy(tokens)).toEqual(['Bearer envcli_1']);
  },
);

test('a refused token is replaced once, even if many calls report it', async () => {
  let calls = 0;
  tokens = new AccessTokens(async () => `envcli_${++calls}`);
  await tokens.ready();
  const replaced = [tokens.replace(1), tokens.replace(1)];
  expect(tokens.isReplacing).toBe(true);
  await Promise.all(replaced);
  await tokens.replace(1);
  expect(tokens.isReplacing).toBe(false);
  expect(sentBy(tokens)).toEqual(['Bearer envcli_2']);
});
