import { isDeepStrictEqual } from 'node:util';

import type { Identity } from '@env-cli/access';

import type { Reveals } from '../../../calls/audit/reveals.ts';
import type { Refused } from '../../../calls/errors/refusal.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import type { ValueView } from '../../../calls/responses/environment-writer.ts';
import type { CallerRights } from '../../../calls/rights/caller-rights.ts';
import type { Backlog } from './backlog.ts';
import { relationOf, type WatchScope } from './scope.ts';
import type { EncodedChange, SharedChange } from './shared-change.ts';
import type { Subscriber, WatchProgress } from './subscriber.ts';
import { WatchIds } from './watch-ids.ts';
import { WatchRights } from './watch-rights.ts';
import type { WatchedCopies } from './watched-copies.ts';

/** Bytes of unread changes for one watch. Above this limit, the watch drops them, becomes late, and reads them again later. */
const pendingBytesMax = 256 * 1024;
/** The same limit as a number of changes. */
const pendingChangesMax = 1_024;
/** After this many bytes, a message accepts no further revision. */
const messageBytesMax = 512 * 1024;
/**
 * After this many bytes, a message accepts no further change, even of the same revision. The default limit of gRPC clients is 4
 * MiB.
 */
const messageBytesCeiling = 2.5 * 1024 * 1024;

/** The changes in one message: whole revisions, or a part of one revision that is too large. */
export interface WatchBatch {
  readonly changes: readonly Encoded[];
  /** The client has received all changes up to this revision. */
  readonly revision: number;
}

/** Provides changes to live watches. All of them have received the changes up to `position`. */
export interface Feed {
  readonly position: number;
}

/**
 * A cursor over the change log with a limited number of pending changes.
 *
 * - `live`: the dispatcher provides each new change.
 * - `late`: the watch has fallen behind or starts in the past. It reads the change log until it has caught up.
 *
 * Equal watches of a stream are merged into one, so that the work for a change does not depend on their number.
 */
export class Watch implements Subscriber {
  readonly ids: WatchIds;
  readonly scope: WatchScope;
  readonly view: ValueView;
  readonly identity: Identity;
  /** Why the identity of the caller is no longer accepted. Null if it still is. The watches of a stream share this function. */
  readonly refusalOfProof: () => Refused | null;
  /** Equal for watches that show the same changes in the same way. */
  readonly key: string;
  /** Whether the watch has sent no change since the last interval of its stream began. */
  isIdle = false;
  readonly subscription: Subscriber['subscription'];
  readonly #after: number;
  /** What the caller can see. */
  readonly #rights: WatchRights;
  readonly #newReveals: () => Reveals;
  readonly copies: WatchedCopies | null;
  /** Called when the watch has changes to send. */
  readonly #onReady: (watch: Watch) => void;
  #state: 'live' | 'late' | 'ended' = 'late';
  /** The client has read everything up to this revision. Valid only while changes are pending. */
  #sent: number;
  /** The watch has checked all changes up to this revision. A live watch also uses the position of its feed. */
  #seen: number;
  #feed: Feed | null = null;
  #pending: EncodedChange[] = [];
  #pendingBytes = 0;
  readonly #backlog: Backlog;
  /** Whether the last message contained only a part of its last revision. */
  #isWithinRevision = false;

  /** Starts the watch after the revision `after`, as late. */
  constructor(options: {
    readonly id: bigint;
    readonly scope: WatchScope;
    readonly view: ValueView;
    readonly identity: Identity;
    readonly refusalOfProof: () => Refused | null;
    readonly rights: CallerRights;
    readonly after: number;
    readonly subscription?: Subscriber['subscription'];
    readonly newReveals: () => Reveals;
    /** Only in a region. */
    readonly copies?: WatchedCopies | null;
    readonly backlog: Backlog;
    readonly onReady: (watch: Watch) => void;
  }) {
    this.ids = new WatchIds(options.id);
    const { namespace, name, prefix, selector, namesOnly } = options.scope;
    const traits = [options.view, namesOnly, options.copies?.canSpan, options.subscription?.kind, JSON.stringify(selector)];
    this.key = [namespace, name, prefix, ...traits].join(' ');
    this.subscription = options.subscription ?? null;
    this.#after = options.after;
    this.scope = options.scope;
    this.view = options.view;
    this.identity = options.identity;
    this.refusalOfProof = options.refusalOfProof;
    this.#rights = new WatchRights(options.rights, options.scope, options.view);
    this.#sent = options.after;
    this.#seen = options.after;
    this.#newReveals = options.newReveals;
    this.copies = options.copies ?? null;
    this.#backlog = options.backlog;
    this.#onReady = options.onReady;
  }

  get state(): 'live' | 'late' | 'ended' {
    return this.#state;
  }

  /** The watch has checked all changes up to this revision. */
  get seen(): number {
    return this.#feed === null ? this.#seen : Math.max(this.#seen, this.#feed.position);
  }

  /** The client has read all matching changes up to this revision. The watch can continue from here. */
  get sent(): number {
    return this.#pending.length === 0 ? this.seen : this.#sent;
  }

  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  /** Whether the watch must read the change log before it can send anything. */
  get needsRead(): boolean {
    return this.#state === 'late' && !this.hasPending;
  }

  progressIn(name: string): WatchProgress | null {
    return this.#rights.viewOf(name) === null ? null : { after: this.#after, sent: this.sent, home: '' };
  }

  /** Takes over the ids of a watch with the same key. Returns false if the two watches will not send the same changes. */
  merge(other: Watch): boolean {
    const isEven = !this.hasPending && !other.hasPending && this.sent === other.sent;
    const isPossible = isEven && isDeepStrictEqual(this.identity, other.identity) && this.#rights.key === other.#rights.key;
    if (isPossible) this.ids.addAll(other.ids);
    return isPossible;
  }

  /** Checks newer access rules. Returns false if the caller now sees other changes than before. The watch must then end. */
  seesSameWith(rights: CallerRights): boolean {
    return new WatchRights(rights, this.scope, this.view).key === this.#rights.key;
  }

  /** Makes the watch live. It must have caught up with the feed. */
  goLive(feed: Feed): void {
    this.#state = 'live';
    this.#feed = feed;
  }

  end(): void {
    this.#stopAt(this.sent);
    this.#state = 'ended';
  }

  /** Checks a change after `seen`, and adds it to the pending ones if it matches. */
  offer(change: SharedChange): void {
    const relation = relationOf(this.scope, change);
    if (relation === 'none') return;
    const view = this.#rights.viewOf(change.change.name);
    if (view === null || this.copies?.hides(change.change) === true) return;
    const { revision, namespace, name } = change.change;
    // All earlier changes were read by the client or do not match.
    if (this.#pending.length === 0) this.#sent = revision - 1;
    const encoded = change.encoded(view, relation === 'left', this.scope.namesOnly);
    if (encoded.isRevealing) {
      const reveals = this.#newReveals();
      reveals.add(namespace, name, revision);
      for (const origin of encoded.origins) reveals.addOrigin(origin);
    }
    this.#pending.push(encoded);
    this.#countPending(encoded.bytes.length);
  }

  /** Called after all changes of some revisions. A watch falls behind if it or its stream has too many pending changes. */
  endBatch(): void {
    if (this.#pending.length === 0) return;
    if (this.#backlog.isFull || this.#pendingBytes > pendingBytesMax || this.#pending.length > pendingChangesMax)
      this.#fallBehind();
    this.#onReady(this);
  }

  /** Reports that a late watch has read everything up to `revision`. */
  advanceTo(revision: number): void {
    this.#seen = Math.max(this.#seen, revision);
  }

  /** Takes the changes for the next message. Null if there are none. */
  take(): WatchBatch | null {
    const [first] = this.#pending;
    if (first === undefined) return null;
    let count = 0;
    let bytes = 0;
    let { revision } = first;
    for (const change of this.#pending) {
      const isFull = change.revision === revision ? bytes + change.bytes.length > messageBytesCeiling : bytes >= messageBytesMax;
      if (isFull && count > 0) break;
      revision = change.revision;
      bytes += change.bytes.length;
      count++;
    }
    const changes = this.#pending.slice(0, count).map((change) => change.bytes);
    this.#pending = this.#pending.slice(count);
    this.#countPending(-bytes);
    // The client has read everything before the next pending change. Its own revision may be incomplete.
    const [next] = this.#pending;
    this.#isWithinRevision = next?.revision === revision;
    if (next !== undefined) this.#sent = next.revision - 1;
    return { changes, revision: this.sent };
  }

  /** Drops the pending changes. They are still in the change log, after the cursor. */
  #fallBehind(): void {
    if (this.#isWithinRevision) {
      // The changes stay, because the watch would otherwise send the first part of the revision again.
      this.#seen = this.seen;
      this.#feed = null;
    } else {
      this.#stopAt(this.sent);
    }
    this.#state = 'late';
  }

  /** Leaves the feed. The watch or its successor continues after this revision. */
  #stopAt(revision: number): void {
    this.#feed = null;
    this.#seen = revision;
    this.#pending = [];
    this.#countPending(-this.#pendingBytes);
    this.#isWithinRevision = false;
  }

  #countPending(bytes: number): void {
    this.#pendingBytes += bytes;
    this.#backlog.bytes += bytes;
  }
}
