import type { MessageInitShape } from '@bufbuild/protobuf';
import type { ConditionSchema, OperationSchema, WriteResponse } from '@env-cli/wire/messages';

import { pause } from '../base/browser-state.ts';
import { namespace } from '../base/place.ts';
import { api } from './clients.ts';
import type { Shown } from './environments.ts';
import { isTemporary, problemOf } from './problem.ts';
import { queries } from './queries.ts';

export type OperationInit = MessageInitShape<typeof OperationSchema>;
export type ConditionInit = MessageInitShape<typeof ConditionSchema>;

interface Write {
  readonly operations: OperationInit[];
  readonly conditions: ConditionInit[];
  readonly reason: string;
  /** The region whose revisions the conditions have. Empty for this one. */
  readonly home: string;
}

const retryTimeMaxMs = 30_000;
const retryPauseMs = 500;

/** Sends one write in a session of its own, so that the cluster applies it once, however often it is repeated. */
export async function write({ home, ...content }: Write): Promise<WriteResponse> {
  const sessionId = crypto.getRandomValues(new Uint8Array(16));
  const request = {
    namespace,
    ...content,
    session: { sessionId, sequence: 1n, firstIncomplete: 1n },
    ...(home === '' ? {} : { home }),
  };
  await retried(() => api.sessions.open({ sessionId }));
  let mayBeApplied = false;
  try {
    return await retried(() =>
      api.environments.write(request).catch((error: unknown) => {
        mayBeApplied ||= ['OUTCOME_UNKNOWN', 'CONNECTION_LOST'].includes(problemOf(error).reason ?? '');
        throw error;
      }),
    );
  } catch (error) {
    const { reason, message } = problemOf(error);
    if (!mayBeApplied || reason === 'CONDITION_FAILED' || reason === 'REPLAYED_REFUSAL') throw error;
    throw new Error(`The cluster may have saved the change. Check the history. The last attempt failed: ${message}`, {
      cause: error,
    });
  } finally {
    // A session that stays open expires.
    api.sessions.close({ sessionId }).catch(() => undefined);
    void queries.invalidateQueries({ queryKey: ['mirrors'] });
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
  actions: readonly NonNullable<OperationInit['action']>[],
  reason: string,
): Promise<WriteResponse> {
  const { name: environment, home } = seen;
  return write({
    operations: actions.map((action) => ({ environment, action })),
    conditions: [{ environment, demand: { case: 'modifyRevision', value: seen.modifyRevision } }],
    reason,
    home,
  });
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
