import { EnvCliError, type Reason, type Watch, type WatchRequest } from '@env-cli/client';

import { changeEvents } from './change-events.ts';
import { type Event, type GapCause, gapEvent } from './event.ts';
import type { RequestSource } from './request-source.ts';
import { isDenial, isFolder, recover, reportFailure, type SourceContext } from './source.ts';

/** The errors after which a resume token never works again. */
const gapCauses: Partial<Record<Reason, GapCause>> = {
  COMPACTED: 'compacted',
  EPOCH_CHANGED: 'restored',
  TOKEN_FOREIGN: 'restored',
  TOKEN_MALFORMED: 'state-damaged',
  TOKEN_MISMATCH: 'state-damaged',
};

/** Follows the changes of the scope. Until the cluster has accepted a watch and `onStarted` was called, a refusal ends the program. */
export async function followChanges(context: SourceContext, requests: RequestSource, onStarted: () => void): Promise<void> {
  const { client, scope, queue, health, signal, now } = context;
  const watch = (options: WatchRequest): Watch =>
    client.environments.watch({ ...(isFolder(scope) ? { prefix: scope } : { name: scope }), signal, ...options });
  let resumeToken = context.start.changes;
  let gaps: readonly Event[] = [];
  let hasStarted = false;
  for (let failures = 1; !signal.aborted; failures++) {
    try {
      if (resumeToken === '') {
        resumeToken = await newestToken(watch({}));
        await queue.add('changes', gaps, resumeToken);
      }
      const updates = watch({
        resumeToken,
        // Without progress, the position of a quiet scope would fall behind a compaction.
        progress: true,
        onInterrupted: (error) => reportFailure(context, 'changes', error),
        onResumed: () => health.worked('changes'),
      });
      await updates.started;
      [hasStarted, failures] = [true, 1];
      health.worked('changes');
      onStarted();
      for await (const update of updates) {
        const changes = update.kind === 'changes' ? update.changes : [];
        await requests.precede(changes);
        const events = changeEvents(changes, now(), (change) => requests.hasReported(change));
        await queue.add('changes', events, update.resumeToken);
        ({ resumeToken } = update);
      }
    } catch (error) {
      if (!(error instanceof EnvCliError)) throw error;
      const cause = resumeToken === '' ? undefined : gapCauses[error.reason];
      if (cause !== undefined) {
        [gaps, resumeToken] = [[gapEvent(cause, resumeToken, now())], ''];
        context.log(gaps[0]!.text);
      } else if (!hasStarted && (isDenial(error) || error.code === 'INVALID_ARGUMENT' || error.reason === 'NOT_HOME'))
        throw error;
      else await recover(context, 'changes', error, failures);
    }
  }
}

/** This needs its own watch, because the token of a watch can already be after events that it has buffered. */
async function newestToken(watch: Watch): Promise<string> {
  await watch.started;
  await watch.return();
  return watch.resumeToken;
}
