import { create, type MessageInitShape } from '@bufbuild/protobuf';
import {
  type ChangeRequestsSubmitResponse,
  type ConditionSchema,
  type OperationSchema,
  SessionWriteSchema,
  type WriteRequest,
  WriteRequestSchema,
  type WriteResponse,
} from '@env-cli/wire/messages';

import { pause } from '../base/browser-state.ts';
import { namespace } from '../base/place.ts';
import { Store } from '../base/store.ts';
import { api } from './clients.ts';
import type { Shown } from './environments.ts';
import { isTemporary, problemOf } from './problem.ts';
import { requestAction, rereadProtections } from './protections.ts';
import { queries } from './queries.ts';
import { rereadRequests } from './requests.ts';

export type OperationInit = MessageInitShape<typeof OperationSchema>;
export type ActionInit = NonNullable<OperationInit['action']>;
export type ConditionInit = MessageInitShape<typeof ConditionSchema>;

export interface Write {
  readonly operations: OperationInit[];
  readonly conditions: ConditionInit[];
  readonly reason: string;
  /** The region whose revisions the conditions have. Empty for this one. */
  readonly home: string;
  /** Whether dependents that cannot be resolved are frozen, in place of a refusal. */
  readonly freezes?: boolean;
  /** Whether the write is refused unless all dependents change in its revision. */
  readonly atomic?: true;
  /** Whether the write is submitted for approval. It must agree with the title of the button that the user has chosen. */
  readonly isRequest: boolean;
  /** Whether the write passes the protections without an approval. */
  readonly isEmergency?: boolean;
}

/** A change had no response, so it can have happened. */
export class UnknownOutcome extends Error {}

/** The result of the last submission, until the next write or edit. */
export const submitted = new Store<ChangeRequestsSubmitResponse | null>(null);

/** Whether the last write was an emergency. It stays until the next write, because a write can lead to another screen. */
export const raisedAlarm = new Store(false);

/** The variables that the member has marked as secrets in the last write. */
export const guessedSecrets = new Store<WriteResponse['marked']>([]);

export function requestOf({ home, freezes, isEmergency, ...content }: Omit<Write, 'isRequest'>): WriteRequest {
  return create(WriteRequestSchema, {
    namespace,
    ...content,
    ...(home === '' ? {} : { home }),
    ...(freezes === true && { freezeDependents: true }),
    ...(isEmergency === true && { emergency: true }),
  });
}

const retryTimeMaxMs = 30_000;
const retryPauseMs = 500;

/** The only way of the console to change an environment. Returns null for a request, whose result is in {@link submitted}. */
export async function write({ isRequest, ...content }: Write): Promise<WriteResponse | null> {
  submitted.set(null);
  raisedAlarm.set(false);
  guessedSecrets.set([]);
  try {
    if (isRequest) {
      submitted.set(await submit(content));
      return null;
    }
    const response = await apply(content);
    raisedAlarm.set(content.isEmergency === true);
    guessedSecrets.set(response.marked);
    return response;
  } catch (error) {
    // A refusal can have a cause that is newer than the preview on screen.
    void queries.invalidateQueries({ queryKey: ['effects'] });
    throw await withNextStep(error, isRequest, content.isEmergency);
  } finally {
    // A write can make requests outdated.
    rereadRequests();
  }
}

const inOtherRegion = (home: string): string =>
  `Nothing was stored. Submit the request in the console of the home region ${home}.`;

/** The advice of the cluster for these refusals is for the command line. If a protection has changed, the button gets its other title. */
async function withNextStep(cause: unknown, isRequest: boolean, isEmergency = false): Promise<unknown> {
  const { reason, metadata } = problemOf(cause);
  const { environment = '', home = '' } = metadata;
  if (reason === 'NOT_HOME' && isRequest) return new Error(inOtherRegion(home), { cause });
  if (reason === 'NOT_HOME' && isEmergency)
    return new Error(`Nothing was saved. Make the emergency write in the console of the home region ${home}.`, { cause });
  if (reason !== 'PROTECTED' && reason !== 'NOT_PROTECTED') return cause;
  const isOffered = await rereadProtections(environment);
  if (isRequest) return new Error(`${environment} is no longer protected. You can make the change without a request.`, { cause });
  // A region without a copy does not know the protection, and a forwarded write is never exempt.
  const next = isOffered ? `Choose “${requestAction}”.` : 'Make the change in the console of its home region.';
  return new Error(`${environment} is protected, and nothing was saved. ${next}`, { cause });
}

/** Stores the write as one request, however often the call is repeated. */
async function submit(content: Omit<Write, 'isRequest'>): Promise<ChangeRequestsSubmitResponse> {
  if (content.home !== '') throw new Error(inOtherRegion(content.home));
  const request = { write: requestOf(content), submissionId: crypto.getRandomValues(new Uint8Array(16)) };
  return await retriedChange(() => api.requests.submit(request), 'The cluster may have stored the request. Check the requests.');
}

/** Sends one write in a session of its own, so that the cluster applies it once, however often it is repeated. */
async function apply(content: Omit<Write, 'isRequest'>): Promise<WriteResponse> {
  const sessionId = crypto.getRandomValues(new Uint8Array(16));
  const request = {
    ...requestOf(content),
    session: create(SessionWriteSchema, { sessionId, sequence: 1n, firstIncomplete: 1n }),
  };
  await retried(() => api.sessions.open({ sessionId }));
  try {
    return await retriedChange(
      () => api.environments.write(request),
      'The cluster may have saved the change. Check the history.',
    );
  } finally {
    // A session that stays open expires.
    api.sessions.close({ sessionId }).catch(() => undefined);
    void queries.invalidateQueries({ queryKey: ['mirrors'] });
    void queries.invalidateQueries({ queryKey: ['links'] });
    // The screen must have the result before the pending changes disappear.
    const changesNames = content.operations.some(({ action }) =>
      action?.case === 'set' ? action.value.createIfAbsent : action?.case !== 'unset',
    );
    await queries.invalidateQueries({
      predicate: ({ queryKey: [kind] }) => kind === 'live' || (kind === 'folder' && changesNames),
    });
  }
}

/** Changes an environment only if it still is as the user has seen it. With `only`, other variables can have changed. */
export function writeIfUnchanged(
  seen: Shown,
  actions: readonly ActionInit[],
  reason: string,
  { freezes = false, isRequest, isEmergency = false }: Pick<Write, 'freezes' | 'isRequest' | 'isEmergency'>,
  only?: readonly string[] | null,
): Promise<WriteResponse | null> {
  const { name: environment, home } = seen;
  return write({
    operations: actions.map((action) => ({ environment, action })),
    conditions: only?.map((name): ConditionInit => ({
      environment,
      demand: {
        case: 'variable',
        value: { name, demand: { case: 'modifyRevision', value: seen.variables.get(name)?.modifyRevision ?? 0n } },
      },
    })) ?? [{ environment, demand: { case: 'modifyRevision', value: seen.modifyRevision } }],
    reason,
    home,
    freezes,
    isRequest,
    isEmergency,
  });
}

/** Like {@link retried}. If an attempt had no response, a later failure starts with `doubt`. */
async function retriedChange<Result>(call: () => Promise<Result>, doubt: string): Promise<Result> {
  let mayBeApplied = false;
  try {
    return await retried(() =>
      call().catch((error: unknown) => {
        mayBeApplied ||= ['OUTCOME_UNKNOWN', 'CONNECTION_LOST'].includes(problemOf(error).reason ?? '');
        throw error;
      }),
    );
  } catch (error) {
    const { reason, message } = problemOf(error);
    if (!mayBeApplied || reason === 'CONDITION_FAILED' || reason === 'REPLAYED_REFUSAL') throw error;
    throw new UnknownOutcome(`${doubt} The last attempt failed: ${message}`, { cause: error });
  }
}

async function retried<Result>(call: () => Promise<Result>): Promise<Result> {
  const deadlineMs = Date.now() + retryTimeMaxMs;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isTemporary(error) || Date.now() > deadlineMs) throw error;
      await pause(retryPauseMs);
    }
  }
}
