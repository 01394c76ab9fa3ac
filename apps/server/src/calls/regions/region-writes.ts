import { SecretHistory } from '@env-cli/environments';
import { sessionIdBytes } from '@env-cli/keyspace';
import type { WriteRequest } from '@env-cli/wire';

import type { CallContext } from '../admission/call-context.ts';
import { reasonOf } from '../errors/error-reason.ts';
import { invalid, Refused } from '../errors/refusal.ts';
import type { Reads } from '../reads/reads.ts';
import type { Snapshot } from '../reads/snapshot.ts';
import { internalProposal } from '../requests/internal-proposal.ts';
import { namespaceOf } from '../requests/requested-names.ts';
import { demandsOfWrite } from '../rights/environment-demands.ts';
import type { Secrets } from '../secrets/secrets.ts';
import { type ProposalResult, proposalResultOf } from '../writes/proposal-result.ts';
import { demandsOfRestores, demandsOfUnseenRestores, restores } from '../writes/restored-secrets.ts';
import type { SpaceReserve } from '../writes/space-reserve.ts';
import { failBatch, resultOfWrite, type WriteBatch } from '../writes/write-batch.ts';
import { Writes } from '../writes/writes.ts';
import { ForwardedWrites, type ForwardingParts } from './forwarded-writes.ts';
import { HomeSessions } from './home-sessions.ts';
import { HomeWrites } from './home-writes.ts';
import { waitEndOf } from '../reads/known-federation.ts';
import { homeUnreached, requireNamedHome } from './placed-names.ts';
import { base64Of } from './received-call.ts';
import { isWrittenHere, routeOf, type WriteRoute, writtenNames } from './write-route.ts';

/** The longest pause before the next attempt during a move. */
const movePauseMs = 20;

interface RegionWriteParts extends ForwardingParts {
  readonly secrets: Secrets;
  readonly reads: Reads;
  readonly reserve: SpaceReserve;
}

/** The extensions of sessions that the writes of one message share, by the id of the session. */
type KeptSessions = Map<string, Promise<ProposalResult>>;

/** The writes of a region. It finds the home before it proposes, because its log must not contain values that it may not store. */
export class RegionWrites extends Writes {
  readonly atHome: HomeWrites;
  readonly homeSessions: HomeSessions;
  readonly #parts: RegionWriteParts;
  readonly #forwarded: ForwardedWrites;
  readonly #secrets: Secrets;
  readonly #secretHistory = new SecretHistory();

  constructor(parts: RegionWriteParts) {
    const { member, secrets, access, known, reads, calls } = parts;
    super(member, secrets, access, parts.reserve);
    this.#secrets = secrets;
    this.#parts = parts;
    this.#forwarded = new ForwardedWrites(parts);
    this.atHome = new HomeWrites(known, reads, { write: this.#writeHere.bind(this), propose: this.propose.bind(this) });
    this.homeSessions = new HomeSessions(calls);
  }

  override startBatch(batch: WriteBatch): void {
    const { member, known } = this.#parts;
    if (member.view().role === 'leader') return this.#splitByHome(batch);
    // A follower can lack a placement that excludes this region.
    known.newest(batch.context.deadline).then(
      () => this.#splitByHome(batch),
      (error: unknown) => failBatch(batch, error),
    );
  }

  #splitByHome({ context, requests, callbacks }: WriteBatch): void {
    const federation = this.#parts.known.recent;
    const kept: KeptSessions = new Map();
    const route = (at: number): void => {
      this.#route(context, requests[at]!, kept).then(
        (result) => callbacks.done(at, result),
        (error: unknown) => callbacks.failed(at, error),
      );
    };
    const own: number[] = [];
    for (const [at, request] of requests.entries()) {
      const isHere = federation === null || (federation !== undefined && isWrittenHere(federation, request));
      if (isHere && request.home === undefined) own.push(at);
      else route(at);
    }
    if (own.length === 0) return callbacks.started?.();
    super.startBatch({
      context,
      requests: own.length === requests.length ? requests : own.map((at) => requests[at]!),
      callbacks: {
        done: (at, result) => callbacks.done(own[at]!, result),
        failed: (at, error) => (hasMoved(error) ? route(own[at]!) : callbacks.failed(own[at]!, error)),
        started: callbacks.started,
      },
    });
  }

  /** Proposes in this region, without a search for the home. */
  #writeHere(context: CallContext, request: WriteRequest): Promise<ProposalResult> {
    return resultOfWrite(context, request, (batch) => super.startBatch(batch));
  }

  async #route(context: CallContext, request: WriteRequest, kept: KeptSessions): Promise<ProposalResult> {
    const { member, access, known, reads } = this.#parts;
    const untilMs = waitEndOf(context);
    // This checks the names and their number, also without access control.
    demandsOfWrite(request, access.mirrors);
    if (context.demands === null) await access.require(context.identity, (mirrors) => demandsOfWrite(request, mirrors));
    if (request.session !== undefined) await this.#keep(context, request.session.sessionId, kept);
    const endPrompt = member.applyPromptly();
    try {
      for (;;) {
        const { appliedCount } = known.local;
        const route = await reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, (snapshot) =>
          this.#routeIn(snapshot, request),
        );
        try {
          if (route.kind === 'here') return await this.#writeHere({ ...context, trace: null }, { ...request, home: undefined });
          if (route.kind === 'forward') {
            if (request.session !== undefined) this.homeSessions.note(request.session.sessionId, route.home);
            return await this.#forwarded.write({ context, request, route, untilMs });
          }
        } catch (error) {
          if (!hasMoved(error)) throw error;
        }
        if (route.kind !== 'here' && performance.now() >= untilMs)
          throw route.kind === 'wait' ? route.refused : homeUnreached(route.placement, 'its move has not ended', true);
        await known.advanced(appliedCount, performance.now() + movePauseMs);
      }
    } finally {
      endPrompt();
    }
  }

  #routeIn({ tables, rights }: Snapshot, request: WriteRequest): WriteRoute {
    const { known } = this.#parts;
    const federation = known.in(tables);
    if (rights.isLimited) rights.require((mirrors) => demandsOfWrite(request, mirrors));
    const state = federation && { tables, federation, namespace: namespaceOf(request) };
    const route: WriteRoute = state === null ? { kind: 'here' } : routeOf(state, request, known.local.ports.describe());
    if (request.home !== undefined) requireNamedHome(federation, writtenNames(request), request.home);
    if (route.kind === 'forward' && request.emergency === true)
      throw new Refused({ code: 'not-home', environment: route.placement.prefix, home: route.home.name });
    if (route.kind === 'forward' && restores(request))
      rights.require(() =>
        request.home === undefined
          ? demandsOfRestores(request, tables, this.#secretHistory.in(tables), this.#secrets)
          : demandsOfUnseenRestores(request),
      );
    return route;
  }

  /** A forwarded write uses its session here too. The command also checks the owner, and brings the time of the state up to date. */
  #keep({ principal, deadline }: CallContext, session: Uint8Array, kept: KeptSessions): Promise<ProposalResult> {
    if (session.length !== sessionIdBytes)
      throw invalid('session.session_id', `must be ${sessionIdBytes} bytes, not ${session.length}`);
    const key = base64Of(session);
    const keeping =
      kept.get(key) ??
      this.#parts.member
        .propose(internalProposal({ kind: 'keep-session', session }, { principal }), deadline)
        .then((applied) => proposalResultOf(applied, 0));
    kept.set(key, keeping);
    return keeping;
  }
}

/** Whether a write reached a region that is not its home. It was not executed, and no session has stored the refusal. */
function hasMoved(error: unknown): boolean {
  return error instanceof Refused ? error.refusal.code === 'not-home' : reasonOf(error) === 'REGIONS_CHANGED';
}
