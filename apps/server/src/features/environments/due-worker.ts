import { setTimeout } from 'node:timers/promises';

import { nextDue, type ResolveBody, subjectOfList, type ValueCheck } from '@env-cli/environments';

import type { Log } from '../../base/observability/log.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import type { Secrets } from '../../calls/secrets/secrets.ts';
import { propose } from '../../calls/writes/proposer.ts';
import { type Member, MemberUnavailable } from '../../member/member.ts';

/** Time between two searches for a propagation. A notice from apply would cost time in each write. */
export const dueIntervalMs = 200;

/** Leaves the apply threads to other writes between two commands. */
const stepPauseMs = 8;
const readMsMax = 5_000;
/** Enough for the slowest patterns on all values of one command. */
const commandMsMax = 600_000;
/** Searches for which a refused propagation is skipped, for example at the quota. */
const skippedSearches = 25;
/** The next dependents mostly need the same value checks. Up to this number, they are sent again, which saves a preview and an entry. */
const carriedChecksMax = 256;

/** Resolves the dependents that did not fit into the revision of their source, while this member is the leader. */
export class DueWorker {
  /** Dependents that this member has changed since its start. */
  resolved = 0;
  readonly #services: { readonly member: Member; readonly secrets: Secrets };
  readonly #log: Pick<Log, 'warn'>;
  /** Propagations take turns, so that a large one does not delay the others. */
  #list = '';
  #checks: readonly ValueCheck[] = [];
  readonly #refused = new Set<string>();
  #searches = 0;
  #isRunning = false;
  #isStopped = false;

  constructor(member: Member, secrets: Secrets, log: Pick<Log, 'warn'>) {
    this.#services = { member, secrets };
    this.#log = log;
  }

  /** Works until no propagation can continue. */
  async run(): Promise<void> {
    if (++this.#searches % skippedSearches === 0) this.#refused.clear();
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      await this.#resolveAll();
    } catch (error) {
      // This member lost leadership, is overloaded or stops. The next leader finds the position in the state.
      if (!(error instanceof MemberUnavailable)) throw error;
    } finally {
      this.#isRunning = false;
      this.#checks = [];
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #resolveAll(): Promise<void> {
    const { member } = this.#services;
    for (let [appliedIndex, skipped] = [0, 0]; skipped <= this.#refused.size; skipped++) {
      if (this.#isStopped || member.view().role !== 'leader') return;
      const need = {
        freshness: { kind: 'any' },
        appliedIndex,
        deadline: performance.now() + readMsMax,
        skipsStaged: true,
      } as const;
      const due = await member.read(need, (tables) => nextDue(tables, this.#list));
      if (due === null) return;
      this.#list = due.list;
      if (this.#refused.has(due.list)) continue;
      appliedIndex = Math.max(
        appliedIndex,
        await this.#resolve({ kind: 'resolve', list: due.list, after: due.after, checks: this.#checks }),
      );
      skipped = -1;
      await setTimeout(stepPauseMs);
    }
  }

  /** Returns the index of the command, or 0 if it was refused. */
  async #resolve(body: ResolveBody): Promise<number> {
    const subject = subjectOfList(body.list);
    try {
      const first = internalProposal(body, { principal: 'due worker', namespace: subject.namespace });
      const { result, appliedIndex, proposal } = await propose(this.#services, first, {
        deadline: performance.now() + commandMsMax,
        resultOf: (applied, last) => ({ ...applied, proposal: last }),
      });
      if (result.kind === 'refused' && result.refusal.code !== 'entry-full') throw new Refused(result.refusal);
      this.#checks = (proposal.body as ResolveBody).checks.slice(-carriedChecksMax);
      const { changed = 0, frozen = [] } = (result.kind === 'applied' && result.dependents) || {};
      this.resolved += changed;
      if (frozen.length > 0)
        this.#log.warn(
          { ...subject, count: frozen.length, first: frozen[0] },
          'dependents are frozen; list them with env-cli check',
        );
      return appliedIndex;
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      this.#refused.add(body.list);
      this.#log.warn({ ...subject, why: error.refusal.code }, 'cannot resolve dependents at the moment');
      return 0;
    }
  }
}
