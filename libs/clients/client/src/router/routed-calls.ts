import type { ReadOptions, WriteOptions } from '../calls/options.ts';
import type { WriteAnswer } from '../environments/environment-calls.ts';
import type { Environments } from '../environments/environments.ts';
import { EnvCliError } from '../errors/error.ts';
import { asError } from '../live/failure-rule.ts';
import type { Scope, Shown } from './region-link.ts';
import { optionsOf, type Attempt, type Routing } from './routing.ts';

export type WriteRequest = Parameters<Environments['write']>[0];

/** The region was restored or replaced. */
const staleTokenReasons: ReadonlySet<string> = new Set(['EPOCH_CHANGED', 'TOKEN_AHEAD', 'TOKEN_FOREIGN']);

/** Reads in one region. A read of an unchanged environment needs no other call. */
export async function readIn<T>(
  routing: Routing,
  attempt: Attempt,
  scope: Scope,
  options: ReadOptions,
  read: (options: ReadOptions) => Promise<readonly [T, Shown]>,
): Promise<T> {
  const newest = options.token === undefined ? routing.shortcut(attempt.link, scope) : null;
  const token = newest?.token;
  const visit =
    newest === null
      ? await routing.enter(attempt, scope, options.token)
      : { known: routing.seen.of(scope), metUpTo: routing.seen.stamp, location: newest, options: { token: newest.token } };
  try {
    const [result, shown] = await read({ ...options, ...visit.options, ...optionsOf(attempt.bounds) });
    const isKnown =
      token !== undefined && shown.home === undefined && shown.revision > 0 && shown.revision === visit.known?.visit?.revision;
    // A past state does not show that the region has reached the marks.
    if (!isKnown && (options.revision ?? 0) === 0) await routing.leave(attempt, scope, visit, shown);
    return result;
  } catch (error) {
    const { reason } = asError(error);
    if (reason === 'ENVIRONMENT_NOT_FOUND' && (options.revision ?? 0) === 0)
      await routing.leave(attempt, scope, visit, { revision: 0, isMissing: true });
    if (token === undefined || !staleTokenReasons.has(reason)) throw error;
    attempt.link.newest = null;
    return await readIn(routing, attempt, scope, options, read);
  }
}

/** Writes in one region. The calls before it find a lost region while the write can still go to another one. */
export async function writeIn(
  routing: Routing,
  attempt: Attempt,
  scopes: readonly Scope[],
  request: WriteRequest,
  options: WriteOptions,
): Promise<WriteAnswer> {
  const { link, bounds } = attempt;
  const visits = await Promise.all(scopes.map((scope) => routing.enter(attempt, scope)));
  const answer = await link.client.environments.write(request, { ...options, ...optionsOf(bounds) });
  const needsHome = answer.revision === 0 || answer.header.home !== undefined;
  for (const [at, { location }] of visits.entries()) {
    const marks = needsHome ? {} : { [location.region]: answer.revision };
    routing.seen.add({
      ...scopes[at]!,
      marks,
      needsHome,
      epochs: location.epochs,
      local: location.local,
      servedBy: [link.name],
      histories: { [link.name]: location.history },
    });
  }
  return answer;
}

/** Whether a write means something else in another region. */
export function belongsToRegion({ operations, conditions = [] }: WriteRequest): boolean {
  return [...operations, ...conditions].some((part) => {
    const updates = 'variables' in part ? Object.values(part.variables ?? {}) : [];
    return (
      ('revision' in part && part.revision !== 0) || updates.some((update) => typeof update === 'object' && 'sealed' in update)
    );
  });
}

export function regionMissing(): EnvCliError {
  return new EnvCliError({
    reason: 'INVALID_FIELD',
    message: 'a revision or a sealed value belongs to one region, and the call names none',
    next: 'Set the option `region` to that of the result that you have it from.',
  });
}
