import { hash } from 'node:crypto';

import { changesAfter, type LaterSecrets } from '@env-cli/environments';
import { type ChangeReader, toRevision } from '@env-cli/keyspace';
import {
  type Federation,
  hasAllNames,
  isSlot,
  type Mark,
  markShape,
  placedAt,
  placedById,
  regionLimits,
  shape,
  stretchAfter,
} from '@env-cli/regions';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { Refused } from '../../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../../calls/reads/snapshot.ts';
import type { Encoded } from '../../../../calls/requests/service-definition.ts';
import type { ValueView } from '../../../../calls/responses/environment-writer.ts';
import { holderUnreached, rangesShape } from '../../spanning/slot-calls.ts';
import { relationOf, type WatchScope } from '../scope.ts';
import { SharedChange } from '../shared-change.ts';
import { contains, demandOfWatch, WatchRights } from '../watch-rights.ts';
import { restId, sourceOf } from './log-tails.ts';

const { flag, list, natural, nullable, object, text } = shape;

/** Limits for one read of the change log. */
const readLimit = { rowsMax: 1_000, bytesMax: 512 * 1024 } as const;
/** A revision with more is sent in parts. The default limit of gRPC clients is 4 MiB. */
const messageBytesMax = 2.5 * 1024 * 1024;

/** The first changes of a revision that is sent in parts. */
const partShape = nullable(object({ revision: natural, count: natural }));

export const slotQueryShape = object({
  /** `after` is null for the newest revision. */
  slots: list(object({ id: natural, after: nullable(natural) }), regionLimits.placementsMax + 1),
  /** Only checks the rights and the positions. */
  isProbe: flag,
  /** What earlier parts have covered. */
  skip: partShape,
  ranges: rangesShape,
});
export type SlotQuery = shape.Of<typeof slotQueryShape>;

const progressShape = object({
  /** Where each slot of the query continues. */
  positions: list(markShape, regionLimits.placementsMax + 1),
  /** Null unless the last revision is incomplete. */
  skip: partShape,
  accessVersion: natural,
  /** Changes when the caller sees other changes than before. */
  rightsHash: text(64),
});

export interface SlotChanges extends shape.Of<typeof progressShape> {
  /** Each is an encoded `envcli.v1.Change`. */
  readonly changes: readonly Encoded[];
}

export function positionLost(problem: string): Refused {
  return new Refused({ code: 'compacted', problem });
}

export interface SlotRead {
  readonly snapshot: Snapshot;
  readonly federation: Federation;
  readonly scope: WatchScope;
  readonly view: ValueView;
  readonly later: LaterSecrets;
  /** Whether the watch runs in this region. */
  readonly isOwn: boolean;
  /** Whether to skip a change that belongs to no slot. */
  readonly hides: (change: ChangeReader) => boolean;
}

/** Reads the next changes of slots from the log of this region, as the caller may see them. Throws `Refused`. */
export function readSlotChanges(read: SlotRead, query: SlotQuery): SlotChanges {
  const { snapshot, federation, scope, view } = read;
  snapshot.rights.require(() => [demandOfWatch(scope, view)]);
  const rights = new WatchRights(snapshot.rights, scope, view);
  const stretches = new Map(query.slots.map((slot) => [slot.id, stretchOf(read, slot)]));
  const from = query.skip !== null ? query.skip.revision - 1 : Math.min(...[...stretches.values()].map(({ after }) => after));
  const result = changesAfter(snapshot.tables, toRevision(from), query.isProbe ? { rowsMax: 1, bytesMax: 1 } : readLimit);
  if (result.kind === 'refused') throw positionLost(`the region ${federation.name} has compacted the next changes`);
  const changes: Encoded[] = [];
  let end: { upTo: number; skip: SlotQuery['skip'] } = { upTo: query.isProbe ? from : result.upTo, skip: null };
  let bytes = 0;
  for (const [at, change] of query.isProbe ? [] : result.changes.entries()) {
    const { namespace, name, revision } = change;
    const placement = placedAt(federation, namespace, name)?.placement;
    const id = placement !== undefined && isSlot(placement) ? placement.id : restId;
    const stretch = stretches.get(id);
    if (at < (query.skip?.count ?? 0) || stretch === undefined || revision <= stretch.after || revision > stretch.to) continue;
    const shared = new SharedChange(change, snapshot.secrets, read.later);
    const relation = relationOf(scope, shared);
    const shown = relation !== 'none' && query.ranges.some((range) => contains(range, name)) ? rights.viewOf(name) : null;
    if (shown === null || (id === restId && read.hides(change))) continue;
    const isWithheld = shown === 'masked' && !snapshot.rights.allows('reveal', change);
    const encoded = shared.encoded(isWithheld ? 'concealed' : shown, relation === 'left', scope.namesOnly);
    bytes += encoded.bytes.length;
    if (changes.length > 0 && bytes > messageBytesMax) {
      end = {
        upTo: revision - 1,
        skip: { revision, count: at - result.changes.findIndex((each) => each.revision === revision) },
      };
      break;
    }
    if (encoded.isRevealing) snapshot.reveals.add(namespace, name, revision);
    for (const origin of encoded.origins) snapshot.reveals.addOrigin(origin);
    changes.push(encoded.bytes);
  }
  const positions = [...stretches.values()].map(({ after, to, next }) => {
    const revision = Math.max(after, end.upTo);
    if (revision < to || end.skip !== null) return { region: federation.number, revision: Math.min(revision, to) };
    if (next === null) throw positionLost(`the region ${federation.name} has dropped an incomplete copy`);
    return next;
  });
  return {
    changes,
    positions,
    skip: end.skip,
    accessVersion: snapshot.progress.accessVersion,
    rightsHash: hash('sha256', rights.key),
  };
}

function stretchOf(
  { snapshot, federation, isOwn }: SlotRead,
  slot: SlotQuery['slots'][number],
): { readonly after: number; readonly to: number; readonly next: Mark | null } {
  const after = slot.after ?? snapshot.progress.revision;
  if (slot.id === restId) return { after, to: Infinity, next: null };
  const placed = placedById(federation, slot.id);
  if (slot.after === null && (placed === null || !hasAllNames(placed))) throw holderUnreached(federation, 'a move has not ended');
  const stretch = placed && stretchAfter(placed, after);
  if (stretch === null) throw positionLost(`the region ${federation.name} did not hold a part of the names at that position`);
  const next = stretch.to === Infinity ? sourceOf(federation, placed!, isOwn) : null;
  return next === null ? { after, to: stretch.to, next: stretch.next } : { after, to: snapshot.progress.revision, next };
}

export function encodeSlotChanges({ changes, ...progress }: SlotChanges): Encoded {
  const writer = new ByteWriter().text(JSON.stringify(progress));
  for (const change of changes) writer.bytes(change);
  return writer.take();
}

export function decodeSlotChanges(bytes: Encoded): SlotChanges {
  const reader = new ByteReader(bytes);
  const progress = progressShape(JSON.parse(reader.text()));
  const changes: Encoded[] = [];
  while (reader.remaining > 0) changes.push(reader.bytes());
  return { ...progress, changes };
}
