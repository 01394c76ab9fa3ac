import { toRevision } from '@env-cli/keyspace';
import type { WatchStart } from '@env-cli/wire';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import type { Reads } from '../../../calls/reads/reads.ts';
import { natural } from '../../../calls/requests/integers.ts';

/** Finds the positions of the watches in one request. They share a read of the newest revision. */
export class StartRevisions {
  readonly #reads: Reads;
  #newest: number | undefined;

  constructor(reads: Reads) {
    this.#reads = reads;
  }

  /** The revision after which a watch without a resume token starts. Rejects with `Refused` if the cluster has not reached it. */
  async before(context: CallContext, start: WatchStart): Promise<number> {
    const newestBy = (kind: 'any' | 'strong'): Promise<number> =>
      this.#reads.readLocal(context, { freshness: { kind }, appliedIndex: 0 }, (snapshot) => snapshot.progress.revision);
    const first = natural(start.startRevision, 'start.start_revision');
    this.#newest ??= await newestBy('any');
    if (first === 0) return this.#newest;
    // The local state can be older than the one that the client has seen. Ask the cluster before refusing the revision.
    if (first - 1 > this.#newest) this.#newest = await newestBy('strong');
    if (first - 1 <= this.#newest) return first - 1;
    throw new Refused({ code: 'future-revision', asked: toRevision(first), newest: toRevision(this.#newest) });
  }
}
