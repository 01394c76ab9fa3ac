import { allChangesOf, changesAfter, SecretHistory } from '@env-cli/environments';
import { readProgress, type ReadTables, toRevision } from '@env-cli/keyspace';
import type { Federation } from '@env-cli/regions';

import { Refused } from '../../../calls/errors/refusal.ts';
import type { KnownFederation } from '../../../calls/reads/known-federation.ts';
import type { AccessControl } from '../../../calls/rights/access-control.ts';
import type { CallerRights } from '../../../calls/rights/caller-rights.ts';
import type { Secrets } from '../../../calls/secrets/secrets.ts';
import { type Member, MemberUnavailable, type ReadTurns } from '../../../member/member.ts';
import { ScopeIndex } from './scope-index.ts';
import { SharedChange } from './shared-change.ts';
import type { Feed, Watch } from './watch.ts';

/** Limits for one read of the change log. */
const readLimit = { rowsMax: 1_000, bytesMax: 1024 * 1024 } as const;
/** Limits for the changes of one environment. A watch that lags further reads the change log. */
const ownChangesLimit = { rowsMax: 64, bytesMax: 128 * 1024 } as const;
/** Maximum number of watches and changes in one read of single environments. Other calls wait meanwhile. */
const ownRowsMax = 1_000;
/** Time limit for a local read. It waits only for the thread. */
const readTimeoutMs = 60_000;
/** Delay before the next attempt when the member could not read. */
const pumpRetryMs = 1_000;
/** Maximum number of changes that late watches check in one read, in total. Other calls wait meanwhile. */
const sharedOffersMax = 50_000;

/** Called when the dispatcher ends a watch. */
export type WatchEndListener = (watch: Watch, reason: unknown) => void;

/**
 * Distributes changes to the watches of a member. It reads each change once and finds the affected watches through an index.
 *
 * All live watches have received the changes up to `position`. A late watch reads the change log itself. It becomes live in the
 * same turn of the event loop in which it reaches `position`, so no change is lost or sent twice.
 */
export class Dispatcher implements Feed {
  readonly #member: Member;
  readonly #secrets: Secrets;
  readonly #access: AccessControl;
  readonly #secretHistory = new SecretHistory();
  readonly #index = new ScopeIndex();
  /** Ends the request for prompt changes. Null without watches. */
  #endPrompt: (() => void) | null = null;
  /** All watches, live and late. */
  readonly #watches = new Map<Watch, WatchEndListener>();
  readonly #live = new Set<Watch>();
  #position = 0;
  #pumping = false;
  #newest = 0;
  readonly #known: KnownFederation | undefined;
  #federationVersion = 0;
  readonly #onFault: (error: unknown) => void;
  readonly #unsubscribe: readonly (() => void)[];

  constructor(
    member: Member,
    secrets: Secrets,
    access: AccessControl,
    onFault: (error: unknown) => void,
    known?: KnownFederation,
  ) {
    this.#known = known;
    this.#member = member;
    this.#secrets = secrets;
    this.#onFault = onFault;
    this.#access = access;
    this.#unsubscribe = [
      member.onApplied((revision) => {
        this.#newest = revision;
        this.#pump();
      }),
      member.onStateReplaced(() => this.#endAll()),
      access.onChanged(() => this.#checkRights()),
    ];
  }

  /** All live watches have received the changes up to this revision. */
  get position(): number {
    return this.#position;
  }

  get watches(): Iterable<Watch> {
    return this.#watches.keys();
  }

  /** Number of watches of all clients. */
  get count(): number {
    let count = 0;
    for (const watch of this.#watches.keys()) count += watch.ids.size;
    return count;
  }

  /** The largest number of revisions that a watch lags. */
  get lagRevisions(): number {
    let lowest = this.#newest;
    for (const watch of this.#watches.keys()) lowest = Math.min(lowest, watch.sent);
    return this.#newest - lowest;
  }

  /** Adds a watch. It starts as late. */
  add(watch: Watch, onEnd: WatchEndListener): void {
    this.#watches.set(watch, onEnd);
    this.#endPrompt ??= this.#member.applyPromptly();
  }

  remove(watch: Watch): void {
    this.#watches.delete(watch);
    if (this.#watches.size === 0) {
      this.#endPrompt?.();
      this.#endPrompt = null;
    }
    this.#detach(watch);
    watch.end();
  }

  /**
   * Reads the next changes for a late watch, and makes it live if it has caught up. Rejects with `Refused` if its position was
   * compacted. The late watches in `others` share the read if it covers their position, so that they do not all read the same rows.
   */
  async catchUp(watch: Watch, others: Iterable<Watch>, turns?: ReadTurns): Promise<void> {
    await this.#read((tables) => {
      if (watch.state !== 'late' || this.#catchUpByName(tables, watch, others)) return;
      const after = watch.seen;
      const result = changesAfter(tables, toRevision(after), readLimit);
      if (result.kind === 'refused') {
        const { refusal } = result;
        // The client has seen a newer state at another member. This member will receive these changes soon.
        if (refusal.code === 'future-revision') return this.#goLive(watch, refusal.newest);
        throw new Refused(
          refusal.code === 'compacted'
            ? { ...refusal, asked: toRevision(watch.seen + 1), oldest: toRevision(refusal.oldest + 1) }
            : refusal,
        );
      }
      const later = this.#secretHistory.in(tables);
      const changes = result.changes.map((change) => new SharedChange(change, this.#secrets, later));
      this.#advance(watch, changes, result);
      if (changes.length === 0) return;
      const byName = Map.groupBy(changes, ({ change }) => change.name);
      let offers = 0;
      for (const other of others) {
        if (other.seen < after || other.seen >= result.upTo) continue;
        const offered = other.scope.name === null ? changes : (byName.get(other.scope.name) ?? []);
        offers += offered.length;
        if (offers > sharedOffersMax) return;
        try {
          this.#advance(other, offered, result);
        } catch (error) {
          this.#endOne(other, error);
        }
      }
    }, turns);
  }

  close(): void {
    for (const end of this.#unsubscribe) end();
    this.#endAll();
  }

  /**
   * Ends the watches of blocked callers, and those whose callers now see other environments. The client must read these before it
   * starts a new watch.
   */
  #checkRights(): void {
    // Other calls wait meanwhile, so the proof of a stream is checked only once.
    const refusals = new Map<Watch['refusalOfProof'], Refused | null>();
    let rights: CallerRights | undefined;
    for (const watch of this.#watches.keys()) {
      const { refusalOfProof, identity } = watch;
      if (rights?.identity !== identity) rights = this.#access.rightsOf(identity);
      if (!refusals.has(refusalOfProof)) refusals.set(refusalOfProof, refusalOfProof());
      const sameRights = watch.seesSameWith(rights);
      const refused = refusals.get(refusalOfProof) ?? (sameRights ? null : new Refused({ code: 'rights-changed' }));
      if (refused !== null) this.#endOne(watch, refused);
    }
  }

  /** Ends the watches of names that this region no longer has. */
  #checkCopies(federation: Federation | null): void {
    if (federation === null || federation.version === this.#federationVersion) return;
    this.#federationVersion = federation.version;
    for (const watch of this.#watches.keys()) {
      const refused = watch.copies?.refusalIn(federation) ?? null;
      if (refused !== null) this.#endOne(watch, refused);
    }
  }

  /**
   * Lets watches of single environments read only their own changes. After the loss of a member, each stream would otherwise read
   * all changes since then. Returns false if `first` must read the change log. `others` is then not used.
   */
  #catchUpByName(tables: ReadTables, first: Watch, others: Iterable<Watch>): boolean {
    const later = this.#secretHistory.in(tables);
    let rows = 0;
    const advance = (watch: Watch): boolean => {
      const { namespace, name } = watch.scope;
      const batch = name === null ? null : allChangesOf(tables, { namespace, name }, toRevision(watch.seen), ownChangesLimit);
      rows += 1 + (batch?.changes.length ?? (name === null ? 0 : ownChangesLimit.rowsMax));
      if (batch === null) return false;
      this.#advance(
        watch,
        batch.changes.map((change) => new SharedChange(change, this.#secrets, later)),
        batch,
      );
      return true;
    };
    if (!advance(first)) return false;
    for (const other of others) {
      if (rows >= ownRowsMax) break;
      try {
        if (other.needsRead) advance(other);
      } catch (error) {
        this.#endOne(other, error);
      }
    }
    return true;
  }

  /** Offers the changes of one read to a late watch. */
  #advance(
    watch: Watch,
    changes: readonly SharedChange[],
    { upTo, more }: { readonly upTo: number; readonly more: boolean },
  ): void {
    for (const change of changes) if (change.change.revision > watch.seen) watch.offer(change);
    watch.advanceTo(upTo);
    if (!more && (this.#live.size === 0 || upTo >= this.#position)) this.#goLive(watch, upTo);
  }

  #goLive(watch: Watch, newest: number): void {
    if (this.#live.size === 0) this.#position = newest;
    this.#live.add(watch);
    this.#index.add(watch);
    watch.goLive(this);
    // Changes that were applied while no watch was live have not been distributed yet.
    this.#pump();
  }

  #detach(watch: Watch): void {
    if (this.#live.delete(watch)) this.#index.remove(watch);
  }

  #pump(): void {
    if (this.#pumping || this.#live.size === 0) return;
    this.#pumping = true;
    this.#readPending().then(
      () => (this.#pumping = false),
      (error: unknown) => {
        this.#pumping = false;
        if (error instanceof MemberUnavailable) {
          // A stopping member ends its streams itself.
          if (error.code !== 'stopping') setTimeout(() => this.#pump(), pumpRetryMs).unref();
          return;
        }
        if (!(error instanceof Refused)) this.#onFault(error);
        this.#endAll(error);
      },
    );
  }

  async #readPending(): Promise<void> {
    let more = true;
    while (more && this.#live.size > 0) {
      more = await this.#read((tables) => {
        const result = changesAfter(tables, toRevision(this.#position), readLimit);
        if (result.kind === 'refused') {
          if (result.refusal.code === 'future-revision') return false;
          throw new Refused(result.refusal);
        }
        this.#offer(
          result.changes.map((change) => new SharedChange(change, this.#secrets)),
          result.upTo,
        );
        return result.more;
      });
    }
  }

  #offer(changes: readonly SharedChange[], upTo: number): void {
    const concerned = new Set<Watch>();
    for (const change of changes) {
      for (const watch of this.#index.candidates(change)) {
        // The watch became live at a later revision and has already received this change.
        if (change.change.revision <= watch.seen) continue;
        try {
          watch.offer(change);
          concerned.add(watch);
        } catch (error) {
          if (!(error instanceof Refused)) throw error;
          // This member cannot decrypt a secret that the watch must display. End only this watch.
          concerned.delete(watch);
          this.#endOne(watch, error);
        }
      }
    }
    this.#position = upTo;
    for (const watch of concerned) {
      watch.endBatch();
      if (watch.state === 'late') this.#detach(watch);
    }
  }

  #read<T>(work: (tables: ReadTables) => T, turns?: ReadTurns): Promise<T> {
    const need = { freshness: { kind: 'any' }, appliedIndex: 0, deadline: performance.now() + readTimeoutMs, turns } as const;
    return this.#member.read(need, (tables) => {
      // Changes are checked by rules that are at least as new. New rules can end watches here.
      this.#access.follow(tables, readProgress(tables).accessVersion);
      if (this.#known !== undefined) this.#checkCopies(this.#known.in(tables));
      return work(tables);
    });
  }

  #endOne(watch: Watch, reason: unknown): void {
    // The listener reads the position of the watch and then removes it.
    this.#watches.get(watch)?.(watch, reason);
  }

  /** Ends all watches because the state was replaced. The changes between the old and the new state are unknown. */
  #endAll(reason: unknown = new Refused({ code: 'state-replaced', revision: this.#newest })): void {
    const ended = [...this.#watches];
    for (const [watch] of ended) this.remove(watch);
    this.#position = 0;
    for (const [watch, onEnd] of ended) onEnd(watch, reason);
  }
}
