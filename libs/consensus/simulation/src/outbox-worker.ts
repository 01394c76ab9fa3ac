import { type CommandBody, type CommandResult, getEnvironment } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { type MirrorDefinition, readDelivery, readMirror, readOutbox, readOutboxRow } from '@env-cli/mirroring';

import { Violation } from './checks.ts';
import { namespace } from './history.ts';
import type { SimulatedMember } from './simulated-member.ts';
import type { Random } from './random.ts';
import type { Timeline } from './timeline.ts';

export const mirrorDefinition: MirrorDefinition = {
  name: 'm',
  prefix: '',
  labels: [],
  provider: 'file',
  targetKey: 'file/srv/m',
  options: [],
  layout: 'blob',
  onLeave: 'delete',
  onDrift: 'overwrite',
  deleteShareMaxPercent: 100,
  paused: false,
};

/** Sends a command through a member and receives the result. */
type Propose = (member: SimulatedMember, body: CommandBody, onResult: (result: CommandResult | 'failed') => void) => void;

const rowsAtOnce = 8;

/**
 * The mirror worker of every member that considers itself the leader. It delivers the rows of the outbox and reports the
 * deliveries. The target accepts only newer revisions.
 */
export class OutboxWorker {
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #members: readonly SimulatedMember[];
  readonly #everyMs: number;
  readonly #propose: Propose;
  /** The revision of each environment at the target. */
  readonly #target = new Map<string, number>();
  readonly #inFlight = new Set<string>();
  deliveries = 0;

  constructor(timeline: Timeline, random: Random, members: readonly SimulatedMember[], everyMs: number, propose: Propose) {
    this.#timeline = timeline;
    this.#random = random;
    this.#members = members;
    this.#everyMs = everyMs;
    this.#propose = propose;
  }

  run(): void {
    this.#timeline.after(this.#random.span(0, this.#everyMs), 'client', () => {
      for (const member of this.#members) if (member.status?.role === 'leader') this.#work(member, member.status.term);
      this.run();
    });
  }

  /** Whether the outbox is empty. */
  isDone(tables: ReadTables): boolean {
    const mirror = readMirror(tables, namespace, mirrorDefinition.name);
    return mirror !== null && readOutbox(tables, mirror.id, '', 1).length === 0;
  }

  /** Checks that the outbox contains a row for exactly those environments that the target lacks. */
  check(who: number, tables: ReadTables, environments: readonly string[]): void {
    const mirror = readMirror(tables, namespace, mirrorDefinition.name);
    // A new mirror is still searching for its environments, so rows can be missing.
    if (mirror === null || mirror.phases.length > 0) return;
    for (const name of environments) {
      const row = readOutboxRow(tables, mirror.id, name);
      const onResult = getEnvironment(tables, { namespace, name, revision: null });
      const newest = onResult.kind === 'found' ? onResult.environment.modifyRevision : 0;
      const delivered = readDelivery(tables, mirror.id, name)?.delivered?.revision ?? 0;
      const details = `member ${who}, ${name}: the newest revision is ${newest}, the outbox says ${row?.revision ?? 'nothing'}, ${delivered} was delivered`;
      if (row === null ? delivered < newest : row.revision !== newest)
        throw new Violation('the outbox contains exactly the undelivered changes', details);
      if (delivered > (this.#target.get(name) ?? 0)) throw new Violation('every reported delivery took place', details);
    }
  }

  #work(member: SimulatedMember, term: number): void {
    const { tables } = member;
    const mirror = tables === null ? null : readMirror(tables, namespace, mirrorDefinition.name);
    if (tables === null || mirror === null) return;
    for (const { kind, environment, revision, enqueuedIndex } of readOutbox(tables, mirror.id, '', rowsAtOnce)) {
      const flight = `${member.id} ${environment}`;
      if (this.#inFlight.has(flight)) continue;
      this.#inFlight.add(flight);
      this.#timeline.after(this.#random.span(0, this.#everyMs), 'client', () => {
        this.#target.set(environment, Math.max(revision, this.#target.get(environment) ?? 0));
        this.deliveries++;
        const report = { mirror: mirror.id, environment, revision, enqueuedIndex, term };
        const empty = new Uint8Array(0);
        const body = { kind: 'delivered', ...report, contentHash: empty, remoteVersion: empty, detail: empty } as const;
        this.#propose(member, kind === 'deliver' ? body : { kind: 'withdrawn', ...report }, () => this.#inFlight.delete(flight));
      });
    }
  }
}
