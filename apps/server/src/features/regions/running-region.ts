import {
  LocalRegion,
  type Received,
  RegionError,
  type RegionEvent,
  type RegionHandler,
  regionHandlers,
  ReplicationManager,
  runGossip,
} from '@env-cli/federation';
import { assert } from '@env-cli/support';
import { token } from '../../base/providers.ts';
import { every } from '../../base/services.ts';
import type { MemberRegion, RegionRouter } from '../../calls/regions/region.ts';
import { Listeners } from '../../member/listeners.ts';
import type { Member } from '../../member/member.ts';
import { EventLog, type EventLogParts } from './event-log.ts';
import { asRegionError, type PortParts, regionPortsOf } from './region-ports.ts';
import { siteCheckMs } from './site-watch.ts';

/** Serves other regions on each member, and runs the replication manager while the member is the leader. */
export class RunningRegion implements MemberRegion {
  readonly local: LocalRegion;
  readonly router: RegionRouter = (method) => (request, signal) => this.#handle(method, request, signal);
  readonly #member: Member;
  readonly #events: EventLog;
  readonly #listeners = new Listeners<RegionEvent>();
  readonly #handlers: Map<string, RegionHandler>;
  readonly #unsubscribe: () => void;
  readonly #stopSiteChecks: () => void;
  /** The manager of an earlier term can still wait for its proposals. */
  readonly #runs = new Set<Promise<void>>();
  readonly #stopped = new AbortController();
  #leading: { readonly manager: ReplicationManager; readonly end: AbortController } | null = null;

  constructor(parts: PortParts & EventLogParts) {
    this.#member = parts.member;
    this.#events = new EventLog(parts);
    this.local = new LocalRegion(
      regionPortsOf(parts, (event) => {
        this.#events.add(event);
        this.#listeners.notify(event);
      }),
    );
    this.#handlers = new Map(regionHandlers(this.local));
    this.#runs.add(runGossip(this.local, this.#stopped.signal));
    this.#stopSiteChecks = every(siteCheckMs, () => void this.local.ports.siteRisk());
    this.#unsubscribe = parts.member.onLeadership((leading) => this.#setLeading(leading !== null));
  }

  serve(method: string, handler: RegionHandler): void {
    assert(!this.#handlers.has(method), 'a method between regions has one handler');
    this.#handlers.set(method, handler);
  }

  manager(): ReplicationManager | null {
    return this.#leading?.manager ?? null;
  }

  onEvent(listener: (event: RegionEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  async stop(): Promise<void> {
    this.#unsubscribe();
    this.#stopSiteChecks();
    this.#stopped.abort();
    this.#setLeading(false);
    await Promise.all(this.#runs);
    this.local.close();
  }

  #setLeading(isLeading: boolean): void {
    this.#leading?.end.abort();
    this.#leading = isLeading ? { manager: new ReplicationManager(this.local), end: new AbortController() } : null;
    if (this.#leading === null) return;
    const run: Promise<void> = this.#leading.manager.run(this.#leading.end.signal).finally(() => this.#runs.delete(run));
    this.#runs.add(run);
  }

  async *#handle(method: string, request: Received, signal: AbortSignal): AsyncGenerator {
    const handler = this.#handlers.get(method);
    if (handler === undefined)
      throw RegionError.withNextStep('rejected', 'the called region runs a version without this call. Upgrade it');
    // A follower otherwise delays the entries that a stream waits for.
    const endRequest = this.#member.applyPromptly();
    try {
      yield* handler(request, signal);
    } catch (thrown) {
      const error = asRegionError(thrown);
      if (error instanceof RegionError) throw error;
      const { name } = this.local.ports.describe();
      if (signal.aborted) throw new RegionError('unreached', `a member of the region ${name} ended the call`);
      this.#events.unexpected(`the call ${method} of another region`, error);
      throw RegionError.withNextStep('unavailable', `a member of the region ${name} had an internal error. See its log`);
    } finally {
      endRequest();
    }
  }
}

/** Null without `distributed.region`. */
export const RUNNING_REGION = token<RunningRegion | null>('running region');
