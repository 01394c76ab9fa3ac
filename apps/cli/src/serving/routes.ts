import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

import { exportFormats, FormatError } from '@env-cli/formats';
import {
  contentTypeOf,
  environmentNameOf,
  frozenHeader,
  selectionOf,
  stateHeaders,
  valuesBody,
  valuesPath,
  waitForm,
  waitMsOf,
} from '@env-cli/http-api/values-contract';

import { cacheWait } from '../consuming/cache-wait.ts';
import { checkCodeVariables, type CodeVariableRule } from '../consuming/code-variables.ts';
import type { NoValues, ServedEnvironment, ServedPrefix, Values } from '../consuming/served.ts';
import { CliError } from '../errors/cli-error.ts';
import { pollsMax, type LongPolls } from './long-polls.ts';
import { requestProblem } from './request-guard.ts';

/** What one address serves. */
export interface Site {
  /** Null: only probes. */
  readonly environments: readonly ServedEnvironment[] | null;
  readonly prefixes?: readonly ServedPrefix[];
  /** Without them, no request waits. */
  readonly polls?: LongPolls;
  readonly password: string | null;
  readonly isReady: () => boolean;
  /** Defaults to no refusals. */
  readonly codeVariables?: CodeVariableRule;
  /** The longest wait for the cache. Defaults to 1 s. */
  readonly cacheWaitMs?: number;
}

export interface Reply {
  readonly status: number;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Keeps a stored tag from confirming a guess at a secret. */
const tagKey = randomBytes(32);
const json = { 'content-type': 'application/json' } as const;
const statusByKind: Readonly<Record<NoValues['kind'], number>> = { waiting: 503, expired: 503, denied: 403, missing: 404 };

/** An error also has the `reason` that a member or an SDK reports for the same cause. */
const reasonByCode = {
  'bad-request': 'INVALID_FIELD',
  'request-refused': 'REQUEST_REFUSED',
  denied: 'ACCESS_DENIED',
  'not-served': 'PATH_NOT_FOUND',
  missing: 'ENVIRONMENT_NOT_FOUND',
  'missing-variable': 'VARIABLE_NOT_FOUND',
  'unfit-format': 'FORMAT_UNFIT',
  'code-variables': 'VARIABLES_INVALID',
  'too-many-waits': 'TOO_BUSY',
  waiting: 'UNREACHABLE',
  expired: 'UNREACHABLE',
  internal: 'INTERNAL',
} as const;

type ErrorCode = keyof typeof reasonByCode;

export function errorReply(status: number, code: ErrorCode, message: string): Reply {
  const reason = status === 405 ? 'REQUEST_UNSUPPORTED' : reasonByCode[code];
  return { status, body: `${JSON.stringify({ code, message, reason })}\n`, headers: json };
}

/** `left` aborts when the client closes its connection. */
export async function replyTo(
  { method, url = '', headers }: Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
  site: Site,
  left?: AbortSignal,
): Promise<Reply> {
  if (method !== 'GET' && method !== 'HEAD')
    return { ...errorReply(405, 'bad-request', 'the agent only reads. Use GET'), headers: { ...json, allow: 'GET, HEAD' } };
  const [path = ''] = url.split('?');
  if (path === '/livez') return { status: 200, body: 'alive\n' };
  if (path === '/readyz') return site.isReady() ? { status: 200, body: 'ready\n' } : { status: 503, body: 'not ready\n' };
  if (site.environments === null) return errorReply(404, 'not-served', 'this address serves only /readyz and /livez');
  const query = new URLSearchParams(url.slice(path.length));
  const waitMs = waitMsOf(query.get('wait') ?? '0');
  query.delete('wait');
  if (waitMs === null) return errorReply(400, 'bad-request', `?wait= must be ${waitForm}`);
  const name = environmentNameOf(path);
  const known = (headers['if-none-match'] ?? '').split(',').map((tag) => tag.trim().replace(/^W\//, ''));
  const { polls } = site;
  for (const untilMs = performance.now() + waitMs; ;) {
    // The password can change during a wait.
    const problem = requestProblem(headers, site.password);
    if (problem !== null) return errorReply(403, 'request-refused', problem);
    const count = polls?.count;
    const reply = await environmentReply(name, query, site, 'x-env-cli' in headers);
    if (reply.status !== 200) return reply;
    const etag = tagOf(reply);
    const tagged = { ...reply, headers: { ...reply.headers, etag } };
    if (!known.includes(etag) && !known.includes('*')) return tagged;
    const leftMs = untilMs - performance.now();
    if (polls === undefined || leftMs <= 0 || left?.aborted === true) return { ...tagged, status: 304, body: '' };
    if (polls.isFull)
      return errorReply(429, 'too-many-waits', `${pollsMax} requests are waiting. Try again later, or omit ?wait=`);
    if (polls.count === count) await polls.wait(name, leftMs, left);
  }
}

/** The content decides, because revisions differ between regions. */
function tagOf({ body, headers = {} }: Reply): string {
  const hash = createHmac('sha256', tagKey).update(body).digest('base64url').slice(0, 22);
  return frozenHeader in headers ? `"${hash}-frozen"` : `"${hash}"`;
}

/** `isFromSdk`: the SDKs for Python and Go take any age as an outage, as they do at a member. */
async function environmentReply(name: string, query: URLSearchParams, site: Site, isFromSdk: boolean): Promise<Reply> {
  const [environments, prefixes] = [site.environments ?? [], site.prefixes ?? []];
  const served =
    environments.find((each) => each.name === name)?.served ??
    prefixes.find((each) => name.startsWith(each.prefix))?.servedOf(name);
  if (served === undefined) {
    const names = [...environments.map((each) => each.name), ...prefixes.map((each) => `${each.prefix}NAME`)];
    return errorReply(404, 'not-served', `the agent serves ${names.map((each) => valuesPath + each).join(', ')}`);
  }
  if (served.kind !== 'values') return errorReply(statusByKind[served.kind], served.kind, `${name}: ${served.why}`);
  if (served.saving !== undefined) await cacheWait(served.saving, site.cacheWaitMs);
  const values = isFromSdk && served.isFollowing === true ? { ...served, ageMs: 0 } : served;
  return await valuesReply(name, values, query, site.codeVariables ?? {});
}

async function valuesReply(
  environment: string,
  { variables, revision, source, ageMs, frozen }: Values,
  query: URLSearchParams,
  rule: CodeVariableRule,
): Promise<Reply> {
  const selection = selectionOf(query);
  if (typeof selection === 'string')
    return errorReply(400, 'bad-request', `use either ?variable=NAME or ?format= with one of ${exportFormats.join(', ')}`);
  const headers = {
    ...stateHeaders(revision, frozen),
    'content-type': contentTypeOf(selection),
    'x-env-cli-source': source,
    age: String(Math.floor(ageMs / 1000)),
  };
  const { variable } = selection;
  try {
    if (variable === null && rule.refuseCodeVariables === true) checkCodeVariables(environment, variables, rule);
    const body = await valuesBody(variables, selection);
    return body === null
      ? errorReply(404, 'missing-variable', `there is no variable ${variable}`)
      : { status: 200, body, headers };
  } catch (error) {
    if (error instanceof FormatError) return errorReply(422, 'unfit-format', error.message);
    if (error instanceof CliError) return errorReply(422, 'code-variables', error.message);
    throw error;
  }
}
