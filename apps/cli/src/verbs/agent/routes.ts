import type { IncomingMessage } from 'node:http';

import { CliError } from '../../errors/cli-error.ts';
import { exportFormats, formatExport } from '../../formats/export-format.ts';
import { checkCodeVariables, type CodeVariableRule } from '../run/code-variables.ts';
import { requestProblem } from './request-guard.ts';
import { formatNamed, type NoValues, type ServedEnvironment, type Values } from './served.ts';

/** What one address serves. */
export interface Site {
  /** Null: only probes. */
  readonly environments: readonly ServedEnvironment[] | null;
  readonly password: string | null;
  readonly isReady: () => boolean;
  /** Defaults to no refusals. */
  readonly codeVariables?: CodeVariableRule;
}

export interface Reply {
  readonly status: number;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const prefix = '/v1/environments/';
const json = { 'content-type': 'application/json' } as const;
const statusByKind: Readonly<Record<NoValues['kind'], number>> = { waiting: 503, expired: 503, denied: 403, missing: 404 };

export function errorReply(status: number, code: string, message: string): Reply {
  return { status, body: `${JSON.stringify({ code, message })}\n`, headers: json };
}

export async function replyTo(
  { method, url = '', headers }: Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
  site: Site,
): Promise<Reply> {
  if (method !== 'GET' && method !== 'HEAD')
    return { ...errorReply(405, 'bad-request', 'the agent only reads. Use GET'), headers: { ...json, allow: 'GET, HEAD' } };
  const [path = ''] = url.split('?');
  if (path === '/livez') return { status: 200, body: 'alive\n' };
  if (path === '/readyz') return site.isReady() ? { status: 200, body: 'ready\n' } : { status: 503, body: 'not ready\n' };
  if (site.environments === null) return errorReply(404, 'not-served', 'this address serves only /readyz and /livez');
  const problem = requestProblem(headers, site.password);
  if (problem !== null) return errorReply(403, 'request-refused', problem);
  const environment = site.environments.find(({ name }) => path === prefix + name || path === prefix + encodeURIComponent(name));
  if (environment === undefined)
    return errorReply(404, 'not-served', `the agent serves ${site.environments.map(({ name }) => prefix + name).join(', ')}`);
  const { name, served } = environment;
  if (served.kind !== 'values') return errorReply(statusByKind[served.kind], served.kind, `${name}: ${served.why}`);
  return await valuesReply(name, served, new URLSearchParams(url.slice(path.length)), site.codeVariables ?? {});
}

async function valuesReply(
  environment: string,
  { variables, revision, source, ageMs }: Values,
  query: URLSearchParams,
  rule: CodeVariableRule,
): Promise<Reply> {
  const keys = [...query.keys()];
  const format = formatNamed(query.get('format') ?? 'json');
  // A misspelt request for one variable must not return all secrets.
  if (format === undefined || keys.length > 1 || keys.some((key) => key !== 'format' && key !== 'variable'))
    return errorReply(400, 'bad-request', `use either ?variable=NAME or ?format= with one of ${exportFormats.join(', ')}`);
  const headers = {
    ...(revision === null ? {} : { 'x-env-cli-revision': String(revision) }),
    'x-env-cli-source': source,
    age: String(Math.floor(ageMs / 1000)),
  };
  const wanted = query.get('variable');
  if (wanted !== null) {
    const found = variables.find(({ name }) => name === wanted);
    return found === undefined
      ? errorReply(404, 'missing-variable', `there is no variable ${wanted}`)
      : { status: 200, body: found.value, headers };
  }
  let code = 'code-variables';
  try {
    if (rule.refuseCodeVariables === true) checkCodeVariables(environment, variables, rule, format);
    code = 'unfit-format';
    return {
      status: 200,
      body: await formatExport(variables, format),
      headers: { ...headers, ...(format === 'json' ? json : {}) },
    };
  } catch (error) {
    if (error instanceof CliError) return errorReply(422, code, error.message);
    throw error;
  }
}
