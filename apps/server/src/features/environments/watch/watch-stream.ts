import type { Federation } from '@env-cli/regions';
import { furtherStartsMax, type Status, type WatchRequest, WatchRequestSchema, type WatchStart } from '@env-cli/wire';

import { type CallContext, requireProof } from '../../../calls/admission/call-context.ts';
import type { ClientReveals, Reveals } from '../../../calls/audit/reveals.ts';
import { decodeResumeToken } from '../../../calls/cursors/resume-token.ts';
import { invalid, Refused, refuseUnknownFields } from '../../../calls/errors/refusal.ts';
import { callerOf } from '../../../calls/reads/read-memory.ts';
import type { Reads } from '../../../calls/reads/reads.ts';
import { issuerOf } from '../../../calls/reads/snapshot.ts';
import { spanOffer } from '../../../calls/regions/placed-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { viewOf } from '../../../calls/responses/environment-writer.ts';
import type { AccessControl } from '../../../calls/rights/access-control.ts';
import type { Inbox } from '../../../calls/transport-calls.ts';
import { type Member, stalledError } from '../../../member/member.ts';
import { abortListenersOf } from '../shared-signal.ts';
import { Backlog } from './backlog.ts';
import type { Dispatcher } from './dispatcher.ts';
import { scopeOf } from './scope.ts';
import type { SlotLogs } from './spanning/slot-logs.ts';
import { SpanningWatches } from './spanning/spanning-watches.ts';
import { StartRevisions } from './start-revision.ts';
import { subscriptionOf } from './subscriber.ts';
import { WatchIds } from './watch-ids.ts';
import { WatchLags } from './watch-lags.ts';
import { demandOfWatch } from './watch-rights.ts';
import { WatchWriter } from './watch-writer.ts';
import { Watch } from './watch.ts';
import { spannedSlots, WatchedCopies } from './watched-copies.ts';

/** Number of watches on one stream. */
const watchesMax = 10_000;
/** Number of unread replies to starts and cancels. At this limit, the member stops reading from the stream. */
const repliesMax = 1_024;
/** After this many bytes, a bundle accepts no further message. */
const bundleBytesMax = 16 * 1024;

/** The parts of the member that a watch stream uses. */
export interface WatchServices {
  readonly member: Member;
  readonly reads: Reads;
  readonly dispatcher: Dispatcher;
  readonly access: AccessControl;
  /** Admits a request on the stream. */
  readonly admit: () => CallContext;
  readonly statusOf: (error: unknown) => Status;
  /** Interval of progress messages for a watch without changes. */
  readonly progressIntervalMs: number;
  /** Whether the client accepts messages for several watches. */
  readonly sharesMessages: boolean;
  /** Whether the client accepts several messages in one. */
  readonly acceptsBundles: boolean;
  /** Aborts when the member stops. */
  readonly draining: AbortSignal;
  /** Only in a region. */
  readonly logs?: SlotLogs;
  /** Whether the client repeats a watch over several regions if a refusal offers this. */
  readonly offersSpan?: boolean;
}

/**
 * A stream with many watches. Each message is created when the client reads it, and the watches take turns. A client that stops
 * reading therefore costs only the pending changes of its watches.
 */
export class WatchStream {
  readonly #services: WatchServices;
  readonly #inbox: Inbox<WatchRequest>;
  readonly #writer: WatchWriter;
  readonly #lags: WatchLags;
  readonly #spanning: SpanningWatches | undefined;
  /** Equal watches are merged, so several ids can have the same watch. */
  readonly #byId = new Map<bigint, Watch>();
  readonly #watches = new Set<Watch>();
  /** By key: the watches into which later ones are merged. */
  readonly #merged = new Map<string, Watch>();
  /** Replies to requests. They are sent first. */
  #replies: Encoded[] = [];
  /** Watches that may have changes to send, in their order. */
  readonly #ready = new Set<Watch>();
  readonly #progressDue = new Set<Watch>();
  readonly #backlog = new Backlog();
  /** The context of an earlier request. The watches share it, so that they do not keep one each. */
  #caller: CallContext | undefined;
  #reveals: ClientReveals | undefined;
  #inboxEnded = false;
  #closed = false;
  #failure: unknown;
  #wakeWriter: (() => void) | undefined;
  #wakeReader: (() => void) | undefined;

  constructor(inbox: Inbox<WatchRequest>, services: WatchServices) {
    this.#inbox = inbox;
    this.#services = services;
    this.#writer = new WatchWriter(issuerOf(services.member), services.acceptsBundles);
    this.#lags = new WatchLags(services.reads, services.access);
    const { logs } = services;
    this.#spanning =
      logs &&
      new SpanningWatches({ ...services, logs, writer: this.#writer, lags: this.#lags, wake: () => this.#wakeWriter?.() });
  }

  /** The messages of the stream, created as fast as the client reads them. */
  async *messages(): AsyncIterable<Encoded> {
    const { draining, progressIntervalMs, dispatcher, reads, member } = this.#services;
    const reading = this.#read();
    const tick = setInterval(() => this.#tick(), progressIntervalMs);
    const endLagReports = reads.ages.onChanged(() => this.#reportLags());
    const wake = (): void => this.#wakeWriter?.();
    abortListenersOf(draining).add(wake);
    const endStallReports = member.disk.onStalled(wake);
    this.#inbox.onCancelled(wake);
    try {
      for (;;) {
        if (this.#failure !== undefined) throw this.#failure;
        if (this.#inbox.cancelled) return;
        if (draining.aborted) throw new Refused({ code: 'stopping', problem: 'the member is stopping' });
        if (member.disk.isStalled) throw stalledError();
        const message = await this.#next();
        if (message !== null) {
          yield this.#canBundle() ? await this.#bundleFrom(message) : message;
          continue;
        }
        if (this.#isIdle()) {
          if (this.#inbox.cancelled || (this.#inboxEnded && this.#watchCount === 0)) return;
          await new Promise<void>((resolve) => (this.#wakeWriter = resolve));
          this.#wakeWriter = undefined;
        }
      }
    } finally {
      this.#closed = true;
      clearInterval(tick);
      endLagReports();
      endStallReports();
      abortListenersOf(draining).delete(wake);
      for (const watch of this.#watches) dispatcher.remove(watch);
      this.#watches.clear();
      this.#spanning?.close();
      this.#inbox.close();
      this.#wakeReader?.();
      await reading;
    }
  }

  get #watchCount(): number {
    return this.#byId.size + (this.#spanning?.size ?? 0);
  }

  get #replyCount(): number {
    return this.#replies.length + (this.#spanning?.messageCount ?? 0);
  }

  #isIdle(): boolean {
    if (this.#failure !== undefined || this.#services.draining.aborted || this.#services.member.disk.isStalled) return false;
    return this.#replyCount === 0 && this.#ready.size === 0 && this.#progressDue.size === 0;
  }

  /** Whether another message can follow at once. A bundle never waits. */
  #canBundle(): boolean {
    if (!this.#services.acceptsBundles || this.#failure !== undefined) return false;
    const [watch] = this.#ready;
    return this.#replyCount > 0 || (watch === undefined ? this.#progressDue.size > 0 : !watch.needsRead);
  }

  /** grpc-js writes each message separately to the socket, which costs more than all other work for an event. */
  async #bundleFrom(first: Encoded): Promise<Encoded> {
    const messages = [first];
    for (let bytes = first.length; bytes < bundleBytesMax && this.#canBundle();) {
      const message = await this.#next();
      if (message === null) continue;
      messages.push(message);
      bytes += message.length;
    }
    return messages.length === 1 ? first : this.#writer.bundle(messages);
  }

  /** The next message. Null if there is none, or if a late watch has read changes without a match. */
  async #next(): Promise<Encoded | null> {
    const reply = this.#replies.shift() ?? this.#spanning?.take();
    if (reply !== undefined) {
      this.#wakeReader?.();
      return reply;
    }
    const [watch] = this.#ready;
    if (watch !== undefined) return this.#nextOf(watch);
    const [idle] = this.#progressDue;
    return idle === undefined ? null : this.#progressFrom(idle);
  }

  /** The following watches share the message if it would be equal for them. */
  #progressFrom(first: Watch): Encoded {
    const { sent } = first;
    const [ids, lag] = [[first.ids], this.#lags.report(first, sent)];
    this.#progressDue.delete(first);
    for (const other of this.#services.sharesMessages && lag === null ? this.#progressDue : []) {
      if (other.sent !== sent || this.#lags.report(other, sent) !== null) break;
      this.#progressDue.delete(other);
      ids.push(other.ids);
    }
    return this.#writer.progress(WatchIds.of(ids), sent, lag);
  }

  async #nextOf(watch: Watch): Promise<Encoded | null> {
    if (watch.needsRead) {
      try {
        await this.#services.dispatcher.catchUp(watch, this.#lateWatches(), this.#caller?.turns);
      } catch (error) {
        if (this.#watches.has(watch)) this.#end(watch, error);
        return null;
      }
      // One of these replies can start a watch that was merged into this one.
      if (this.#replies.length > 0) return null;
    }
    // Move the watch to the end of the queue, or remove it if it has nothing more to send.
    this.#ready.delete(watch);
    const batch = watch.take();
    if (watch.hasPending || watch.state === 'late') this.#ready.add(watch);
    if (batch !== null) {
      watch.isIdle = false;
      this.#progressDue.delete(watch);
    } else if (watch.state === 'live' && this.#lags.hasNews(watch, watch.sent)) {
      // The lag at its start was that of an earlier revision.
      this.#progressDue.add(watch);
    }
    const message = batch === null ? null : this.#writer.changes(watch.ids, batch, this.#lags.report(watch, batch.revision));
    this.#merge(watch);
    return message;
  }

  /** The late watches, as long as the stream has space for their changes. */
  *#lateWatches(): Iterable<Watch> {
    for (const watch of this.#ready) {
      if (!this.#backlog.hasSpaceForLateWatches) return;
      if (watch.state === 'late') yield watch;
    }
  }

  /** Merges a watch into an equal one, if the client accepts messages for several watches. */
  #merge(watch: Watch): void {
    if (!this.#services.sharesMessages || !this.#watches.has(watch)) return;
    const merged = this.#merged.get(watch.key);
    if (merged === watch) return;
    if (merged?.merge(watch) === true) {
      for (const id of watch.ids) this.#byId.set(id, merged);
      this.#forget(watch);
    } else if (merged?.state !== 'live') {
      this.#merged.set(watch.key, watch);
    }
  }

  #tick(): void {
    this.#spanning?.tick();
    for (const watch of this.#watches) {
      if (watch.isIdle) this.#progressDue.add(watch);
      watch.isIdle = true;
    }
    this.#wakeWriter?.();
  }

  #reportLags(): void {
    this.#spanning?.reportLags();
    for (const watch of this.#watches) if (this.#lags.hasNews(watch, watch.sent)) this.#progressDue.add(watch);
    this.#wakeWriter?.();
  }

  async #read(): Promise<void> {
    try {
      while (!this.#closed) {
        if (this.#replyCount >= repliesMax) {
          await new Promise<void>((resolve) => (this.#wakeReader = resolve));
          continue;
        }
        const request = await this.#inbox.next();
        if (request === null) break;
        const starts = new StartRevisions(this.#services.reads);
        for (const single of singleRequestsOf(request)) await this.#take(single, starts);
        this.#wakeWriter?.();
      }
    } catch (error) {
      this.#failure = error;
    } finally {
      this.#inboxEnded = true;
      this.#wakeWriter?.();
    }
  }

  async #take(request: WatchRequest, starts: StartRevisions): Promise<void> {
    const { watchId, action } = request;
    if (watchId <= 0n) throw invalid('watch_id', 'must be greater than 0, and new for each watch of the stream');
    const running = this.#byId.get(watchId);
    const spans = this.#spanning?.has(watchId) === true;
    if (action.case === 'cancel') {
      if (spans) this.#spanning.end(watchId, null);
      else if (running === undefined) this.#refuse(watchId, new Refused({ code: 'watch-id-unknown', watchId }));
      else this.#cancel(running, watchId);
      return;
    }
    if (running !== undefined || spans) throw new Refused({ code: 'watch-id-taken', watchId });
    try {
      const context = this.#services.admit();
      refuseUnknownFields(WatchRequestSchema, request);
      if (action.case === undefined) throw invalid('action', 'must be start or cancel');
      if (this.#watchCount >= watchesMax) throw new Refused({ code: 'too-many-watches', max: watchesMax });
      context.turns.usage.calls++;
      // The wait for the turn must not count towards the deadline.
      const waits = context.turns.mustWait('call');
      await context.turns.run('call', () => this.#start(waits ? this.#services.admit() : context, watchId, action.value, starts));
    } catch (error) {
      this.#refuse(watchId, error);
    }
  }

  async #start(context: CallContext, watchId: bigint, start: WatchStart, starts: StartRevisions): Promise<void> {
    const scope = scopeOf(start);
    const view = viewOf(start.view, 'start.view');
    await this.#services.access.require(context.identity, () => [demandOfWatch(scope, view)]);
    const {
      member,
      access,
      reads: { regions },
      offersSpan = false,
    } = this.#services;
    const resumed =
      start.resumeToken === '' ? null : decodeResumeToken(issuerOf(member), start.resumeToken, 'start.resume_token');
    const after = resumed?.revision ?? (await starts.before(context, start));
    if (this.#closed) return;
    requireProof(context, access.rules.version);
    const subscription = subscriptionOf(callerOf(context), scope, view);
    if (start.spanRegions === true) {
      if (regions === null) throw invalid('start.span_regions', 'needs a region of a federation');
      const copies = new WatchedCopies(regions.known, scope, { reach: 'spans', slotsIn: null });
      const from = resumed ?? (start.startRevision === 0n ? null : { revision: after, slots: new Map() });
      return this.#spanning!.start(
        watchId,
        { start, scope, view, subscription, hides: (change) => copies.hides(change) },
        context.identity,
        from,
      );
    }
    if (resumed !== null && resumed.slots.size > 0) throw spanOffer('the scope of the resume token');
    const slotsIn =
      offersSpan && start.spanRegions === undefined
        ? (federation: Federation) => spannedSlots(federation, scope, view, access.rightsOf(context.identity))
        : null;
    if (this.#caller?.principal !== context.principal) [this.#caller, this.#reveals] = [context, undefined];
    const watch = new Watch({
      id: watchId,
      scope,
      view,
      identity: context.identity,
      refusalOfProof: this.#refusalOfProof,
      // No rule can change between this line and the next one, which adds the watch to the dispatcher.
      rights: this.#services.access.rightsOf(context.identity),
      after,
      subscription,
      newReveals: this.#newReveals,
      copies: regions && new WatchedCopies(regions.known, scope, { reach: 'local', slotsIn }),
      backlog: this.#backlog,
      onReady: this.#onReady,
    });
    this.#byId.set(watchId, watch);
    this.#watches.add(watch);
    this.#services.dispatcher.add(watch, this.#onEnded);
    this.#replies.push(this.#writer.started(watch.ids, after + 1, this.#lags.report(watch, after)));
    this.#ready.add(watch);
    this.#merge(watch);
  }

  readonly #refusalOfProof = (): Refused | null => this.#caller!.refusalOfProof();

  readonly #newReveals = (): Reveals => (this.#reveals ??= this.#services.reads.revealsOf(this.#caller!)).restart();

  readonly #onReady = (watch: Watch): void => {
    this.#ready.add(watch);
    this.#wakeWriter?.();
  };

  readonly #onEnded = (watch: Watch, reason: unknown): void => {
    // The proof belongs to the whole stream. The client needs a new stream with another one.
    this.#failure ??= this.#refusalOfProof() ?? undefined;
    this.#end(watch, reason);
  };

  #cancel(watch: Watch, watchId: bigint): void {
    if (watch.ids.size === 1) {
      this.#end(watch, null);
      return;
    }
    watch.ids.delete(watchId);
    this.#byId.delete(watchId);
    this.#replies.push(this.#writer.ended(new WatchIds(watchId), watch.sent, null));
  }

  /** Ends a running watch. */
  #end(watch: Watch, reason: unknown): void {
    const { sent } = watch;
    for (const id of watch.ids) this.#byId.delete(id);
    this.#forget(watch);
    this.#replies.push(this.#writer.ended(watch.ids, sent, reason === null ? null : this.#services.statusOf(reason)));
    this.#wakeWriter?.();
  }

  #forget(watch: Watch): void {
    if (this.#merged.get(watch.key) === watch) this.#merged.delete(watch.key);
    this.#watches.delete(watch);
    this.#ready.delete(watch);
    this.#progressDue.delete(watch);
    this.#services.dispatcher.remove(watch);
  }

  /** Refuses a request that did not start a watch. */
  #refuse(watchId: bigint, reason: unknown): void {
    this.#replies.push(this.#writer.ended(new WatchIds(watchId), null, this.#services.statusOf(reason)));
  }
}

/** Each further start becomes a request of its own. Throws `Refused`, which ends the stream. */
function singleRequestsOf(request: WatchRequest): readonly WatchRequest[] {
  const { watchId, action, furtherStarts } = request;
  if (furtherStarts.length === 0) return [request];
  if (action.case !== 'start') throw invalid('further_starts', 'needs the action start');
  if (furtherStarts.length > furtherStartsMax) throw invalid('further_starts', `can have at most ${furtherStartsMax} items`);
  if (watchId + BigInt(furtherStarts.length) >= 2n ** 63n) throw invalid('watch_id', 'leaves no numbers for further_starts');
  return [action.value, ...furtherStarts].map((value, at) => ({
    ...request,
    watchId: watchId + BigInt(at),
    action: { case: 'start', value },
    furtherStarts: [],
  }));
}
