import { type Federation, type KnownPlacement, type Placed, placedAt, placedById } from '../federation.ts';
import { overlaps, type Scope, selects, slotIdOf } from '../placement.ts';

// A spread placement is a head and its slots. The head has the settings of the administrator, and no names. Each slot is an ordinary
// record with its own home and copies.

export function isHead({ slot }: Scope): boolean {
  return slot?.index === null;
}

export function isSlot({ slot }: Scope): boolean {
  return typeof slot?.index === 'number';
}

/** The slots that belong to a head, or to the same head as a slot. Empty for other placements. */
export function slotsOf(federation: Federation, { slot }: Scope): Placed[] {
  return Array.from({ length: slot?.count ?? 0 }, (_, index) => placedById(federation, slotIdOf(slot!.head, index)) ?? []).flat();
}

/** Adds the slots of a head that this region has just confirmed. They begin here, with the environments that it has. */
export function withSlots(federation: Federation, { placement: head, holding }: Placed): Federation {
  const { spread, failover: _failover, ...common } = head.settings;
  if (spread === undefined) return federation;
  const settings = { ...common, copies: [federation.name], copiesToAll: false };
  const slots = spread.table.map((_, index) => ({
    ...head,
    id: slotIdOf(head.id, index),
    slot: { ...head.slot!, index },
    settings,
  }));
  return {
    ...federation,
    placements: [...federation.placements, ...slots],
    holdings: new Map([...federation.holdings, ...slots.map(({ id }) => [id, holding] as const)]),
  };
}

/** Removes the slots of removed heads. */
export function withoutOrphans(placements: readonly KnownPlacement[]): readonly KnownPlacement[] {
  const removed = new Set(placements.filter(({ settings }) => settings.isRemoved).map(({ id }) => id));
  return placements.map((placement) => {
    const { slot, settings } = placement;
    return slot !== undefined && removed.has(slot.head) && !settings.isRemoved
      ? { ...placement, settings: { ...settings, isRemoved: true } }
      : placement;
  });
}

/** The record that decides about all names with a prefix, or the head if several slots do. Null if no placement contains them all. */
export function placedAround(federation: Federation, { namespace, prefix }: Scope): Placed | null {
  const placed = placedAt(federation, namespace, prefix);
  const slot = placed?.placement.slot;
  return slot === undefined || slot.count === 1 || prefix.includes('/', placed!.placement.prefix.length)
    ? placed
    : placedById(federation, slot.head);
}

/** Whether a record can have names with a prefix. */
export function hasNamesIn(placement: Scope, scope: Scope): boolean {
  if (isHead(placement) || !overlaps(placement, scope)) return false;
  return !scope.prefix.includes('/', placement.prefix.length) || selects(placement, scope.prefix);
}
