import type { CommandBody, CommandResult, StateHashes } from '@env-cli/environments';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import type { Index, MemberId } from '@env-cli/raft';
import type { AppliedBatch } from '@env-cli/replica';
import { encodeUtf8, hexOf } from '@env-cli/support';

import { AccessAdministrators } from './access-administrators.ts';
import { Administrators } from './administrators.ts';
import { RefusedCommands, Forwarded } from './refused-commands.ts';
import { Violation } from './checks.ts';
import { identityOf } from './bootstrap.ts';
import { FreshReads } from './fresh-reads.ts';
import { History } from './history.ts';
import { KeyAdministrators } from './key-administrators.ts';
import type { ClientCallbacks, SimulatedMember } from './simulated-member.ts';
import { mirrorDefinition, OutboxWorker } from './outbox-worker.ts';
import { PeopleAdministrators } from './people-administrators.ts';
import type { Random } from './random.ts';
import { deadlineMs, Requests } from './requests.ts';
import { TeamAdministrators } from './team-administrators.ts';
import type { Timeline } from './timeline.ts';
import { Watcher } from './watcher.ts';

/** A write that is acknowledged or still retried. */
export interface ClientWrite {
  readonly session: string;
  readonly sequence: number;
  /** One environment, or two that are written in one request. */
  readonly environments: readonly string[];
  /** The latest revision that any client knew when the write began. */
  readonly floorRevision: number;
  /** Unique within the run. */
  readonly value: string;
  /** Null until the write is acknowledged. */
  revision: number | null;
}

export interface ClientSettings {
  readonly clients: number;
  /** Maximum number of unacknowledged writes of one client. */
  readonly windowMax: number;
  readonly environments: number;
  /** The time after which a client first retries a request with another member. */
  readonly timeoutMs: number;
  readonly thinkMsMax: number;
  readonly readProbability: number;
}

/** The initial counters of a run. */
export const noClientCounts = () => ({
  attempts: 0,
  acknowledged: 0,
  replayed: 0,
  reads: 0,
  readsFailed: 0,
  reports: 0,
  tokenReads: 0,
  staleReads: 0,
  deliveries: 0,
  watched: 0,
  watchesMoved: 0,
});

/** An id that no member has. */
const neverGiven = 1_000_000;

/**
 * Clients with sessions. Each client sends writes, retries writes without a result with any member, and reads with strong
 * consistency.
 */
export class Clients {
  readonly writes: ClientWrite[] = [];
  readonly counts = noClientCounts();
  readonly #history = new History();
  #watchers: Watcher[] = [];
  #outbox: OutboxWorker | null = null;
  #keyAdministrators: KeyAdministrators | null = null;
  #accessAdministrators: AccessAdministrators | null = null;
  #peopleAdministrators: PeopleAdministrators | null = null;
  #teamAdministrators: TeamAdministrators | null = null;
  readonly #names: readonly string[];
  /** The read token of each client. */
  readonly #tokens: { index: number; revision: number }[] = [];
  #tokenReads: { readonly member: SimulatedMember; readonly incarnation: number; readonly client: number }[] = [];
  /** For each member, the maximum age of its reads. */
  readonly #fresh = new Map<MemberId, FreshReads>();
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #settings: ClientSettings;
  #members: readonly SimulatedMember[] = [];
  #stopped = false;
  readonly #requests: Requests;
  readonly #lost = new RefusedCommands();
  #readId = 0;
  readonly #reads = new Map<
    number,
    { readonly member: SimulatedMember; readonly incarnation: number; readonly floorRevision: number; index: Index | null }
  >();
  /** The latest revision that any client knows. A strong read that begins now must not return an older state. */
  #knownRevision = 0;

  constructor(timeline: Timeline, random: Random, settings: ClientSettings) {
    this.#timeline = timeline;
    this.#random = random;
    this.#settings = settings;
    this.#requests = new Requests(timeline, random, settings.timeoutMs, this.counts);
    this.#names = Array.from({ length: settings.environments }, (_, at) => `e${at}`);
  }

  /** `randoms` are separate sources of random numbers for administrators. */
  start(members: readonly SimulatedMember[], randoms: Readonly<Record<'keys' | 'access' | 'people' | 'team', Random>>): void {
    this.#members = members;
    this.#requests.start(members);
    for (const { id } of members) this.#fresh.set(id, new FreshReads());
    this.#watchers = [0, 1].map(() => new Watcher(this.#history, this.#random, members));
    this.#outbox = new OutboxWorker(this.#timeline, this.#random, members, this.#settings.thinkMsMax, (member, body, answer) =>
      this.#requests.sendTo(member, { body, session: null }, answer),
    );
    this.#outbox.run();
    const administratorsBy = (random: Random) => new Administrators(this.#timeline, random, members, this.#settings.timeoutMs);
    this.#keyAdministrators = new KeyAdministrators(administratorsBy(randoms.keys), randoms.keys, (member, body) =>
      this.#requests.sendTo(member, { body, session: null }, () => undefined),
    );
    this.#keyAdministrators.run(() => this.#stopped);
    this.#accessAdministrators = new AccessAdministrators(
      administratorsBy(randoms.access),
      randoms.access,
      (member, body, version) => this.#requests.sendTo(member, { body, session: null, version }, () => undefined),
    );
    this.#accessAdministrators.run(() => this.#stopped);
    this.#peopleAdministrators = new PeopleAdministrators(administratorsBy(randoms.people), randoms.people, (member, body) =>
      this.#requests.sendTo(member, { body, session: null }, () => undefined),
    );
    this.#peopleAdministrators.run(() => this.#stopped);
    this.#teamAdministrators = new TeamAdministrators(administratorsBy(randoms.team), randoms.team, (member, body) =>
      this.#requests.sendTo(member, { body, session: null }, () => undefined),
    );
    this.#teamAdministrators.run(() => this.#stopped);
    this.#createMirror();
    for (let client = 0; client < this.#settings.clients; client++) {
      this.#tokens.push({ index: 0, revision: 0 });
      this.#openSession(this.#random.bytes(16), client);
    }
    this.#readLater();
    this.#markLater();
  }

  /** Adds a new member to the state and to the members that clients use. Calls `known` when the state contains it. */
  admit(member: SimulatedMember, replaces: SimulatedMember | null, known: () => void): void {
    this.#fresh.set(member.id, new FreshReads());
    const added = identityOf(member.id);
    this.#changeRoster(
      replaces === null
        ? { kind: 'add-member', member: added }
        : { kind: 'replace-member', member: added, replaces: replaces.id },
      known,
    );
  }

  /** Removes a member from the state. */
  removeLost(member: SimulatedMember): void {
    this.#changeRoster({ kind: 'remove-member', memberId: member.id }, () => undefined);
  }

  /** Sends a member many commands that change nothing, so that its log grows even without a quorum. */
  flood(member: SimulatedMember, count: number, everyMs: number): void {
    if (count === 0 || this.#stopped) return;
    this.#requests.sendTo(member, { body: { kind: 'remove-member', memberId: neverGiven }, session: null }, () => undefined);
    this.#timeline.after(this.#random.span(0, 2) * everyMs, 'client', () => this.flood(member, count - 1, everyMs));
  }

  /** Starts no new writes. Pending writes are retried with increasing timeouts. */
  stop(): void {
    this.#stopped = true;
    this.#requests.startBackoff();
  }

  /** Whether all writes are acknowledged. */
  get finished(): boolean {
    return this.#stopped && this.#requests.open === 0;
  }

  /** Whether all changes are delivered. */
  isDelivered(tables: ReadTables): boolean {
    return this.#outbox!.isDone(tables);
  }

  /** Checks the final state against the history, and that every watch has received all changes. */
  checkAtTheEnd(tables: ReadTables): void {
    this.#history.checkState('a member at the end', tables);
    for (const watcher of this.#watchers) {
      watcher.poll();
      watcher.checkWhole();
      this.counts.watched += watcher.seen;
      this.counts.watchesMoved += watcher.moves;
    }
    this.counts.deliveries = this.#outbox!.deliveries;
  }

  /** The callbacks of one member, for all its incarnations. */
  callbacksOf(id: MemberId): ClientCallbacks {
    const forwarded = new Forwarded();
    return {
      refused: (counters, code) => {
        for (const counter of counters) {
          forwarded.complete(counter);
          if (code !== 'outcome-unknown') this.#lost.refused(counter, code);
          this.#requests.complete(counter, 'failed');
        }
      },
      forwarded: (counters, term) => forwarded.sent(counters, term),
      committed: (entries) => this.#lost.committed(entries),
      stateReplaced: () => forwarded.forget(),
      readReady: (read, index) => {
        if (this.#fresh.get(id)!.complete(read, index)) return;
        const waiting = this.#reads.get(read);
        if (waiting === undefined) return;
        waiting.index = index;
        this.#finishReads(waiting.member);
      },
      readRefused: (read) => {
        if (!this.#fresh.get(id)!.refused(read) && this.#reads.delete(read)) this.counts.readsFailed++;
      },
      applied: (batch) => {
        for (const { counter } of batch.results) forwarded.complete(counter);
        for (const counter of forwarded.settledBy(batch.term)) this.#lost.refused(counter, 'a later term was applied');
        this.#applied(id, batch);
      },
      died: () => {
        this.#fresh.set(id, new FreshReads());
        forwarded.forget();
        this.#requests.died(id);
        for (const [read, { member }] of this.#reads) if (member.id === id) this.#reads.delete(read);
      },
    };
  }

  #applied(id: MemberId, batch: AppliedBatch): void {
    const member = this.#members.find((one) => one.id === id);
    if (member?.tables == null) return;
    this.#history.see(member.tables, batch.revision);
    this.#outbox!.check(id, member.tables, this.#names);
    this.#keyAdministrators!.check(id, member.tables);
    this.#accessAdministrators!.check(id, member.tables);
    this.#peopleAdministrators!.check(id, member.tables);
    this.#teamAdministrators!.check(id, member.tables);
    for (const { counter, index, result } of batch.results) this.#requests.complete(counter, result, index);
    if (batch.hashes !== null) this.#reportHashes(member, batch.hashes);
    this.#finishReads(member);
    for (const watcher of this.#watchers) watcher.poll();
  }

  /** Creates the mirror, usually before the first write. */
  #createMirror(): void {
    this.#requests.sendUntilDone(
      () => ({ body: { kind: 'create-mirror', definition: mirrorDefinition }, session: null }),
      (result) => !isProposedAgain(result),
    );
  }

  #changeRoster(
    body: Extract<CommandBody, { readonly kind: 'add-member' | 'replace-member' | 'remove-member' }>,
    done: () => void,
  ): void {
    this.#requests.sendUntilDone(
      () => ({ body, session: null }),
      (result) => {
        if (isProposedAgain(result)) return false;
        // The member to replace is itself a replacement that was lost. Add the new member without a replacement.
        if (result.kind === 'refused' && body.kind === 'replace-member' && result.refusal.code === 'invalid') {
          this.#changeRoster({ kind: 'add-member', member: body.member }, done);
          return true;
        }
        // The id, the disk and the address are new.
        if (result.kind === 'refused')
          throw new Violation('a new member has an unused id', `${body.kind}: ${JSON.stringify(result.refusal)}`);
        done();
        return true;
      },
    );
  }

  #openSession(session: Uint8Array, client: number): void {
    this.#requests.sendUntilDone(
      () => ({ body: { kind: 'open-session', session }, session: null }),
      (result) => {
        if (result.kind === 'refused') return false;
        this.#run(session, client);
        return true;
      },
    );
  }

  #run(session: Uint8Array, client: number): void {
    const name = hexOf(session).slice(0, 8);
    const pending = new Set<number>();
    let last = 0;
    const begin = (): void => {
      if (this.#stopped) return;
      this.#timeline.after(this.#random.span(0, this.#settings.thinkMsMax), 'client', begin);
      if (pending.size >= this.#settings.windowMax) return;
      const sequence = ++last;
      pending.add(sequence);
      const first = this.#random.pick(this.#names);
      const second = this.#random.chance(0.25) ? this.#random.pick(this.#names) : first;
      const environments = first === second ? [first] : [first, second];
      const floorRevision = this.#knownRevision;
      const write: ClientWrite = {
        session: name,
        sequence,
        environments,
        floorRevision,
        value: `${name}:${sequence}`,
        revision: null,
      };
      this.writes.push(write);
      this.#requests.sendUntilDone(
        () => ({ body: writeBody(write), session: { session, sequence, firstIncomplete: Math.min(...pending) } }),
        (result, index) => {
          if (isProposedAgain(result)) return false;
          pending.delete(sequence);
          this.#acknowledge(write, result);
          const token = this.#tokens[client]!;
          token.index = Math.max(token.index, index);
          token.revision = Math.max(token.revision, write.revision!);
          this.#readByToken(client);
          return true;
        },
      );
    };
    begin();
  }

  #acknowledge(write: ClientWrite, result: CommandResult): void {
    const done = result.kind === 'applied' || (result.kind === 'replayed' && result.outcome === 'applied');
    if (!done)
      throw new Violation('a session applies each write once', `write ${write.value} returned ${JSON.stringify(result)}`);
    if (result.kind === 'replayed') this.counts.replayed++;
    this.counts.acknowledged++;
    write.revision = result.revision;
    if (result.revision <= write.floorRevision) {
      throw new Violation(
        'a later write has a higher revision',
        `${write.value} has revision ${result.revision}, but began after revision ${write.floorRevision}`,
      );
    }
    if (this.#history.revisionOf(write.value) !== result.revision) {
      throw new Violation(
        'an acknowledged write is not lost',
        `${write.value} was acknowledged at revision ${result.revision}, but the history contains it at ${this.#history.revisionOf(write.value) ?? 'none'}`,
      );
    }
    this.#knownRevision = Math.max(this.#knownRevision, result.revision);
  }

  /** Periodically asks every member to report the hashes of its state. */
  #markLater(): void {
    this.#timeline.after(this.#random.span(1, 8) * this.#settings.timeoutMs, 'client', () => {
      if (this.#stopped) return;
      this.#requests.sendToAny({ body: { kind: 'mark-hashes' }, session: null }, () => undefined);
      this.#markLater();
    });
  }

  /** Repeats the comparison after all faults, when the state contains no lost member. */
  markAtTheEnd(): void {
    this.#requests.sendUntilDone(
      () => ({ body: { kind: 'mark-hashes' }, session: null }),
      () => true,
    );
  }

  #reportHashes(member: SimulatedMember, { index, bytes }: StateHashes): void {
    this.counts.reports++;
    const body: CommandBody = { kind: 'report-hashes', index, member: member.id, hashes: bytes };
    this.#requests.sendTo(member, { body, session: null }, () => undefined);
  }

  #readLater(): void {
    this.#timeline.after(this.#random.span(0, this.#settings.thinkMsMax), 'client', () => {
      if (!this.#stopped) this.#readLater();
      // Prefer members that consider themselves the leader: a deposed leader may not know it yet.
      const leading = this.#members.filter((one) => one.status?.role === 'leader');
      const member = this.#random.pick(leading.length > 0 && this.#random.chance(0.5) ? leading : this.#members);
      if (!member.alive || !this.#random.chance(this.#settings.readProbability)) return;
      if (this.#random.chance(0.3)) {
        const probe = ++this.#readId;
        this.#fresh.get(member.id)!.sent(probe, member, this.#knownRevision);
        member.read(probe, member.clockMs + deadlineMs);
      }
      const stale = this.#random.pick(this.#members);
      if (this.#fresh.get(stale.id)!.read(stale)) this.counts.staleReads++;
      const id = ++this.#readId;
      this.#reads.set(id, { member, incarnation: member.incarnationNumber, floorRevision: this.#knownRevision, index: null });
      member.read(id, member.clockMs + deadlineMs);
    });
  }

  /** Reads with the token of a client on any member. The state must contain everything that the client has seen. */
  #readByToken(client: number): void {
    const member = this.#random.pick(this.#members);
    if (!member.alive) return;
    this.#tokenReads.push({ member, incarnation: member.incarnationNumber, client });
    this.#finishReads(member);
  }

  #finishTokenReads(member: SimulatedMember, tables: ReadTables): void {
    this.#tokenReads = this.#tokenReads.filter((read) => {
      if (read.member.incarnationNumber !== read.incarnation) return false;
      const token = this.#tokens[read.client]!;
      if (read.member !== member || member.appliedIndex < token.index) return true;
      const { revision } = readProgress(tables);
      if (revision < token.revision) {
        throw new Violation(
          'a client never reads an older revision than before',
          `member ${member.id} shows revision ${revision} to a client that has read revision ${token.revision}`,
        );
      }
      this.#history.checkState(`member ${member.id}`, tables);
      token.index = Math.max(token.index, member.appliedIndex);
      token.revision = Math.max(token.revision, revision);
      this.counts.tokenReads++;
      return false;
    });
  }

  #finishReads(member: SimulatedMember): void {
    if (member.tables !== null && this.#tokenReads.length > 0) this.#finishTokenReads(member, member.tables);
    for (const [id, read] of this.#reads) {
      if (read.member !== member || read.index === null || member.tables === null || member.appliedIndex < read.index) continue;
      this.#reads.delete(id);
      this.counts.reads++;
      this.#history.checkState(`member ${member.id}`, member.tables);
      const { revision } = readProgress(member.tables);
      if (revision < read.floorRevision) {
        throw new Violation(
          'a strong read is never stale',
          `member ${member.id} shows revision ${revision}, but revision ${read.floorRevision} was acknowledged earlier`,
        );
      }
      this.#knownRevision = Math.max(this.#knownRevision, revision);
    }
  }
}

/** Whether the member proposes the command again without a response to its client. */
function isProposedAgain(result: CommandResult): boolean {
  return result.kind === 'refused' && (result.refusal.code === 'entry-full' || result.refusal.code === 'rights-changed');
}

function writeBody({ environments, value }: ClientWrite): CommandBody {
  const variable = {
    name: 'X',
    value: { kind: 'plain', bytes: encodeUtf8(value) },
    // Declare the kind of the value, so that the session compares the fingerprints of retries.
    secret: false,
    hash: null,
    type: null,
    comment: null,
    facts: null,
  } as const;
  return {
    kind: 'write',
    conditions: [],
    operations: environments.map((environment) => ({ kind: 'set', environment, createIfAbsent: true, variables: [variable] })),
  };
}
