import { decodeStatus, type MirrorRow, type Obstacle, publicSummaryOf, readDelivery } from '@env-cli/mirroring';
import { StuckReason } from '@env-cli/wire';

import { drillProblem } from '../../../base/drill.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { StuckMirror } from '../../../calls/writes/proposal-result.ts';
import { deletionNoteOf } from '../definitions/deletion-note.ts';
import { canSee, missingRightOfOwner, seesTarget } from '../rights/mirror-rights.ts';
import { obstacleMessage } from './obstacle-messages.ts';
import { wireKeptOf, wireStateOf } from './status.ts';

/** Stands for mirrors that the caller cannot see. No mirror can have this name. */
export const hiddenMirror = '(hidden)';

const reasons: Readonly<Record<Obstacle, StuckReason>> = {
  paused: StuckReason.PAUSED,
  'dead-letter': StuckReason.DEAD_LETTER,
  abandoned: StuckReason.ABANDONED,
  fenced: StuckReason.FENCED,
  frozen: StuckReason.FROZEN,
};

/** Why a mirror that is behind needs an operator, as far as the caller can see it. Null if it needs none. */
export function stuckOf(
  { tables, rights }: Snapshot,
  mirror: MirrorRow,
  verdict: Obstacle | 'pending',
  environment: string | undefined,
): StuckMirror | null {
  const { namespace, definition } = mirror;
  const missingRight = missingRightOfOwner(tables, rights, mirror);
  const isSeen = canSee(rights, mirror);
  const name = isSeen ? definition.name : hiddenMirror;
  if (missingRight !== '') return { mirror: name, reason: StuckReason.OWNER_LACKS_RIGHT, error: isSeen ? missingRight : '' };
  if (verdict === 'pending') return null;
  const deletionNote = isSeen ? deletionNoteOf({ tables, rights }, mirror) : '';
  const stuck = { mirror: name, reason: reasons[verdict], ...(deletionNote !== '' && { deletionNote }) };
  if (!isSeen || verdict === 'paused') return stuck;
  const isShown = environment !== undefined && rights.allows('read', { namespace, name: environment });
  if (verdict !== 'dead-letter')
    return { ...stuck, ...(isShown && { environment }), error: obstacleMessage(verdict, definition) };
  if (!isShown) return stuck;
  const status = decodeStatus(readDelivery(tables, mirror.id, environment)!.failed!.detail);
  const error = seesTarget(rights, mirror) ? status.reason : (publicSummaryOf(status.cause) ?? '');
  return { ...stuck, environment, state: wireStateOf(status.state), error, kept: wireKeptOf(status, error) };
}

/** In a restore drill, each mirror that is behind stays behind. */
export function stuckInDrill<Outcome extends { readonly behind: readonly string[] }>(
  isDrill: boolean,
  outcome: Outcome,
): Outcome {
  if (!isDrill) return outcome;
  return { ...outcome, stuck: outcome.behind.map((mirror) => ({ mirror, reason: StuckReason.DRILL, error: drillProblem })) };
}
