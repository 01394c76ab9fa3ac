import {
  allPlaced,
  type Copy,
  type Holding,
  type KnownPlacement,
  type Placed,
  placedById,
  selects,
  standingOf,
} from '@env-cli/regions';

import { Violation } from '../checks.ts';
import type { Applied, Cluster } from './cluster.ts';
import { eventsOf } from './commands.ts';
import { ConflictChecks } from './conflict-checks.ts';
import { HomeStates } from './home-states.ts';
import { isAllowed } from './residency-checks.ts';
import type { Scheduler } from './scheduler.ts';
import { SlotChecks } from './spread/slot-checks.ts';
import type { Step, WriteRecord } from './write-record.ts';

/** The time after which no batch of a feed with an earlier delay is on its way. */
const delayEffectMs = 3_000;

/** The end of the range of the fill that damages a copy. It does not count as a repair. */
export const damageBound = '0';

/** The rules that hold after each command in each region. */
export class Invariants {
  /** `ID REGION` for each placement that a region has stored. */
  readonly holders = new Set<string>();
  readonly #conflicts: ConflictChecks;
  readonly #states: HomeStates;
  readonly #slots: SlotChecks;
  readonly #scheduler: Scheduler;
  readonly #record: WriteRecord;
  readonly #numbered = new Map<number, Cluster>();
  /** The home of each tenure, and whether it has handed over. */
  readonly #tenures = new Map<string, { readonly home: Cluster; hasEnded: boolean }>();
  readonly #delays = new Map<string, { readonly ms: number; readonly sinceMs: number }>();

  constructor(scheduler: Scheduler, record: WriteRecord) {
    this.#scheduler = scheduler;
    this.#record = record;
    this.#states = new HomeStates(record);
    this.#slots = new SlotChecks(scheduler, record);
    this.#conflicts = new ConflictChecks(scheduler, record);
  }

  check(applied: Applied): void {
    const { cluster, body, result, before } = applied;
    if (result.kind === 'refused') return this.#checkRefusal(applied, result.refusal.code);
    const steps = this.#record.add(applied);
    const { federation } = cluster;
    if (federation === null) return;
    const event = body.kind === 'change-regions' ? body.event.kind : null;
    if (event !== null) this.#scheduler.count(`event ${event}`);
    this.#conflicts.check(applied, steps);
    this.#slots.check(applied, this.#numbered);
    if (standingOf(federation) === 'active') {
      demand((this.#numbered.get(federation.number) ?? cluster) === cluster, 'a number names one log', cluster.name);
      this.#numbered.set(federation.number, cluster);
    }
    for (const placed of allPlaced(federation)) {
      const { placement, holding } = placed;
      if (placement.settings.merge !== null) continue;
      const earlier = before?.holdings.get(placement.id);
      const own = steps.filter(({ name }) => selects(placement, name));
      const epochBefore = (before && placedById(before, placement.id))?.placement.tenure.epoch ?? 0;
      demand(event === 'join' || placement.tenure.epoch >= epochBefore, 'an epoch never falls', where(cluster, placement));
      if (earlier !== undefined && earlier.kind !== holding.kind) this.#scheduler.count(`${earlier.kind} to ${holding.kind}`);
      if (earlier?.kind === 'dropping')
        for (const step of own) if (step.before !== null) (step.before.definition ?? step.before).isDropped = true;
      if (holding.kind === 'home' || holding.kind === 'copy') this.holders.add(`${placement.id} ${cluster.name}`);
      this.#checkHome(applied, placed, earlier, own);
      this.#states.check(applied, placed, earlier, own);
      if (holding.kind !== 'copy') continue;
      if (own.length > 0)
        demand(isAllowed(placement.settings, cluster.identity), 'an excluded region stores nothing', where(cluster, placement));
      this.#checkDelay(cluster, placement, holding, own);
      if (own.length === 0 && holding === earlier) continue;
      this.#checkContent(cluster, placement, holding);
      if (earlier?.kind === 'copy') this.#checkProgress(applied, placement, earlier, holding);
    }
  }

  #checkRefusal({ cluster, body }: Applied, code: string): void {
    this.#scheduler.count(`${body.kind} refused: ${code}`);
    const { federation } = cluster;
    if (body.kind === 'write' && code === 'not-home') {
      const isForeign = ({ placement, holding }: Placed): boolean =>
        (holding.kind === 'home' ? federation!.restoredRevision !== null : !isLocal(holding)) &&
        body.operations.some(({ environment }) => selects(placement, environment));
      demand(allPlaced(federation!).some(isForeign), 'a region serves its own environments', cluster.name);
    } else demand(expectedRefusals(body).includes(code), 'commands are valid', `${body.kind} in ${cluster.name}: ${code}`);
  }

  #checkHome(
    { cluster, body }: Applied,
    { placement, holding }: Placed,
    earlier: Holding | undefined,
    steps: readonly Step[],
  ): void {
    const { id, tenure } = placement;
    const what = where(cluster, placement);
    if (eventsOf(body).some((event) => event.kind === 'hand-home' && event.id === id) && earlier?.kind === 'home')
      this.#tenures.get(`${id} ${earlier.epoch}`)!.hasEnded = true;
    const key = `${id} ${holding.kind === 'home' ? holding.epoch : ''}`;
    if (holding.kind === 'home' && earlier?.kind !== 'home' && body.kind !== 'restore') {
      demand(!this.#tenures.has(key), 'one region writes in an epoch', what);
      this.#tenures.set(key, { home: cluster, hasEnded: false });
      const { previous } = tenure;
      const source = previous && this.#record.of(this.#numbered.get(previous.home)!);
      const own = this.#record.of(cluster);
      for (const name of source === null ? [] : [...source.names(placement), ...own.names(placement)])
        demand(own.at(name) === source!.at(name, previous!.to), 'a move loses no write before its end', `${what}: ${name}`);
    }
    if (!steps.some(({ isOwn }) => isOwn) || isLocal(holding)) return;
    const known = this.#tenures.get(key);
    demand(known?.home === cluster && !known.hasEnded, 'one region writes in an epoch', what);
  }

  #checkContent(cluster: Cluster, placement: KnownPlacement, { source, position, changed, fill }: Copy): void {
    if (source === 0 || this.#record.damaged.has(cluster)) return;
    const home = this.#record.of(this.#numbered.get(source)!);
    const own = this.#record.of(cluster);
    if (changed > position) this.#scheduler.count('revision in parts');
    for (const name of new Set([...home.names(placement), ...own.names(placement)])) {
      if (fill !== null && name > fill.range.after && name <= (fill.range.upTo ?? name)) continue;
      const write = own.at(name);
      if (write === home.at(name, position) || (changed > position && write === home.at(name, changed))) continue;
      const what = `${name} in ${cluster.name} at ${position}: ${write?.principal}, not ${home.at(name, position)?.principal}`;
      throw new Violation('a copy equals its home at its position', what);
    }
  }

  #checkProgress({ cluster, body }: Applied, placement: KnownPlacement, before: Copy, after: Copy): void {
    const what = where(cluster, placement);
    demand((after.epoch - before.epoch || after.position - before.position) >= 0, 'a position never falls', what);
    if (after.problem !== null && after.problem !== before.problem) this.#scheduler.count(`stopped: ${after.problem}`);
    if (after.fill === null || after.fill.version === before.fill?.version) return;
    if (body.kind !== 'change-regions' || body.event.kind !== 'fill') {
      if (after.fill.range.upTo !== damageBound)
        this.#scheduler.count(body.kind === 'take-changes' ? 'repair by a feed' : 'repair by a comparison');
      demand(this.#record.damaged.has(cluster), 'a repair has a cause', what);
    } else if (after.fill.relay !== null) this.#scheduler.count('fill from a relay');
    else if (after.epoch === before.epoch && !before.fill?.relay) {
      this.#scheduler.count('fill after a compaction');
      const source = this.#numbered.get(after.source)!;
      const hasEnded = source.federation!.holdings.get(placement.id)?.kind !== 'home';
      demand(source.progress.floor > before.position || hasEnded, 'a fill has a cause', what);
    } else if (before.epoch !== 0) this.#scheduler.count('fill after a move');
  }

  /** The log of a new home has the time at which a change arrived. The delay counts from the write, by the clock of its region. */
  #isOlderCopy({ name, write, before, isOwn }: Step, ms: number): boolean {
    const isOrigin = (step: Step): boolean => step.isOwn && step.write === write && (write !== null || step.before === before);
    return (
      !isOwn &&
      [...this.#record.histories].some(([{ wallMs }, { steps }]) =>
        steps.get(name)?.some((step) => isOrigin(step) && step.wallMs <= wallMs - ms),
      )
    );
  }

  #checkDelay(cluster: Cluster, placement: KnownPlacement, copy: Copy, steps: readonly Step[]): void {
    const { id, prefix, settings, tenure } = placement;
    const { nowMs } = this.#scheduler;
    const key = `${id} ${cluster.name}`;
    const ms = settings.delays.find(({ region }) => region === cluster.name)?.ms ?? 0;
    // A region that takes the home needs all writes.
    const isTaking = tenure.homeName === cluster.name || copy.fill?.relay != null;
    if (this.#delays.get(key)?.ms !== ms || isTaking) this.#delays.set(key, { ms, sinceMs: nowMs });
    if (ms === 0 || steps.length === 0 || nowMs < this.#delays.get(key)!.sinceMs + delayEffectMs + ms) return;
    const source = this.#numbered.get(copy.source)!;
    const history = this.#record.of(source);
    // The home has no state from before its compaction, and a new placement begins with the present one.
    const oldest = Math.max(
      source.progress.floor,
      source.federation!.placements.find((each) => each.id === id)?.held?.fromRevision ?? Infinity,
    );
    const dueMs = Math.max(source.wallMs - ms, settings.releasedMs);
    this.#scheduler.count('delayed change');
    // After the clock of the home went back, the times in its log are too late.
    if (source.progress.peopleTimeMs > source.wallMs) return;
    for (const name of history.names(prefix)) {
      const step = history.steps.get(name)!.findLast(({ revision }) => revision <= copy.position);
      const isTaken = steps.some((each) => each.name === name);
      demand(
        !isTaken || step === undefined || step.revision <= oldest || step.wallMs <= dueMs || this.#isOlderCopy(step, ms),
        'a delayed copy is never early',
        `${name} in ${cluster.name}`,
      );
    }
  }
}

function expectedRefusals(body: Applied['body']): readonly string[] {
  if (body.kind === 'set-policy') return ['not-home'];
  if (body.kind === 'write' && body.options !== undefined)
    return ['not-found', 'link-not-granted', 'reference-missing', 'source-in-use', 'schema-violation', 'inherited'];
  return ['regions-changed', 'no-space'];
}

function isLocal({ kind }: Holding): boolean {
  return kind === 'reserved' || kind === 'blocked' || kind === 'ended';
}

function where({ name }: Cluster, { prefix }: KnownPlacement): string {
  return `${prefix} in ${name}`;
}

export function demand(holds: boolean, rule: string, what: string): void {
  if (!holds) throw new Violation(rule, what);
}
