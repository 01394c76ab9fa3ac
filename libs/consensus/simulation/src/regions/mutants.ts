import type { Mutant } from '../mutants.ts';

export type RegionMutant = Pick<Mutant, 'name' | 'edits'>;

/** `place` is a library and one of its functions. */
export function bug(name: string, place: string, find: string, replace: string): RegionMutant {
  const [library, within] = place.split(' ') as [string, string];
  return { name, edits: [{ library, function: within, find, replace }] };
}

/** The tests fail if the simulation of regions does not find a bug of this list. */
export const regionMutants: readonly RegionMutant[] = [
  bug(
    'the position moves before the last part of a revision',
    'federation positionBefore',
    'next[0]!.origin.revision - 1',
    'last',
  ),
  bug('the token of a batch is not compared', 'environments takeChanges', 'placed.holding.token !== token', 'false'),
  bug(
    'a fill reads the newest state, not that of its position',
    'federation FeedCursor.#states',
    'readPage(sending.tables, placement, range, revision)',
    'readPage(sending.tables, placement, range, null)',
  ),
  bug('a fill keeps deleted environments', 'federation replaceRange', '!names.has(name)', 'replacement.states.length === 0'),
  bug('a feed skips compacted changes', 'federation FeedCursor.step', 'readProgress(tables).floor', '0'),
  bug('a feed omits removed variables', 'federation sentChange', 'removed.push(variable)', 'null'),
  bug(
    'a comparison reads the home after the position',
    'federation serveCompare',
    'readPage(tables, own.placement, body.range, body.position)',
    'readPage(tables, own.placement, body.range, null)',
  ),
  bug('a comparison ignores a difference', 'federation comparePage', 'digest.end() === body.digest', 'true'),
  bug('the target of a move begins before it has all writes', 'regions isStartOf', 'point.position >= previous.from', 'true'),
  bug(
    'the old home writes until the target has begun',
    'regions isHome',
    "holding.kind === 'home'",
    "holding.kind === 'home' || holding.source === federation.number",
  ),
  bug('a lower epoch replaces a known one', 'regions isLater', 'a.epoch - b.epoch', 'Math.abs(a.epoch - b.epoch)'),
  bug('a copy keeps its writes after the fork', 'regions isStartOf', 'point.changed <= previous.to', 'true'),
  bug('a lost write is not listed', 'environments takeState', 'storeConflict(transaction.conflicts, conflict)', 'null'),
  bug('only the receiver checks the residency', 'federation sendable', 'mayHold(placed.placement.settings, peer)', 'true'),
  bug('a hidden prefix is sent', 'regions directoryFor', 'maySee(settings, receiver)', 'true'),
  bug('a recall leaves the history', 'federation taskOf', 'held.until.revision <= floor', 'true'),
  bug('a feed ignores the delay', 'federation dueTimeMs', 'wallMs - delayMs', 'wallMs'),
  bug('a fill of a slot has the names of other slots', 'federation readPage', 'selects(scope, name)', 'true'),
  bug(
    'a slot drops its old copy before the new one is filled',
    'federation moveSlots',
    'target.every((name) => isReady(slot, name))',
    'true',
  ),
  bug('a slot keeps its old residency', 'federation slotSettings', 'isInside(wanted, own)', 'false'),
  bug('a watch of a slot continues at a revision of the wrong log', 'regions withExit', 'copy.position', 'revision'),
  bug('a restored region keeps its number', 'regions rejoined', 'region.number', 'federation.number'),
  {
    name: 'a forced move takes a half-filled copy',
    edits: [
      { library: 'federation', function: 'gapOf', find: 'isExact(holding)', replace: 'containedIn(holding) !== null' },
      { library: 'regions', function: 'placementAfter', find: '!isExact(copy)', replace: 'false' },
    ],
  },
  bug(
    'a fill hides no value that was marked meanwhile',
    'environments followsGap',
    "propertiesAfter.get('origin') === null",
    'true',
  ),
  bug(
    'a mirror of an earlier home reports success',
    'mirroring deliveryVerdict',
    "isTracked ? 'abandoned' : 'unselected'",
    "'unselected'",
  ),
  bug('a fill gives each environment its own revision', 'environments takeStates', 'context.isCorrected', 'false'),
  bug('shared: a stamp is not above the replaced one', 'regions withWrite', 'write.stamp + 1', 'write.stamp'),
  bug('shared: tombstones are dropped by time', 'regions stableWrites', 'partnersOf(federation, placement)', '[]'),
  bug('shared: a dropped row leaves no trace', 'environments forget', 'unionOf(shared.progress.forgotten, state.seen)', '[]'),
  bug('shared: a sweep deletes nothing', 'federation SharedReceiver.#sweep', '!present.has(name)', 'false'),
  bug('shared: a merge drops concurrent writes', 'regions merge', 'hasWrite(other.seen, write)', 'true'),
  bug('shared: the token of a batch is not compared', 'environments mergeStates', '(known?.token ?? 0) !== afterToken', 'false'),
  bug('shared: a restored region stays the same writer', 'regions rejoined', 'writerOf(region)', 'holding.writer'),
  bug('shared: a region leaves without listing its last writes', 'environments release', 'last !== undefined', 'false'),
  bug(
    'shared: only the receiver checks the residency',
    'federation SharedCursor.next',
    'mayHold(placement.settings, peer)',
    'true',
  ),
];

/** Few seeds find these bugs, so the search tries a known one first. Search again after a change of the workload. */
export const lateSeeds: Readonly<Record<string, number>> = {
  'a comparison reads the home after the position': 355,
  'the token of a batch is not compared': 35,
  'a fill reads the newest state, not that of its position': 14,
  'a comparison ignores a difference': 13,
  'the target of a move begins before it has all writes': 11,
  'a feed ignores the delay': 7,
  'a slot drops its old copy before the new one is filled': 35,
  'a slot keeps its old residency': 15,
};
