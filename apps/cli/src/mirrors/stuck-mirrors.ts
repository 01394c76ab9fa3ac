import type { StuckMirror } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { cell } from '../output/table.ts';
import { oneLine } from '../output/text.ts';

/** The name that a response has for mirrors that the caller cannot see. */
export const hiddenMirror = '(hidden)';

/** Describes why mirrors need an operator, and what to do. */
export function formatStuckMirrors(stuck: readonly StuckMirror[]): string {
  return stuck.flatMap((each) => [...(each.deletionNote ? [oneLine(each.deletionNote)] : []), formatStuckMirror(each)]).join(' ');
}

/** The warning of a planned move. */
export function formatStoppedMirrors(names: readonly string[]): string {
  return (
    `Warning: these mirrors of the earlier home have stopped, and their targets keep the present values: ${names.join(', ')}. ` +
    "To continue, run 'env-cli mirror update NAME --copies' there. If a mirror has --follow-home, create it in the new home too."
  );
}

function formatStuckMirror({ mirror, reason, environment, state, error, kept, deletionNote }: StuckMirror): string {
  if (mirror === hiddenMirror) return `A mirror that you cannot see needs an operator (${reason}). Ask an administrator.`;
  switch (reason) {
    case 'paused':
      return `Mirror ${mirror} is paused. To continue, run 'env-cli mirror resume ${shellWord(mirror)}'.`;
    case 'dead-letter': {
      const retry = `'env-cli mirror retry ${shellWord(mirror)}${environment === '' ? '' : ` ${shellWord(environment)}`}'`;
      if (deletionNote && environment !== '')
        return `It could not withdraw ${environment} (${state}): ${cell(error)}. To continue the deletion, fix the error, then run ${retry}.`;
      if (environment === '') {
        return `Mirror ${mirror} could not deliver an environment. Run 'env-cli mirror status ${shellWord(mirror)} --state dead-letter', fix the error, then run ${retry}.`;
      }
      if (kept !== undefined) return `Mirror ${mirror} could not deliver ${environment} (${state}): ${oneLine(error)}.`;
      if (state === 'unsynced')
        return `Mirror ${mirror} could not deliver ${environment} (${state}): ${cell(error)}. ${driftAdvice(mirror, environment)}`;
      return `Mirror ${mirror} could not deliver ${environment} (${state}): ${cell(error)}. Fix the error, then run ${retry}.`;
    }
    case 'owner-lacks-right':
      return `Mirror ${mirror} delivers nothing, because ${cell(error)}. Give the owner this right, or run 'env-cli mirror update ${shellWord(mirror)} --own' to become the owner.`;
    case 'abandoned':
    case 'drill':
    case 'fenced':
    case 'frozen':
    case 'unselected':
      return `Mirror ${mirror} does not update ${environment || 'its target'}: ${oneLine(error)}.`;
    case 'unchecked':
      return `Warning: ${oneLine(error)}.`;
    case 'unknown':
    default:
      return `Mirror ${mirror} needs an operator. To see the reason, run 'env-cli mirror status ${shellWord(mirror)}'.`;
  }
}

/** An import neither writes to the target nor removes variables, so it does not end every drift. */
export const afterImportAdvice =
  'If an environment stays unsynced after the import, for example because its formatting differs, push it with --overwrite.';

function driftAdvice(mirror: string, environment: string): string {
  const words = `${shellWord(environment)} --mirrors ${shellWord(mirror)} --overwrite`;
  return `To undo that change, run 'env-cli cloud sync push ${words}'. To review its import, run 'env-cli cloud sync pull ${words}'. ${afterImportAdvice}`;
}
