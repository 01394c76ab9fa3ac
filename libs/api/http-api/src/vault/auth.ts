import { timestampDate } from '@bufbuild/protobuf/wkt';
import { Access } from '@env-cli/wire';

import { refusal } from '../failure.ts';
import { readBody } from '../listener/request-body.ts';
import { parseObject } from '../methods/bounded-json.ts';
import type { VaultRequest } from './vault-request.ts';

/** The lease that a renewal reports for a token without an end. consul-template treats 0 as an expired lease, and exits. */
const endlessTokenLeaseS = 3_600;

/** The paths below `/v1/auth/`. They check tokens, and never create, extend or revoke one. */
export function serveAuth(request: VaultRequest): Promise<void> {
  const { path, method } = request;
  const isPost = method === 'POST' || method === 'PUT';
  if (path === 'auth/token/lookup-self' && (method === 'GET' || isPost)) return lookUp(request);
  if (path === 'auth/token/revoke-self' && isPost) return revoke(request);
  if (path === 'auth/token/renew-self' && isPost) return renew(request);
  if (path.endsWith('/login') && isPost) return logIn(request);
  const problem = path.startsWith('auth/token/create')
    ? 'env-cli creates no child tokens. Set skip_child_token = true in the provider, or use env-cli token create'
    : 'env-cli has no such login. Use a token, or a login by JWT, Kubernetes or AppRole';
  throw refusal('REQUEST_UNSUPPORTED', problem, 400);
}

async function logIn(request: VaultRequest): Promise<void> {
  const body = await parseObject(await readBody(request.exchange));
  const given = body['jwt'] ?? body['secret_id'];
  // Some clients send the final line break of a file, and then cannot put the returned token into a header.
  request.token = typeof given === 'string' ? given.trim() : '';
  if (request.token === '') throw refusal('INVALID_FIELD', 'jwt or secret_id: must be a token of env-cli or of an issuer');
  const { principal, ttlS } = await identityOf(request);
  return respondWithLease(request, principal, ttlS);
}

/** Reports the remaining time, as Vault does for a token at its maximum lifetime. Clients then log in again before the end. */
async function renew(request: VaultRequest): Promise<void> {
  const { principal, ttlS } = await identityOf(request);
  return respondWithLease(request, principal, ttlS === 0 ? endlessTokenLeaseS : ttlS);
}

function respondWithLease(request: VaultRequest, principal: string, ttlS: number): Promise<void> {
  return request.respond({
    auth: {
      client_token: request.token,
      accessor: '',
      policies: [],
      metadata: { principal },
      lease_duration: ttlS,
      // Spring repeats a login only after a renewal.
      renewable: ttlS > 0,
    },
  });
}

async function lookUp(request: VaultRequest): Promise<void> {
  const { principal, end, ttlS } = await identityOf(request);
  return request.respond({
    // `vault login` stores the id as its token.
    data: {
      id: request.token,
      type: 'service',
      display_name: principal,
      policies: [],
      ttl: ttlS,
      expire_time: end,
      renewable: ttlS > 0,
    },
  });
}

/** Clients call it after their work, but the token of their login is the credential that they need for the next one. */
async function revoke(request: VaultRequest): Promise<void> {
  await identityOf(request);
  return request.respond({ warnings: ['The token is still valid. To end a token of env-cli, use env-cli token delete.'] });
}

/** A `ttlS` of 0 means that the token never ends. */
async function identityOf(request: VaultRequest): Promise<{ principal: string; end: Date | null; ttlS: number }> {
  const { principal, expireTime } = await request.call(Access.method.whoAmI, {});
  if (expireTime === undefined) return { principal, end: null, ttlS: 0 };
  const end = timestampDate(expireTime);
  return { principal, end, ttlS: Math.max(1, Math.floor((end.getTime() - Date.now()) / 1_000)) };
}
