import { limitsOf, replayOf } from '@env-cli/environments';
import { requestOf } from '@env-cli/federation';
import { isSessionOpen, readSession } from '@env-cli/keyspace';
import type { WriteRequest } from '@env-cli/wire';

import { afterCommit, type CallContext } from '../admission/call-context.ts';
import { Refused } from '../errors/refusal.ts';
import type { Reads } from '../reads/reads.ts';
import { defaultNamespace } from '../requests/requested-names.ts';
import { type ProposalResult, proposalResultOf } from '../writes/proposal-result.ts';
import type { Writes } from '../writes/writes.ts';
import type { KnownFederation } from '../reads/known-federation.ts';
import { MarkSearch } from './mark-search.ts';
import { requireHomeFor } from './placed-names.ts';
import type { Hop } from './region-calls.ts';
import { useOwnRevisions } from './write-revisions.ts';
import { writeDetailsShape, writtenNames } from './write-route.ts';

/** Executes the writes that other regions forward. REGIONS_CHANGED tells the sender to find the home again. */
export class HomeWrites {
  readonly #known: KnownFederation;
  readonly #reads: Reads;
  readonly #here: Pick<Writes, 'write' | 'propose'>;
  readonly #search = new MarkSearch();

  /** `here` proposes in this region. */
  constructor(known: KnownFederation, reads: Reads, here: Pick<Writes, 'write' | 'propose'>) {
    this.#known = known;
    this.#reads = reads;
    this.#here = here;
  }

  async write(context: CallContext, request: WriteRequest, { peer, details }: Hop): Promise<ProposalResult> {
    const { tenures, sessionAgeMs, marks } = requestOf(writeDetailsShape, details);
    const selection = writtenNames(request);
    const session = request.session?.sessionId;
    const opens = await this.#reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, ({ tables }) => {
      const federation = this.#known.in(tables)!;
      const isMeant = requireHomeFor(federation, selection, peer).every(({ placement }) =>
        tenures.some(({ id, epoch }) => id === placement.id && epoch === placement.tenure.epoch),
      );
      if (!isMeant) throw new Refused({ code: 'regions-changed' });
      if (marks !== null) useOwnRevisions({ tables, federation, namespace: selection.namespace }, request, marks, this.#search);
      // An older session can have expired here, with the result of an earlier attempt. The other half allows for clocks and delays.
      return session !== undefined && !isSessionOpen(tables, session) && sessionAgeMs < limitsOf(tables).sessionTtlMs / 2;
    });
    if (opens)
      await this.#here.propose(
        context,
        { kind: 'open-session', session: session! },
        { namespace: defaultNamespace, session: null, reason: '' },
      );
    try {
      return await this.#here.write(context, { ...request, home: undefined });
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (error.refusal.code === 'not-home') throw new Refused({ code: 'regions-changed' });
      if (error.refusal.code !== 'sequence-reused' || marks === null || marks.length === 0) throw error;
      return await this.#storedResult(context, request, error);
    }
  }

  /** The own revisions differ between the attempts of a write, so its fingerprint does not recognize a retry. */
  #storedResult(context: CallContext, { session }: WriteRequest, reused: Refused): Promise<ProposalResult> {
    const { appliedIndex } = context.applied!;
    const sequence = Number(session!.sequence);
    return this.#reads.readLocal(afterCommit(context), { freshness: { kind: 'any' }, appliedIndex }, ({ tables }) => {
      const stored = readSession(tables, session!.sessionId)?.results.get(sequence) ?? null;
      if (stored === null) throw reused;
      return proposalResultOf({ result: replayOf(stored), appliedIndex }, sequence);
    });
  }
}
