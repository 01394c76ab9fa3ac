import { parseReason } from '@env-cli/editing';
import { followsGap, refusalOfHome, restoreRevisionStep, revertReason } from '@env-cli/environments';
import {
  type EnvironmentReader,
  hasOtherValue,
  readChange,
  readClusterIdentity,
  readProgress,
  type ReadTables,
  toRevision,
  type VariableCursor,
} from '@env-cli/keyspace';
import {
  type ChangedVariable,
  decodeStatus,
  deliveredVariablesOf,
  type DeliveryStatus,
  followedHome,
  type LostHistory,
  type MirrorRow,
  readDelivery,
  type RestoreFacts,
  selectsVariable,
} from '@env-cli/mirroring';
import type { Federation } from '@env-cli/regions';
import { decodeUtf8, equalBytes } from '@env-cli/support';

import { Refused } from '../../../calls/errors/refusal.ts';
import type { OpenState } from '../../../calls/reads/snapshot.ts';
import { plaintextOf } from '../../../calls/secrets/secrets.ts';
import { restoreMsOf } from '../../../member/bootstrap/first-entry.ts';
import { rowOf, stateAt } from './removals.ts';

/** Maximum number of changes of an environment that are read. Earlier ones replace nothing. */
const changesMax = 64;

/** The reason of an import in the history. It tells other mirrors whether their objects are newer still. */
export function rescueReason(lostRevision: number, reason: string): string {
  return `the values of the lost revision ${lostRevision}${reason === '' ? '' : `: ${reason}`}`;
}

/** Null unless the stamps of a mirror for an environment can have revisions that a restore has lost. */
export function lostHistoryOf(
  tables: ReadTables,
  federation: Federation | null,
  mirror: MirrorRow,
  name: string,
): LostHistory | null {
  const { gaps } = readProgress(tables);
  const last = gaps.at(-1);
  const { id, namespace, definition } = mirror;
  if (last === undefined) return null;
  if (federation !== null && refusalOfHome(federation, namespace, name) !== null) return null;
  const delivered = readDelivery(tables, id, name)?.delivered?.revision ?? 0;
  // A second restore drops the gaps of a compacted history. The mirror may have delivered nothing since such a gap.
  const above = gaps[0]!.below - (gaps[0]!.below % restoreRevisionStep);
  const dropped = delivered < above ? [{ below: toRevision(delivered), above: toRevision(above) }] : [];
  if (definition.regions !== 'follow-home') return { epoch: readClusterIdentity(tables)!.epoch, gaps: [...dropped, ...gaps] };
  const tenure = followedHome(mirror, federation)?.tenure;
  const previous = tenure?.previous;
  // The stamps have the revisions of the previous home. If that is another region, it keeps its own lost writes as conflicts.
  if (previous == null || !federation!.formerNumbers.some(({ region }) => region === previous.home)) return null;
  // A copy can have returned some of the lost revisions.
  return { epoch: tenure!.epoch, gaps: [{ ...last, below: toRevision(previous.to) }] };
}

/** Null unless the target of a mirror can have the only trace of changes that a restore has lost. */
export function restoreFactsOf(
  state: OpenState,
  federation: Federation | null,
  mirror: MirrorRow,
  name: string,
): RestoreFacts | null {
  const { tables } = state;
  const { gaps, revision } = readProgress(tables);
  const backupRevision = gaps.at(-1)?.below ?? 0;
  const { delivered, failed } = readDelivery(tables, mirror.id, name) ?? {};
  const history = (delivered?.revision ?? 0) > backupRevision ? null : lostHistoryOf(tables, federation, mirror, name);
  if (history === null) return null;

  const environment = stateAt(tables, mirror, name, revision);
  const sources = new Map<string, string | null>();
  const present: ChangedVariable[] = [];
  for (const cursor = environment?.variables(); cursor?.next();) {
    present.push({ name: cursor.name, secret: cursor.secret, changedRevision: cursor.changedRevision });
    if (cursor.origin !== '') sources.set(cursor.name, cursor.isTemplate ? null : cursor.origin);
  }
  return {
    ...history,
    ...clientChangesAfter(state, mirror, name, Math.min(history.gaps[0]!.below, backupRevision)),
    ...backedUpReportOf(tables, mirror, environment, present),
    sources,
    kept: failed && isAfterRestore(tables, failed) ? keptIn(decodeStatus(failed.detail), present) : null,
    unchanged: new Set(present.flatMap((each) => (each.changedRevision <= backupRevision ? each.name : []))),
  };
}

/** A repeated delivery has the same revision, so only its time tells a report from the one in the backup. */
function isAfterRestore(tables: ReadTables, { timeMs }: { readonly timeMs: number }): boolean {
  return timeMs >= restoreMsOf(readClusterIdentity(tables)!.epoch);
}

/** Null if the delivery has failed before it had compared the target. */
function keptIn({ state, variables, others }: DeliveryStatus, present: readonly ChangedVariable[]): Set<string> | null {
  const states = new Map(variables.map((each) => [each.variable, each.state]));
  const kept = present.flatMap(({ name }) => ((states.get(name) ?? others.state) === 'UNSYNCED' ? name : []));
  return kept.length > 0 || state === 'UNSYNCED' || state === 'BLOCKED_BY_POLICY' ? new Set(kept) : null;
}

/** What the backup says about the target. It says nothing once the restored cluster has completed a delivery. */
function backedUpReportOf(
  tables: ReadTables,
  mirror: MirrorRow,
  environment: EnvironmentReader | null,
  present: readonly ChangedVariable[],
): Pick<RestoreFacts, 'delivered' | 'reportedRevision'> {
  const nothing = { delivered: new Set<string>(), reportedRevision: Infinity };
  if (environment === null) return nothing;
  const row = readDelivery(tables, mirror.id, environment.name);
  if (row?.delivered == null) {
    const backupRevision = readProgress(tables).gaps.at(-1)!.below;
    const selectedRevision = mirror.definition.labels.length === 0 ? environment.createRevision : environment.modifyRevision;
    // Otherwise the restored cluster may have withdrawn the environment itself, and then selected it again.
    const isSteady = Math.max(mirror.modifyRevision, selectedRevision) <= backupRevision;
    return { ...nothing, reportedRevision: isSteady ? environment.createRevision - 1 : backupRevision };
  }
  if (row.isAbandoned || isAfterRestore(tables, row.delivered)) return nothing;
  // The history adds the variables that have changed since the report, unless it is compacted.
  const reported: ChangedVariable[] = [];
  for (const cursor = stateAt(tables, mirror, environment.name, row.delivered.revision)?.variables(); cursor?.next();)
    reported.push({ name: cursor.name, secret: cursor.secret, changedRevision: 0 });
  const delivered = [present, reported].flatMap((variables) => [
    ...deliveredVariablesOf(
      { ...row, failed: null },
      variables.filter((variable) => selectsVariable(mirror.definition, variable)),
    ),
  ]);
  return { delivered: new Set(delivered), reportedRevision: row.delivered.revision };
}

/** Changes that no client has asked for here do not count: those of a source, a fill, and the end of a temporary value. */
function clientChangesAfter(
  { tables, secrets }: OpenState,
  mirror: MirrorRow,
  name: string,
  revision: number,
): Pick<RestoreFacts, 'replaced' | 'marked'> {
  const [replaced, marked] = [new Map<string, number>(), new Set<string>()];
  const textOf = (cursor: VariableCursor): Uint8Array =>
    plaintextOf(secrets, { namespace: mirror.namespace, environment: name }, cursor);
  // A secret has a hash and a plain value has none, so only the values show whether a write has changed more than the mark.
  const hasSameText = (before: VariableCursor, after: VariableCursor): boolean => {
    try {
      return equalBytes(textOf(before), textOf(after));
    } catch (error) {
      if (error instanceof Refused && error.refusal.code === 'secret-broken') return false;
      throw error;
    }
  };
  const { floor, gaps } = readProgress(tables);
  const since = Math.max(revision, floor);
  let position = rowOf(tables, mirror, name)?.newestChange;
  for (let count = 0; position !== undefined && position.revision > since && count < changesMax; count++) {
    const change = readChange(tables, position);
    if (change === null) break;
    position = change.previous;
    const reason = decodeUtf8(change.reason);
    if (reason === revertReason || followsGap(change)) continue;
    const { lostRevision } = parseReason(reason);
    // A change between two restores replaces only what the first one has lost.
    const isRecent = change.revision > gaps.at(-1)!.below;
    const upTo = lostRevision ?? (isRecent ? Infinity : change.revision);
    for (const { name: variable, before, after } of change.variableChanges()) {
      if ((after ?? before)!.origin !== '') continue;
      const isMarked = before !== null && after !== null && before.secret !== after.secret;
      if (isMarked && upTo === Infinity) marked.add(variable);
      if (isMarked ? lostRevision !== undefined || !hasSameText(before, after) : hasOtherValue(before, after))
        replaced.set(variable, Math.max(upTo, replaced.get(variable) ?? 0));
    }
  }
  return { replaced, marked };
}
