import { SecretHistory } from '@env-cli/environments';
import type { ReadOptions } from '@env-cli/wire';

import { type Member, MemberUnavailable, type ReadNeed, stalledError } from '../../member/member.ts';
import { type CallContext, requireProof } from '../admission/call-context.ts';
import { missedTurn } from '../admission/first-turn.ts';
import type { Audit } from '../audit/audit.ts';
import { ClientReveals } from '../audit/reveals.ts';
import { Refused } from '../errors/refusal.ts';
import type { ForwardedCall, LeaderCalls } from '../leader-calls.ts';
import { homeWithoutPlacement } from '../requests/selection.ts';
import type { PlacedReads } from './placed-reads.ts';
import type { Encoded } from '../requests/service-definition.ts';
import type { Header } from '../responses/response-header.ts';
import type { AccessControl } from '../rights/access-control.ts';
import type { CallerRights } from '../rights/caller-rights.ts';
import type { RevocationLag } from '../rights/revocation-lag.ts';
import type { Secrets } from '../secrets/secrets.ts';
import type { ProposalResult } from '../writes/proposal-result.ts';
import { noteForwarded } from './forwarded-reads.ts';
import type { ReadHandler } from './read-handler.ts';
import { ReadMemory } from './read-memory.ts';
import { type DefaultConsistency, requirementsOf, type ReadRequirements } from './read-requirements.ts';
import { headerOf, issuerOf, Snapshot } from './snapshot.ts';
import type { StateAges } from './state-ages.ts';

/** The share of its deadline that a read waits for the local state before it is forwarded to the leader. */
const localTimeShare = 0.5;

/** The parts of the member that serve reads. */
export interface ReadServices {
  readonly member: Member;
  readonly leader: LeaderCalls;
  /** The consistency of requests that do not specify one. */
  readonly defaultLevel: DefaultConsistency;
  readonly secrets: Secrets;
  readonly access: AccessControl;
  readonly audit: Audit;
  readonly revocationLag: RevocationLag;
  readonly ages: StateAges;
  /** Defaults to null: the member has no `distributed.region`. */
  readonly regions?: PlacedReads | null;
}

/** Serves reads with the requested consistency: from the local state if possible, and otherwise through the leader. */
export class Reads {
  readonly regions: PlacedReads | null;
  readonly ages: StateAges;
  readonly memory = new ReadMemory();
  readonly #member: Member;
  readonly #leader: LeaderCalls;
  readonly #defaultLevel: DefaultConsistency;
  readonly #secrets: Secrets;
  readonly #access: AccessControl;
  readonly #audit: Audit;
  readonly #revocationLag: RevocationLag;
  readonly #secretHistory = new SecretHistory();

  constructor({ member, leader, defaultLevel, secrets, access, audit, revocationLag, ages, regions = null }: ReadServices) {
    this.ages = ages;
    this.regions = regions;
    this.#revocationLag = revocationLag;
    this.#access = access;
    this.#secrets = secrets;
    this.#audit = audit;
    this.#member = member;
    this.#leader = leader;
    this.#defaultLevel = defaultLevel;
  }

  requirementsOf(options: ReadOptions | undefined): ReadRequirements {
    if (options?.home !== undefined && this.regions === null) throw homeWithoutPlacement();
    return requirementsOf(options, issuerOf(this.#member), this.#defaultLevel, this.regions?.known.recent ?? null);
  }

  /** The header for the result of a command. */
  headerOf(context: CallContext, done: Pick<ProposalResult, 'appliedIndex' | 'revision' | 'stateRevision'>): Header {
    return headerOf(this.#member, done.appliedIndex, done.stateRevision ?? done.revision, this.regions?.seen.of(context));
  }

  /** Records the secrets that the caller receives. */
  revealsOf(context: CallContext): ClientReveals {
    return new ClientReveals(this.#audit, context, this.#revocationLag);
  }

  /** The other region whose revisions a request asks for. Empty for this one. */
  otherHomeOf(options: ReadOptions | undefined): string {
    return options?.home === undefined || options.home === this.regions?.known.recent?.name ? '' : options.home;
  }

  async serve(context: CallContext, handler: ReadHandler): Promise<Encoded> {
    const requirements = this.requirementsOf(handler.options);
    if (this.#member.disk.isStalled) throw stalledError();
    // Only these reads are dropped. Any other one can follow a command, whose caller must learn that it was executed.
    const respond: ReadHandler['respond'] = (snapshot, met) => {
      const { turns, hasDeadline, deadline } = context;
      if (turns.hasWaited && hasDeadline && performance.now() > deadline) throw missedTurn(turns);
      return handler.respond(snapshot, met);
    };
    try {
      if (this.regions !== null) {
        const home = this.otherHomeOf(handler.options);
        const response = await this.regions.serve(this, context, { ...handler, respond }, requirements);
        if (home !== '') noteForwarded(this.memory, context, handler, response, home);
        return response;
      }
      return await this.readLocal(context, requirements, (snapshot) => respond(snapshot, requirements));
    } catch (error) {
      return await this.forwardToLeader(context, handler, error, requirements.appliedIndex);
    }
  }

  /**
   * Forwards a read that this member cannot serve to the leader. Rejects with the error for the client if the leader cannot help.
   */
  async forwardToLeader(context: CallContext, call: ForwardedCall, error: unknown, appliedIndex: number): Promise<Encoded> {
    const canHelp = isLagging(error) || isDenied(error);
    const address = canHelp ? this.#leader.addressFor(context) : null;
    if (address === null) throw this.#clientError(context, error, appliedIndex);
    const home = this.otherHomeOf((call.request as { readonly options?: ReadOptions } | undefined)?.options);
    const response = await this.#leader.forward(address, call, context);
    noteForwarded(this.memory, context, call, response, home);
    return response;
  }

  /** Runs `work` on a local state that meets the requirements, if its access rules allow the request. */
  readLocal<T>(
    context: CallContext,
    requirements: Pick<ReadRequirements, 'freshness' | 'appliedIndex'>,
    work: (snapshot: Snapshot) => T,
  ): Promise<T> {
    const now = performance.now();
    const deadline =
      this.#leader.addressFor(context) === null ? context.deadline : now + (context.deadline - now) * localTimeShare;
    const turns = context.isCommitted ? undefined : context.turns;
    const need: ReadNeed = { freshness: requirements.freshness, appliedIndex: requirements.appliedIndex, deadline, turns };
    return this.#member.read(need, (tables) => {
      const rightsIn = (accessVersion: number): CallerRights => this.#access.rightsIn(tables, accessVersion, context.identity);
      const snapshot = new Snapshot(this.#member, tables, {
        secrets: this.#secrets,
        rightsIn,
        reveals: this.revealsOf(context),
        secretHistory: this.#secretHistory,
        memory: this.memory,
        ages: this.ages,
        context,
        marks: this.regions?.seen.of(context),
      });
      requireProof(context, this.#access.rules.version);
      if (context.demands !== null && snapshot.rights.version !== context.checkedVersion)
        snapshot.rights.require(context.demands);
      return work(snapshot);
    });
  }

  /** The error to return to the client. */
  #clientError(context: CallContext, error: unknown, appliedIndex: number): unknown {
    if (!(error instanceof MemberUnavailable)) return error;
    // This call has written nothing, so every client can repeat it.
    if (error.code === 'outcome-unknown') return stalledError();
    const view = this.#member.view();
    if (context.forwardedBy !== null && view.leaderId !== view.memberId && isLagging(error)) {
      return new Refused({ code: 'forwarded-twice', memberId: view.memberId });
    }
    // No member of this cluster can have returned an index that is higher than the log of the leader.
    if (error.code === 'deadline-exceeded' && view.role === 'leader' && appliedIndex > view.lastLogIndex) {
      return new Refused({ code: 'token-ahead', index: appliedIndex, applied: view.appliedIndex });
    }
    return error;
  }
}

/** Whether the caller has no right by the rules that this member knows. The leader can know a newer grant. */
function isDenied(error: unknown): boolean {
  return error instanceof Refused && error.refusal.code === 'access-denied';
}

/** Whether the local state is too old for the read, so that the leader can help. */
function isLagging(error: unknown): boolean {
  if (error instanceof Refused) return error.refusal.code === 'future-revision' || error.refusal.code === 'revocation-lag';
  return error instanceof MemberUnavailable && (error.code === 'too-stale' || error.code === 'deadline-exceeded');
}
