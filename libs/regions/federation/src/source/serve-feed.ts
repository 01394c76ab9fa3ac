import { placedById } from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import type { RequestOf, ResponseOf } from '../messages.ts';
import type { Freshness, Received } from '../ports.ts';
import { RegionError } from '../region-error.ts';
import { requireRegionLevel } from '../region-level.ts';
import { FeedCursor } from './feed-cursor.ts';
import { FeedStop } from './sent-changes.ts';

/** The shortest time between two messages without changes. Strong reads at a copy wait for them, and each costs the copy a sync. */
const progressMs = 25;
/** The longest time between two messages. It is also the precision of a delay. */
const heartbeatMs = 1_000;
/** The shortest pause after a read, so that changes share messages. The receiver's cost of a message grows with the placements. */
const pauseMsMin = 4;
/** No read waits for a feed without names. */
const namelessPauseMs = 250;
const pauseMsPerPlacement = 0.05;
/** The pause after a long read, as a share of its time. All calls of clients that arrived meanwhile run before the next read. */
const pauseShare = 0.25;

/** Sends the changes and states of placements to another region, as fast as it reads them. */
export async function* serveFeed(
  local: LocalRegion,
  { peer, body }: Received<RequestOf<'feed'>>,
  signal: AbortSignal,
): AsyncGenerator<ResponseOf<'feed'>> {
  requireRegionLevel(peer.name, body);
  if (body.placements.length === 0) throw new RegionError('rejected', 'a feed must name a placement');
  const { clock } = local.ports;
  const cursor = new FeedCursor(local.ports, peer, body);
  let sent = { position: cursor.position, atMs: -Infinity };
  try {
    // The receiver can know more than a member that lags.
    for (let freshness: Freshness = 'strong'; ; freshness = 'recent') {
      const { appliedCount } = local;
      const { messages, next, workMs } = await local.read(freshness, (federation, tables) => {
        const startMs = clock.monotonicMs();
        return { ...cursor.step(federation, tables), workMs: clock.monotonicMs() - startMs };
      });
      const { position } = cursor;
      const dueInMs = (): number => sent.atMs + (position > sent.position ? progressMs : heartbeatMs) - clock.monotonicMs();
      if (messages.length > 0 || next === 'end' || dueInMs() <= 0) {
        yield* messages.length > 0 ? messages : [{ kind: 'changes', position, changes: [] } as const];
        sent = { position, atMs: clock.monotonicMs() };
      }
      if (next === 'end') return;
      await local.pause(
        Math.max(
          workMs * pauseShare,
          cursor.hasNames ? pauseMsMin : namelessPauseMs,
          body.placements.length * pauseMsPerPlacement,
        ),
        signal,
      );
      if (next === 'idle') await local.advanced(appliedCount, Math.max(0, dueInMs()), signal);
    }
  } catch (error) {
    if (!(error instanceof FeedStop)) throw error;
    const { id, problem } = error;
    const placed = await local.read('any', (federation) => federation && placedById(federation, id));
    if (placed !== null) local.ports.report({ kind: 'stopped', region: peer.name, scope: placed.placement, problem });
    yield { kind: 'stop', id, problem };
  }
}
