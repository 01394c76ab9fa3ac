import { parseReason } from '@env-cli/editing';
import { followsGap, refusalOfHome, restoreRevisionStep, revertReason } from '@env-cli/environments';
import { hasOtherValue, readChange, readClusterIdentity, readProgress, type ReadTables, toRevision } from '@env-cli/keyspace';
import { followedHome, type MirrorRow, readDelivery, type RestoreFacts } from '@env-cli/mirroring';
import type { Federation } from '@env-cli/regions';
import { decodeUtf8 } from '@env-cli/support';

import { rowOf } from './removals.ts';

/** Maximum number of changes of an environment that are read. Earlier ones replace nothing. */
const changesMax = 64;

/** The reason of an import in the history. It tells other mirrors whether their objects are newer still. */
export function rescueReason(lostRevision: number, reason: string): string {
  return `the values of the lost revision ${lostRevision}${reason === '' ? '' : `: ${reason}`}`;
}

/** Null unless the target of a mirror can have the only copy of values that a restore has lost. */
export function restoreFactsOf(
  tables: ReadTables,
  federation: Federation | null,
  mirror: MirrorRow,
  name: string,
): RestoreFacts | null {
  const { gaps } = readProgress(tables);
  const last = gaps.at(-1);
  const { id, namespace, definition } = mirror;
  if (last === undefined) return null;
  if (federation !== null && refusalOfHome(federation, namespace, name) !== null) return null;
  const delivered = readDelivery(tables, id, name)?.delivered?.revision ?? 0;
  if (delivered > last.below) return null;
  const replaced = replacedAfter(tables, mirror, name, last.below);
  // A second restore drops the gaps of a compacted history. The mirror may have delivered nothing since such a gap.
  const above = gaps[0]!.below - (gaps[0]!.below % restoreRevisionStep);
  const dropped = delivered < above ? [{ below: toRevision(delivered), above: toRevision(above) }] : [];
  if (definition.regions !== 'follow-home')
    return { epoch: readClusterIdentity(tables)!.epoch, gaps: [...dropped, ...gaps], replaced };
  const tenure = followedHome(mirror, federation)?.tenure;
  const previous = tenure?.previous;
  // The stamps have the revisions of the previous home. If that is another region, it keeps its own lost writes as conflicts.
  if (previous == null || !federation!.formerNumbers.some(({ region }) => region === previous.home)) return null;
  // A copy can have returned some of the lost revisions.
  return { epoch: tenure!.epoch, gaps: [{ ...last, below: toRevision(previous.to) }], replaced };
}

/** Changes that no client has asked for here do not count: those of a source, a fill, and the end of a temporary value. */
function replacedAfter(tables: ReadTables, mirror: MirrorRow, name: string, revision: number): RestoreFacts['replaced'] {
  const replaced = new Map<string, number>();
  const since = Math.max(revision, readProgress(tables).floor);
  let position = rowOf(tables, mirror, name)?.newestChange;
  for (let count = 0; position !== undefined && position.revision > since && count < changesMax; count++) {
    const change = readChange(tables, position);
    if (change === null) break;
    position = change.previous;
    const reason = decodeUtf8(change.reason);
    if (reason === revertReason || followsGap(change)) continue;
    const upTo = parseReason(reason).lostRevision ?? Infinity;
    for (const { name: variable, before, after } of change.variableChanges())
      if ((after ?? before)!.origin === '' && hasOtherValue(before, after))
        replaced.set(variable, Math.max(upTo, replaced.get(variable) ?? 0));
  }
  return replaced;
}
