import { toRevision } from '@env-cli/keyspace';
import type { WatchStart } from '@env-cli/wire';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import type { Reads } from '../../../calls/reads/reads.ts';
import { natural } from '../../../calls/requests/integers.ts';

/** The revision after which a watch without a resume token starts. Rejects with `Refused` if the cluster has not reached it. */
export async function revisionBefore(reads: Reads, context: CallContext, start: WatchStart): Promise<number> {
  const newestBy = (kind: 'any' | 'strong'): Promise<number> =>
    reads.readLocal(context, { freshness: { kind }, appliedIndex: 0 }, (snapshot) => snapshot.progress.revision);
  const first = natural(start.startRevision, 'start.start_revision');
  const newest = await newestBy('any');
  if (first === 0) return newest;
  if (first - 1 <= newest) return first - 1;
  // The local state can be older than the one that the client has seen. Ask the cluster before refusing the revision.
  const known = await newestBy('strong');
  if (first - 1 <= known) return first - 1;
  throw new Refused({ code: 'future-revision', asked: toRevision(first), newest: toRevision(known) });
}
