import type { AuditRecord } from '@env-cli/audit';
import { causesOf, changesAfter, linkGrantsOf, unauthenticatedPrincipal } from '@env-cli/environments';
import { type ChangeReader, readProgress, type Revision, revisionAtTime, toRevision } from '@env-cli/keyspace';

import type { RecordFilter } from '../../calls/audit/record-filter.ts';
import type { Member } from '../../member/member.ts';
import { ScopeChanges } from './scope-changes.ts';
import { hasKeys } from './scope-names.ts';

/** Limits for one read of the change log, so that other calls do not wait long. */
const readLimit = { rowsMax: 200, bytesMax: 256 * 1024 } as const;
const readTimeoutMs = 5_000;
/** Keeps the messages of a search small. */
const objectLengthMax = 512;

/**
 * Reads the matching writes of the history, oldest first, in groups that can be empty. The history has no addresses and no methods.
 * It ends early after `changesMax` changes, whether they match or not.
 */
export async function* readHistory(
  member: Member,
  filter: RecordFilter,
  changesMax: number = Infinity,
): AsyncGenerator<readonly AuditRecord[]> {
  let count = 0;
  for await (const changes of candidatesOf(member, filter)) {
    yield changes.flatMap(recordsOfChange).filter((record) => filter.matches(record));
    if ((count += changes.length) >= changesMax) return;
  }
}

/** The changes that can match, with one group for each read. */
async function* candidatesOf(member: Member, { scope, sinceMs, untilMs }: RecordFilter): AsyncGenerator<readonly ChangeReader[]> {
  const range = await readState(member, (tables) => {
    const progress = readProgress(tables);
    return { after: revisionAtTime(tables, progress, sinceMs - 1), upTo: revisionAtTime(tables, progress, untilMs) };
  });
  if (hasKeys(scope)) {
    const own = new ScopeChanges(scope, range);
    while (own.state === 'collecting') {
      await readState(member, (tables) => own.collect(tables, readLimit));
      yield [];
    }
    while (!own.isEmpty) yield await readState(member, (tables) => own.take(tables, readLimit));
    if (own.state === 'ready') return;
  }
  for (let { after } = range; after < range.upTo;) {
    const { changes, upTo, more } = await changesOf(member, after, readLimit);
    yield changes;
    if (!more) return;
    after = upTo;
  }
}

function changesOf(member: Member, after: Revision, limit: { readonly rowsMax: number; readonly bytesMax: number }) {
  return readState(member, (tables) => {
    const { floor } = readProgress(tables);
    const result = changesAfter(tables, toRevision(Math.max(after, floor)), limit);
    // The state was replaced by an older one, so it contains no further changes.
    return result.kind === 'changes' ? result : { changes: [], upTo: after, more: false };
  });
}

export function readState<T>(
  member: Member,
  work: Parameters<Member['read']>[1] extends (tables: infer Tables) => unknown ? (tables: Tables) => T : never,
): Promise<T> {
  return member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline: performance.now() + readTimeoutMs }, work);
}

/** The write, and one record for each link grant that it changed. */
function recordsOfChange(change: ChangeReader): AuditRecord[] {
  const write = recordOfChange(change);
  const [before, after] = [linkGrantsOf(change.propertiesBefore), linkGrantsOf(change.propertiesAfter)];
  const kept = new Set(before.map(wordsOf));
  const objects = [
    ...before.filter(({ scope }) => !after.some((grant) => grant.scope === scope)).map((grant) => `revoke ${wordsOf(grant)}`),
    ...after.filter((grant) => !kept.has(wordsOf(grant))).map((grant) => `give ${wordsOf(grant)}`),
  ];
  return [write, ...objects.map((object) => ({ ...write, verb: 'grant', object: object.slice(0, objectLengthMax) }))];
}

function wordsOf({ scope, variables }: ReturnType<typeof linkGrantsOf>[number]): string {
  return `link grant for ${scope || 'all environments'} of ${variables.join(',') || 'all variables'}`;
}

function recordOfChange({ namespace, name, kind, revision, head, propertiesAfter }: ChangeReader): AuditRecord {
  const { modifyTimeMs: timeMs, modifiedBy } = head;
  const causes = causesOf(propertiesAfter).map(({ environment }) => environment);
  return {
    timeMs,
    untilMs: timeMs,
    member: 0,
    sequence: 0,
    principal: modifiedBy === unauthenticatedPrincipal ? '' : modifiedBy,
    proof: '',
    address: '',
    method: '',
    verb: kind === 'deleted' ? 'delete' : 'write',
    namespace,
    environments: [name],
    object: causes.length === 0 ? '' : `caused by ${causes.join(', ')}`.slice(0, objectLengthMax),
    firstRevision: revision,
    revision,
    outcome: 'allowed',
    reason: '',
    grant: '',
    count: 1,
  };
}
