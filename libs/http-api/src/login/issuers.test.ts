import { expect, test } from '@jest/globals';
import { Configuration } from 'openid-client';

import { scopeParameters } from './issuers.ts';

const google = { scope: 'openid email', access_type: 'offline', prompt: 'consent' };

test.each([
  ['https://accounts.google.com', ['email'], google],
  ['https://accounts.google.com', ['offline_access', 'email'], google],
  ['https://issuer.test', ['email'], { scope: 'openid email' }],
  ['https://issuer.test', ['offline_access'], { scope: 'openid offline_access', prompt: 'consent' }],
])('a login at %s with the scopes %j has the parameters %j', (issuer, scopes, parameters) => {
  expect(scopeParameters(new Configuration({ issuer }, 'client'), scopes)).toEqual(parameters);
});
