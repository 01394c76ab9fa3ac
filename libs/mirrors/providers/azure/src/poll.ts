import { setTimeout as pause } from 'node:timers/promises';

import { type ReadCalls, TargetError } from '@env-cli/outbox';

import { readCall } from './sdk-call.ts';

/** Number of polls, which take about 20 seconds. Key Vault normally needs a few seconds to delete or recover a secret. */
const pollsMax = 14;
const pollMsMin = 100;
const pollMsMax = 2_000;

/** The part of a poller of the SDK that is needed here. */
interface Poller {
  isDone(): boolean;
  poll(options: { readonly abortSignal: AbortSignal }): Promise<void>;
}

/** Waits until a deletion or recovery is complete. Each question is a call of its own, so that the time limit applies to it alone. */
export async function finished(poller: Poller, calls: ReadCalls, doing: string): Promise<void> {
  for (let polls = 0; !poller.isDone(); polls++) {
    if (polls === pollsMax) throw new TargetError('unavailable', `${doing}: the vault needs more time`);
    await readCall(calls, doing, async (abortSignal) => {
      await pause(Math.min(pollMsMax, pollMsMin * 2 ** polls), undefined, { signal: abortSignal });
      await poller.poll({ abortSignal });
    });
  }
}
