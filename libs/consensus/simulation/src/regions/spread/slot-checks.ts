import {
  allPlaced,
  type Federation,
  isLeaving,
  isSlot,
  type KnownPlacement,
  otherRegions,
  placedById,
  type Placement,
  slotsOf,
} from '@env-cli/regions';

import { Violation } from '../../checks.ts';
import type { Applied, Cluster } from '../cluster.ts';
import { eventsOf } from '../commands.ts';
import { isAllowed } from '../residency-checks.ts';
import type { Scheduler } from '../scheduler.ts';
import type { WriteRecord } from '../write-record.ts';

/** The rules for the moves of slots. */
export class SlotChecks {
  readonly #scheduler: Scheduler;
  readonly #record: WriteRecord;
  /** `ID REGION` for each slot that a region has had completely. */
  readonly #filled = new Set<string>();
  /** The heads that have had a residency. A recall does not wait for fills. */
  readonly #narrowed = new Set<number>();

  constructor(scheduler: Scheduler, record: WriteRecord) {
    this.#scheduler = scheduler;
    this.#record = record;
  }

  check({ cluster, body, before }: Applied, numbered: ReadonlyMap<number, Cluster>): void {
    if (before === null || before.version === cluster.federation!.version) return;
    for (const { placement, holding } of allPlaced(cluster.federation!)) {
      const { id, slot, settings } = placement;
      if (slot !== undefined && settings.stay.length > 0) this.#narrowed.add(slot.head);
      if (!isSlot(placement)) continue;
      if (holding.kind === 'home' || (holding.kind === 'copy' && holding.fill === null))
        this.#filled.add(`${id} ${cluster.name}`);
      if (holding.kind === 'dropping' && before.holdings.get(id)?.kind !== 'dropping')
        this.#checkExit(cluster, placement, numbered);
      if (eventsOf(body).some((event) => event.kind === 'configure' && event.id === id)) this.#checkDrop(before, placement);
    }
  }

  /** A watch that follows a slot out of a region must neither miss nor repeat a change. */
  #checkExit(cluster: Cluster, placement: KnownPlacement, numbered: ReadonlyMap<number, Cluster>): void {
    const { exit } = placement;
    if (!exit?.next || this.#record.damaged.has(cluster)) return;
    this.#scheduler.count('exit of a slot');
    const [own, next] = [this.#record.of(cluster), this.#record.of(numbered.get(exit.next.region)!)];
    for (const name of [...own.names(placement), ...next.names(placement)])
      if (own.at(name, exit.to) !== next.at(name, exit.next.revision))
        throw new Violation('a slot continues in the next log with the same state', `${name} in ${cluster.name}`);
  }

  #checkDrop(before: Federation, { id, prefix, slot, settings: { copies } }: Placement): void {
    const { settings } = placedById(before, id)!.placement;
    const dropped = otherRegions(before).find(({ name }) => settings.copies.includes(name) && !copies.includes(name));
    const unfilled = copies.find((name) => !this.#filled.has(`${id} ${name}`));
    if (dropped !== undefined && unfilled !== undefined && !this.#narrowed.has(slot!.head))
      throw new Violation('a copy is dropped after its successor is filled', `${prefix}: ${dropped.name} before ${unfilled}`);
  }
}

/** Why the slots of a head are not spread as its settings demand. It does not use the assignment of the product. */
export function imbalanceOf(federation: Federation, head: Placement, clusters: readonly Cluster[]): string | null {
  const { settings, tenure } = head;
  if (settings.spread === undefined || settings.isRemoved) return null;
  const { copyCount, isHomeHashed } = settings.spread;
  const regions = federation.regions
    .filter((region) => !region.isRemoved && !isLeaving(region) && isAllowed(settings, region))
    .map(({ name }) => name);
  const slots = slotsOf(federation, head).map(({ placement }) => placement);
  const canTake = (name: string): boolean =>
    clusters.some(
      (cluster) => cluster.name === name && slots.every(({ id }) => cluster.federation!.holdings.get(id)?.kind !== 'blocked'),
    );
  if (!regions.includes(tenure.homeName) || !regions.every(canTake)) return null;
  for (const {
    settings: { copies, stay },
  } of slots) {
    if (stay.join() !== settings.stay.join()) return 'has a slot with another residency';
    if (copies.length !== Math.min(copyCount ?? Infinity, regions.length) || copies.some((name) => !regions.includes(name)))
      return `has a slot in ${copies.join()}`;
  }
  const homes = regions.map((name) => slots.filter((slot) => slot.tenure.homeName === name).length);
  const isEven = isHomeHashed
    ? Math.max(...homes) - Math.min(...homes) <= 1
    : homes[regions.indexOf(tenure.homeName)] === slots.length;
  return isEven ? null : `has the homes ${homes.join()} in ${regions.join()}`;
}
