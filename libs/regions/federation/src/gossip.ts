import { type Federation, otherRegions, type Region, standingOf } from '@env-cli/regions';

import type { LocalRegion } from './local-region.ts';
import type { RequestOf, ResponseOf } from './messages.ts';
import type { Received } from './ports.ts';
import { attempt } from './receiver/task-set.ts';
import { askRegion, destinationOf, envelopeOf } from './region-calls.ts';
import { orError, RegionError } from './region-error.ts';
import { admitRegion } from './source/admission.ts';

/** Runs on each member until `signal` aborts, because another region can call any of them. */
export async function runGossip(local: LocalRegion, signal: AbortSignal): Promise<void> {
  const { clock, gossipIntervalMs } = local.ports;
  const asked = new Map<number, Promise<void>>();
  while (!signal.aborted) {
    await attempt(local, 'gossip', signal, async () => {
      await local.pause(gossipIntervalMs, signal);
      const federation = await local.federation('any');
      const regions = federation !== null && standingOf(federation) === 'active' ? otherRegions(federation) : [];
      const askedMs = clock.monotonicMs();
      local.gossip.beginRound(
        regions.map(({ number }) => number),
        askedMs,
      );
      for (const region of regions.filter(({ number }) => !asked.has(number))) {
        // A signal warns of more than ten listeners.
        const call = attempt(local, 'gossip', signal, () => ask(local, federation!, region, askedMs, AbortSignal.any([signal])));
        asked.set(
          region.number,
          call.finally(() => asked.delete(region.number)),
        );
      }
    });
  }
  await Promise.all(asked.values());
}

async function ask(
  local: LocalRegion,
  federation: Federation,
  region: Region,
  askedMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = local.ports;
  const response = await orError(askRegion(local, destinationOf(region), 'gossip', envelopeOf(federation, region), signal));
  // The detector notices the missing response, and the leader logs the cause.
  if (!(response instanceof RegionError))
    local.gossip.receive(region.number, response.body, { askedMs, nowMs: clock.monotonicMs(), wallMs: clock.wallMs() });
}

/** A member without a quorum does not respond, because its region can be lost. */
export async function serveGossip(
  local: LocalRegion,
  { peer, body }: Received<RequestOf<'gossip'>>,
): Promise<ResponseOf<'gossip'>> {
  admitRegion(await local.federation('recent'), body, peer);
  const { clock } = local.ports;
  return local.gossip.gossip(clock.monotonicMs(), clock.wallMs());
}
