import {
  type ChangeRequest,
  dueRequests,
  dueReverts,
  movedTargetOf,
  obstacleOf,
  refusalOfHome,
  requestLimits,
  requestsAfter,
  type RequestState,
} from '@env-cli/environments';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import { FederationReader } from '@env-cli/regions';
import { LRUCache } from 'lru-cache';

import { JumpGuard, settleMs } from '../../base/clocks/jump-guard.ts';
import { systemClocks } from '../../base/clocks/retention-clock.ts';
import type { Log } from '../../base/observability/log.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { problemOfReturn } from '../../calls/errors/request-problems.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import type { AccessControl } from '../../calls/rights/access-control.ts';
import type { Secrets } from '../../calls/secrets/secrets.ts';
import { propose } from '../../calls/writes/proposer.ts';
import { isFarFromReserve, spaceIn, type SpaceReserve } from '../../calls/writes/space-reserve.ts';
import { type Member, MemberUnavailable, type Proposal } from '../../member/member.ts';
import { lapsedApprovalsOf, standingOfAuthor } from './request-actors.ts';
import { requestStateOf } from './request-state.ts';
import { revertsAt } from '../environments/previews/return-forecast.ts';

/** Commands that are proposed at the same time. Each takes a whole entry. */
const batchMax = 16;
const readMsMax = 5_000;
const commandMsMax = 60_000;
/** Searches for which a command is skipped after it had no effect, so that it does not delay the others. */
const skippedSearches = 25;
const principal = 'request worker';

interface RequestWorkerParts {
  readonly member: Member;
  readonly secrets: Secrets;
  readonly access: AccessControl;
  readonly reserve: SpaceReserve;
  readonly log: Pick<Log, 'warn'>;
}

/** `subject` names the request or the environment. */
type Task = { readonly subject: string; readonly proposal: Proposal };

/** Runs due requests, reports lost rights and ends temporary values, while this member is the leader. Apply decides again whether they are due. */
export class RequestWorker {
  readonly #parts: RequestWorkerParts;
  readonly #federations = new FederationReader();
  /** An expired request loses its values, and a schedule or a return cannot be taken back. */
  readonly #clock = new JumpGuard(systemClocks, (jumpMs) =>
    this.#parts.log.warn(
      { jumpSeconds: Math.round(jumpMs / 1_000), waitSeconds: settleMs / 1_000 },
      'the clock has jumped, so this member waits before it runs requests or ends temporary values. Check the clock',
    ),
  );
  readonly #skipped = new Set<string>();
  /** The due requests whose wait for space is logged. */
  readonly #waiting = new LRUCache<number, true>({ max: requestLimits.openRequestsMax });
  /** The version of the federation for which this member has removed everything whose home has moved. */
  #sweptVersion = 0;
  /** The version of the access rules by which all open requests were valid. Credentials also end by time, so it is reset regularly. */
  #checkedAccessVersion = -1;
  #searches = 0;
  #isRunning = false;
  #isStopped = false;

  constructor(parts: RequestWorkerParts) {
    this.#parts = parts;
  }

  /** Works until nothing is due. */
  async run(): Promise<void> {
    if (++this.#searches % skippedSearches === 0) {
      this.#skipped.clear();
      this.#checkedAccessVersion = -1;
    }
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      const { member } = this.#parts;
      // Followers check their clocks too, because they can become the leader.
      for (let appliedIndex = 0; !this.#isStopped && this.#clock.isSteady() && member.view().role === 'leader';) {
        const need = {
          freshness: { kind: 'any' },
          appliedIndex,
          deadline: performance.now() + readMsMax,
          skipsStaged: true,
        } as const;
        const tasks = await member.read(need, (tables) => this.#batchIn(tables));
        if (tasks.length === 0) return;
        appliedIndex = Math.max(appliedIndex, ...(await Promise.all(tasks.map((task) => this.#execute(task)))));
      }
    } catch (error) {
      // This member lost leadership, is overloaded or stops. The next leader finds everything in the state.
      if (!(error instanceof MemberUnavailable)) throw error;
    } finally {
      this.#isRunning = false;
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  #batchIn(tables: ReadTables): Task[] {
    const tasks = new Map<string, Task>();
    for (const task of this.#tasksIn(tables)) {
      if (!this.#skipped.has(task.subject)) tasks.set(task.subject, task);
      if (tasks.size === batchMax || (tasks.size > 0 && !isFarFromReserve(spaceIn(tables)))) break;
    }
    return [...tasks.values()];
  }

  *#tasksIn(tables: ReadTables): Generator<Task> {
    const [nowMs, federation] = [Date.now(), this.#federations.read(tables)];
    // Most searches find no request, and must not read the policies.
    let state: RequestState | undefined;
    const stateOf = (): RequestState => (state ??= requestStateOf(tables, federation));
    for (const request of dueRequests(tables, nowMs))
      if (!this.#waitsForSpace(stateOf(), request)) yield this.#taskOfRequest(stateOf(), request);
    for (const place of dueReverts(tables, nowMs)) yield taskOfRevert(place);
    if (readProgress(tables).accessVersion !== this.#checkedAccessVersion) yield* this.#tasksOfLapses(stateOf());
    // A restored region does not know yet whether it is still a home.
    if (federation === null || federation.version === this.#sweptVersion || federation.restoredRevision !== null) return;
    const moved = [...requestsAfter(tables, 'open')].filter((request) => movedTargetOf(federation, request) !== undefined);
    const left = [...dueReverts(tables, Infinity)].filter(
      (each) => refusalOfHome(federation, each.namespace, each.environment) !== null,
    );
    if (moved.length + left.length === 0) this.#sweptVersion = federation.version;
    for (const request of moved) yield this.#taskOfRequest(stateOf(), request);
    yield* left.map(taskOfRevert);
  }

  /** A request that can no longer run must fail, because that frees its space. */
  #waitsForSpace(state: RequestState, request: ChangeRequest): boolean {
    const { number, author } = request;
    const subject = `request ${number}`;
    if (this.#skipped.has(subject)) return true;
    const waits = this.#parts.reserve.holdsBack(state.tables, request) && obstacleOf(state, request) === null;
    if (!waits) return false;
    this.#skipped.add(subject);
    if (!this.#waiting.has(number)) {
      this.#waiting.set(number, true);
      this.#parts.log.warn(
        { subject, author: author.principal },
        'a due request waits, because its author cannot use the last tenth of the quota. Make space, or raise the quota',
      );
    }
    return true;
  }

  /** The requests with a void approval, or whose author has lost its credential. A change of the rules starts a search at once. */
  *#tasksOfLapses(state: RequestState): Generator<Task> {
    let isDone = true;
    for (const request of requestsAfter(state.tables, 'open')) {
      const task = this.#taskOfRequest(state, request);
      if (!task.isNews) continue;
      isDone = false;
      yield task;
    }
    if (isDone) this.#checkedAccessVersion = readProgress(state.tables).accessVersion;
  }

  /** Checks the author and the approvers by the present rules. Apply refuses the command if a right has been removed since. */
  #taskOfRequest(state: RequestState, request: ChangeRequest): Task & { readonly isNews: boolean } {
    const { number, namespace, author } = request;
    const { access } = this.#parts;
    // The rules can be newer than the tables, which have the tokens.
    const { accessVersion: authorisationRevision } = readProgress(state.tables);
    access.follow(state.tables, authorisationRevision);
    const [standing, lapsed] = [standingOfAuthor(state, access.rules, request), lapsedApprovalsOf(state, access.rules, request)];
    const denied = [...(standing === 'valid' ? [] : [author]), ...lapsed].map((actor) => actor.principal);
    const end = standing === 'ended' ? ({ isEnded: true } as const) : {};
    const body = { kind: 'run-request', number, denied, ...end, checks: [] } as const;
    return {
      subject: `request ${number}`,
      proposal: { ...internalProposal(body, { principal, namespace }), authorisationRevision },
      isNews: standing === 'ended' || lapsed.length > 0,
    };
  }

  /** Returns the index of the command, or 0. */
  async #execute({ subject, proposal }: Task): Promise<number> {
    try {
      const deadline = performance.now() + commandMsMax;
      const known = await this.#obstaclesOf(proposal, 0);
      const { result, appliedIndex } = await propose(this.#parts, proposal, { deadline, resultOf: (applied) => applied });
      for (const problem of await this.#obstaclesOf(proposal, appliedIndex))
        if (!known.has(problem))
          this.#parts.log.warn({ subject, problem }, 'cannot end a temporary value; see env-cli request list');
      if (result.kind === 'unchanged') this.#skipped.add(subject);
      // After `rights-changed`, the next search has the newer rules.
      if (result.kind === 'refused' && result.refusal.code !== 'rights-changed') throw new Refused(result.refusal);
      return appliedIndex;
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      this.#skipped.add(subject);
      this.#parts.log.warn({ subject, why: error.refusal.code }, 'cannot execute a due change at the moment');
      return 0;
    }
  }

  /** Why the reverts of a proposal were refused. The state has them, so that no retry and no new leader logs them again. */
  async #obstaclesOf({ namespace, body }: Proposal, appliedIndex: number): Promise<ReadonlySet<string>> {
    if (body.kind !== 'revert') return new Set();
    const need = { freshness: { kind: 'any' }, appliedIndex, deadline: performance.now() + readMsMax } as const;
    return await this.#parts.member.read(need, (tables) => {
      const reverts = revertsAt(tables, { namespace, environment: body.environment });
      return new Set(reverts.flatMap(({ obstacle }) => (obstacle ? problemOfReturn(obstacle) : [])));
    });
  }
}

function taskOfRevert({ namespace, environment }: { readonly namespace: string; readonly environment: string }): Task {
  const proposal = internalProposal({ kind: 'revert', environment, checks: [] }, { principal, namespace });
  return { subject: `temporary values of ${environment} in ${namespace}`, proposal };
}
