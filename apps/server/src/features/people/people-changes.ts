import type { AccessEdit } from '@env-cli/access';
import { Inject, Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { headerOf } from '../../calls/reads/snapshot.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { defaultNamespace } from '../../calls/requests/requested-names.ts';
import type { Header } from '../../calls/responses/response-header.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import type { Demands } from '../../calls/rights/demand.ts';
import { type ProposalResult, proposalResultOf } from '../../calls/writes/proposal-result.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { accessChangeOf } from '../access/access-change.ts';

/** Each change makes all members read the rules again, and a person needs no right for it. */
export const changesPerMinuteMax = 60;
const countedPeopleMax = 1_000;

/** Proposes the changes of people. The next request to this member is checked by the new rules. */
@Injectable()
export class PeopleChanges {
  readonly #counts = new LRUCache<string, { readonly minute: number; readonly count: number }>({ max: countedPeopleMax });

  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(AccessControl) private readonly access: AccessControl,
  ) {}

  /** Throws `Refused` if a person has changed its own credentials too often at this member. */
  count(name: string): void {
    const [minute, before] = [Math.floor(performance.now() / 60_000), this.#counts.get(name)];
    const count = before?.minute === minute ? before.count + 1 : 1;
    if (count > changesPerMinuteMax)
      throw new Refused({
        code: 'too-busy',
        problem: `${name} has changed logins ${changesPerMinuteMax} times within a minute. Try again later`,
      });
    this.#counts.set(name, { minute, count });
  }

  /** With `version`, the change is refused with `access-changed` unless the rules still have it. */
  async propose(
    context: CallContext,
    edits: readonly AccessEdit[],
    {
      version = null,
      reason = '',
      demands = () => [],
    }: { readonly version?: number | null; readonly reason?: string; readonly demands?: Demands } = {},
  ): Promise<Header> {
    const required = (): void => this.access.rightsOf(context.identity).require(demands);
    const metadata = { namespace: defaultNamespace, session: null, reason };
    return await this.#follow(
      await this.writes.propose(context, accessChangeOf(this.member, context, edits, version), metadata, required),
    );
  }

  /** For an author that has no identity in a call, or whose rights were checked before. */
  async proposeAs(
    principal: string,
    edits: readonly AccessEdit[],
    version: number | null,
    deadline: number,
  ): Promise<{ readonly header: Header; readonly appliedIndex: number }> {
    const proposal = internalProposal({ kind: 'change-access', version, edits }, { principal });
    const done = proposalResultOf(await this.member.propose(proposal, deadline), 0);
    return { header: await this.#follow(done), appliedIndex: done.appliedIndex };
  }

  async #follow({ appliedIndex, revision }: ProposalResult): Promise<Header> {
    await this.access.refresh('any', appliedIndex);
    return headerOf(this.member, appliedIndex, revision);
  }
}
