import { positionOf } from '@env-cli/environments';
import {
  allNames,
  type Copy,
  type CopyProblem,
  delayMsOf,
  type Federation,
  isInside,
  type KnownPlacement,
  type Region,
} from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import type { RequestOf } from '../messages.ts';
import { callRegion, destinationOf, envelopeOf } from '../region-calls.ts';
import { RegionError } from '../region-error.ts';
import { BatchProposer } from './batch-proposer.ts';
import { replaceRange } from './replace-range.ts';

export interface Followed {
  readonly placement: KnownPlacement;
  readonly copy: Copy;
}

/** Copies with the same source and delay. A copy that is being filled is alone. */
export interface Feed {
  readonly federation: Federation;
  readonly source: Region;
  readonly copies: readonly Followed[];
}

/** The target of a planned move takes the last writes without its delay. */
export function delayOf(
  { name, number }: Federation,
  { settings, tenure }: KnownPlacement,
): Pick<RequestOf<'feed'>, 'delayMs' | 'releasedMs'> {
  const delayMs = tenure.home === number ? 0 : delayMsOf(settings, name);
  return { delayMs, releasedMs: delayMs === 0 ? 0 : settings.releasedMs };
}

/** Takes the changes and states of a source until it ends the feed. Records why a copy cannot continue. */
export async function followFeed(local: LocalRegion, feed: Feed, signal: AbortSignal): Promise<void> {
  const proposer = new BatchProposer(
    local,
    feed.copies.map(({ placement, copy }) => ({ placement, token: copy.token })),
  );
  const abort = (): void => proposer.failure.abort(signal.reason);
  signal.addEventListener('abort', abort);
  try {
    await takeMessages(local, feed, proposer);
  } finally {
    signal.removeEventListener('abort', abort);
    await proposer.settled();
    for (const id of new Set(proposer.withoutSpace)) await recordProblem(local, feed, proposer, id, 'no-space');
  }
  proposer.failure.signal.throwIfAborted();
}

async function takeMessages(local: LocalRegion, feed: Feed, proposer: BatchProposer): Promise<void> {
  const { federation, source, copies } = feed;
  const { member, keys, clock } = local.ports;
  const { placement, copy } = copies[0]!;
  // A cut can leave the home outside of the jurisdiction. It must receive no name, so the fill begins again.
  const fill = copy.fill && (isInside(placement.settings, source) ? copy.fill : { ...copy.fill, range: allNames });
  const request = {
    ...envelopeOf(federation, source),
    ...delayOf(federation, placement),
    featureLevel: await member.read('any', (tables) => positionOf(tables).featureLevel),
    keys: keys.mode,
    placements: copies.map((each) => ({ id: each.placement.id, epoch: each.copy.epoch, position: each.copy.position })),
    fill: fill && { range: fill.range, relayRevision: fill.relay?.region === source.number ? fill.relay.revision : null },
  };
  let position = Math.min(...request.placements.map((each) => each.position));
  let after = fill?.range.after ?? '';
  // A batch clears the problem, also an empty one.
  let mustPropose = copy.problem !== null && fill === null;
  // The range of a fill contains a name.
  const destination = destinationOf(source, after === '' ? undefined : placement);
  for await (const { body } of callRegion(local, destination, 'feed', request, proposer.failure.signal)) {
    if (body.kind === 'stop') {
      await proposer.settled();
      await recordProblem(local, feed, proposer, body.id, body.problem);
      throw new RegionError('not-ready', `the region ${source.name} stopped the feed: ${body.problem}`);
    }
    if (body.kind === 'changes') {
      if (mustPropose || body.changes.length > 0 || body.position > position) await proposer.changes(body.changes, body.position);
      position = body.position;
      mustPropose = false;
    } else {
      const origin = { region: copy.source, revision: position, regionName: source.name, timeMs: Math.floor(clock.wallMs()) };
      const range = { after, upTo: body.upTo ?? fill?.range.upTo ?? null };
      const deletion = { origin, reason: 'the home does not have this environment' };
      await replaceRange(local, proposer, { placement, range, states: body.states, isLast: body.upTo === null, deletion });
      after = body.upTo ?? after;
    }
  }
}

/** The problem of an outdated feed does not count, because another manager has continued the copy. */
async function recordProblem(
  local: LocalRegion,
  { copies }: Feed,
  { appliedToken }: BatchProposer,
  id: number,
  problem: CopyProblem,
): Promise<void> {
  const followed = copies.find(({ placement }) => placement.id === id)?.copy;
  const copy = (await local.federation('any'))?.holdings.get(id);
  if (copy?.kind === 'copy' && copy.token === (appliedToken ?? followed?.token) && copy.problem !== problem)
    await local.change({ kind: 'stopped', id, token: copy.token, problem });
}
