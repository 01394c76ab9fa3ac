import { create, type MessageInitShape } from '@bufbuild/protobuf';
import {
  type ConditionSchema,
  type Operation,
  type OperationSchema,
  SessionWriteSchema,
  type WriteRequest,
  WriteRequestSchema,
  type WriteResponse,
} from '@env-cli/wire/messages';

import { pause } from '../base/browser-state.ts';
import { namespace } from '../base/place.ts';
import { api } from './clients.ts';
import type { Shown } from './environments.ts';
import { isTemporary, problemOf } from './problem.ts';
import { queries } from './queries.ts';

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
}

/** Earlier members refuse fields that they do not know, so the request has only those that it needs. */
export function requestOf({ home, freezes, ...content }: Write): WriteRequest {
  return create(WriteRequestSchema, {
    namespace,
    ...content,
    ...(home === '' ? {} : { home }),
    ...(freezes === true && { freezeDependents: true }),
  });
}

const retryTimeMaxMs = 30_000;
const retryPauseMs = 500;

/** Sends one write in a session of its own, so that the cluster applies it once, however often it is repeated. */
export async function write(content: Write): Promise<WriteResponse> {
  const sessionId = crypto.getRandomValues(new Uint8Array(16));
  const request = {
    ...requestOf(content),
    session: create(SessionWriteSchema, { sessionId, sequence: 1n, firstIncomplete: 1n }),
  };
  await retried(() => api.sessions.open({ sessionId }));
  let mayBeApplied = false;
  try {
    // A member of level 2 would store an empty value. This preview succeeds only in a cluster that can have no such member.
    if (request.operations.some(hasTemplate)) await retried(() => api.environments.preview({ write: request }));
    return await retried(() =>
      api.environments.write(request).catch((error: unknown) => {
        mayBeApplied ||= ['OUTCOME_UNKNOWN', 'CONNECTION_LOST'].includes(problemOf(error).reason ?? '');
        throw error;
      }),
    );
  } catch (error) {
    const { reason, message } = problemOf(error);
    // A refusal can have a cause that is newer than the preview on screen.
    void queries.invalidateQueries({ queryKey: ['effects'] });
    if (!mayBeApplied || reason === 'CONDITION_FAILED' || reason === 'REPLAYED_REFUSAL') throw error;
    throw new Error(`The cluster may have saved the change. Check the history. The last attempt failed: ${message}`, {
      cause: error,
    });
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

/** Changes an environment only if it still is as the user has seen it. */
export function writeIfUnchanged(
  seen: Shown,
  actions: readonly ActionInit[],
  reason: string,
  { freezes } = { freezes: false },
): Promise<WriteResponse> {
  const { name: environment, home } = seen;
  return write({
    operations: actions.map((action) => ({ environment, action })),
    conditions: [{ environment, demand: { case: 'modifyRevision', value: seen.modifyRevision } }],
    reason,
    home,
    freezes,
  });
}

function hasTemplate({ action }: Operation): boolean {
  return action.case === 'set' && action.value.variables.some(({ template }) => template !== undefined);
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
