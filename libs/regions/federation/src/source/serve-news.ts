import { readProgress } from '@env-cli/keyspace';
import { type Directory, directoryFor } from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import type { RequestOf, ResponseOf } from '../messages.ts';
import type { Received } from '../ports.ts';
import { admitRegion, requireFederation } from './admission.ts';

/** The time between two heartbeats. It is the precision of the lag that a region shows. */
const heartbeatMs = 250;
/** The shortest time between two reads of the directory. */
const pauseMs = 20;

const noRecords: Directory = { regions: [], placements: [] };

/** Sends the directory to another region, and then each record that changes. */
export async function* serveNews(
  local: LocalRegion,
  { peer, body }: Received<RequestOf<'news'>>,
  signal: AbortSignal,
): AsyncGenerator<ResponseOf<'news'>> {
  const { clock } = local.ports;
  const first = requireFederation(await local.federation('strong'), body);
  // A region with new addresses or a new number must introduce itself, because no other region can reach it yet.
  if (first.regions.some(({ name, isRemoved }) => name === peer.name && !isRemoved))
    await local.learn({ regions: [{ ...body.region, ...peer }], placements: [] }, peer);

  const sentRecords = new Map<number, string>();
  let sent = { version: 0, atMs: -Infinity };
  for (;;) {
    const { appliedCount } = local;
    const { federation, revision } = await local.read('recent', (state, tables) => ({
      federation: requireFederation(state, body),
      revision: readProgress(tables).revision,
    }));
    const { number, version } = federation;
    if (federation.regions.some(({ name, isRemoved }) => name === peer.name && isRemoved)) {
      // The caller learns of its removal, and of the moves that decide which of its writes are lost.
      yield { number, revision: 0, directory: directoryFor(federation, null) };
      return;
    }
    admitRegion(federation, body, peer);
    if (version !== sent.version || clock.monotonicMs() >= sent.atMs + heartbeatMs) {
      yield {
        number,
        revision,
        directory: version === sent.version ? noRecords : unsent(directoryFor(federation, peer), sentRecords),
      };
      sent = { version, atMs: clock.monotonicMs() };
    }
    await local.pause(pauseMs, signal);
    await local.advanced(appliedCount, Math.max(0, sent.atMs + heartbeatMs - clock.monotonicMs()), signal);
  }
}

/** Omits the placements that the receiver has, and notes the present ones in `sent`. */
function unsent({ regions, placements }: Directory, sent: Map<number, string>): Directory {
  const before = new Map(sent);
  sent.clear();
  for (const { id, prefix, settings, tenure } of placements)
    sent.set(
      id,
      `${prefix} ${settings.stamp} ${tenure.epoch} ${tenure.home} ${tenure.start === null} ${JSON.stringify([tenure.policies, settings.failover])}`,
    );
  return { regions, placements: placements.filter(({ id }) => sent.get(id) !== before.get(id)) };
}
