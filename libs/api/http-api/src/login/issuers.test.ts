import { expect, test } from '@jest/globals';
import { Configuration } from 'openid-client';

import { Issuers, scopeParameters } from './issuers.ts';

const google = { scope: 'openid email', access_type: 'offline', prompt: 'consent' };

test.each([
  ['https://accounts.google.com', ['email'], google],
  ['https://accounts.google.com', ['offline_access', 'email'], google],
  ['https://issuer.test', ['email'], { scope: 'openid email' }],
  ['https://issuer.test', ['offline_access'], { scope: 'openid offline_access', prompt: 'consent' }],
])('a login at %s with the scopes %j has the parameters %j', (issuer, scopes, parameters) => {
  expect(scopeParameters(new Configuration({ issuer }, 'client'), scopes)).toEqual(parameters);
});

const isBusy = (call: Promise<unknown>): Promise<boolean> =>
  call.then(
    () => false,
    ({ message }: Error) => message.includes('logins wait'),
  );

test('the logins of strangers lock out neither another address nor the refresh of a login', async () => {
  const issuers = new Issuers('https://cluster.test/ui/callback');
  // The address is refused before any request is sent.
  const issuer = { name: 'corp', url: 'http://127.0.0.1', clientId: 'a', clientSecret: '', scopes: [], ca: '' };
  const startAt = (address: string, length: number): Promise<boolean>[] =>
    Array.from({ length }, () => isBusy(issuers.start(issuer, address)));
  const calls = [
    startAt('a', 17),
    startAt('b', 16),
    startAt('c', 16),
    startAt('d', 16),
    startAt('e', 1),
    [isBusy(issuers.refresh(issuer, 'token'))],
  ];
  const busyCounts = calls.map(async (each) => (await Promise.all(each)).filter(Boolean).length);
  expect(await Promise.all(busyCounts)).toEqual([1, 0, 0, 0, 1, 0]);
});
