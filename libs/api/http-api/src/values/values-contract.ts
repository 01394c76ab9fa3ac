// What `GET /v1/environments/NAME` of a member and of the agent have in common.
import { type ExportFormat, exportFormats, formatExport, type RevealedVariable } from '@env-cli/formats';
import { parseDurationMs } from '@env-cli/support';

import { limits } from '../limits.ts';

export const valuesPath = '/v1/environments/';

/** Accompanies the values of a frozen environment. A freeze and its end change the tag, so a 304 needs no such header. */
export const frozenHeader = 'x-env-cli-frozen';

export const waitForm: string = `a number of seconds up to ${limits.waitMsMax / 1_000}, or a duration such as 60s`;

/** Parses the parameter `wait`. Returns null if it does not have {@link waitForm}. */
export function waitMsOf(text: string): number | null {
  const waitMs = /^\d+$/.test(text) ? Number(text) * 1_000 : parseDurationMs(text);
  return waitMs !== null && waitMs <= limits.waitMsMax ? waitMs : null;
}

/** Generated clients encode the slashes of a name. Empty for another path. */
export function environmentNameOf(path: string): string {
  return path.startsWith(valuesPath) ? path.slice(valuesPath.length).replaceAll(/%2F/gi, '/') : '';
}

export interface Selection {
  /** Null for all variables. */
  readonly variable: string | null;
  readonly format: ExportFormat;
}

/** Parses `variable` and `format`. Returns the problem if a parameter is repeated, or is neither these nor one of `otherKeys`. */
export function selectionOf(parameters: URLSearchParams, otherKeys: readonly string[] = []): Selection | string {
  const keys = ['format', 'variable', ...otherKeys];
  // A misspelt request for one variable must not return all secrets.
  for (const key of parameters.keys()) {
    if (!keys.includes(key)) return `each parameter: must be one of ${keys.join(', ')}`;
    if (parameters.getAll(key).length > 1) return `${key}: must be set once, and not be empty`;
  }
  const variable = parameters.get('variable');
  if (variable !== null && parameters.has('format')) return 'format: must be absent if variable is set';
  const format = exportFormats.find((each) => each === (parameters.get('format') ?? 'json'));
  return format === undefined ? `format: must be one of ${exportFormats.join(', ')}` : { variable, format };
}

/** Null if the selected variable is missing. Rejects with a `FormatError` if the format cannot express a variable. */
export async function valuesBody(
  variables: readonly RevealedVariable[],
  { variable, format }: Selection,
): Promise<string | null> {
  return variable === null
    ? await formatExport(variables, format)
    : (variables.find(({ name }) => name === variable)?.value ?? null);
}

export function contentTypeOf({ variable, format }: Selection): string {
  return variable === null && format === 'json' ? 'application/json' : 'text/plain; charset=utf-8';
}

/** The values of a mirror have no revision. */
export function stateHeaders(revision: number | bigint | null, frozen: boolean | undefined): Record<string, string> {
  return { ...(revision !== null && { 'x-env-cli-revision': String(revision) }), ...(frozen && { [frozenHeader]: 'true' }) };
}
