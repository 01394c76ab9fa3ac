import { once } from 'node:events';

import type { Environment, Live, Reason } from '@env-cli/client';

import { withdrawalOf } from '../../consuming/served.ts';
import type { FrozenNotices } from '../../output/frozen-notices.ts';
import { revealedVariables, type Source, type SourceListener } from './source.ts';

/** After these errors, the live environment reads again at once, so that updates do not stop. */
const harmlessReasons: ReadonlySet<Reason> = new Set(['EPOCH_CHANGED', 'REVISION_IN_FUTURE', 'RIGHTS_CHANGED', 'COMPACTED']);

interface LiveSourceOptions {
  /** The live environment has a handover, and so reads at the home while this region has no copy. */
  readonly pollsHome?: boolean;
  /** The state for the first start of the command. */
  readonly first?: Environment | undefined;
}

/** The live environment must be ready. */
export function liveSource(
  live: Live<unknown>,
  frozen: FrozenNotices,
  { pollsHome = false, first }: LiveSourceOptions = {},
): Source {
  let isFollowed = false;
  frozen.update(live.environment);
  live.onChange(() => frozen.update(live.environment));
  return {
    name: live.name,
    get variables() {
      return revealedVariables(live.name, (isFollowed ? live.environment : (first ?? live.environment)).variables);
    },
    get revision() {
      return live.status.revision;
    },
    follow: (listener) => {
      isFollowed = true;
      return follow(live, listener, pollsHome);
    },
  };
}

async function follow(live: Live<unknown>, listener: SourceListener, pollsHome: boolean): Promise<never> {
  const { signal } = listener;
  let isDeletionReported = false;
  let wasDenied = false;
  const report = (): void => {
    if (signal.aborted) return;
    const { state, problem, deleted } = live.status;
    if (state === 'following' || (pollsHome && problem?.offeredHome !== undefined)) listener.onResumed();
    else if (problem !== null && !harmlessReasons.has(problem.reason)) listener.onStopped(problem);
    // A revocation also sets `deleted`, and an outage can replace it as the problem.
    wasDenied = state !== 'following' && (wasDenied || withdrawalOf(problem)?.kind === 'denied');
    if (wasDenied) return;
    if (deleted && !isDeletionReported) listener.onDeleted();
    isDeletionReported = deleted;
  };
  live.onStatus = report;
  live.onChange(({ kind }) => {
    if (kind === 'values') listener.onChange();
    // The status names a revocation only after this event.
    queueMicrotask(report);
  });
  // The environment can have changed during the start of the command.
  listener.onChange();
  report();
  await once(signal, 'abort');
  throw signal.reason;
}
