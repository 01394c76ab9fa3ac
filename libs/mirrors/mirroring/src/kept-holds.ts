/** The holds of objects that stay as they are until a person decides, with the commands for that decision. */
import { type KeptCause, shellWord } from '@env-cli/support';

import { changedByOthers, type Hold } from './holds.ts';
import { keptSentences } from './kept-causes.ts';
import type { RestoreFacts } from './restore-facts.ts';
import type { Stamp } from './stamp.ts';
import type { Explanation } from './status.ts';
import type { VariableRefusal } from './wanted.ts';

type Place = Pick<Stamp, 'mirror' | 'environment'>;

/** What lost revisions have done to the variables of one object. */
interface LostChanges {
  /** The variables with another value or mark. Null: the object is newer, and its variables are unknown. */
  readonly newer: readonly string[] | null;
  readonly removed: readonly string[];
  /** Whether the mirror delivers only secrets or only plain values, so that another mark removes an object too. */
  readonly choice?: 'secret' | 'plain' | undefined;
}

export function disabledByOthers(place: Place): Hold {
  return kept(because('disabled', `Set a new value, or write the same one again with \`${syncCommand('push', place)}\``));
}

/** No import can bring such a value back. */
export function hiddenChangeHold(place: Place): Hold {
  return kept(because('hidden', `Set the variable again, or discard the value with \`${syncCommand('push', place)}\``));
}

/** The drift policy `report` keeps the value, and no import can read it. */
export function hiddenDriftHold(place: Place): Hold {
  const advice = `To keep that value, first set it in the cluster. To write the value of the cluster, run \`${syncCommand('push', place)}\``;
  return { ...changedByOthers, ...because('hidden-drift', advice) };
}

/** Null if lost revisions have changed nothing. */
export function lostChangesHold(place: Place, changes: LostChanges, { sources }: RestoreFacts): Hold | null {
  const { newer, removed, choice } = changes;
  const push = `\`${syncCommand('push', place)}\``;
  const removal = (variable: string): VariableRefusal => {
    const words = `${shellWord(sources.get(variable) ?? place.environment)} ${shellWord(variable)}`;
    const otherMark = commandOfMirror(place, `mark ${words} ${choice === 'plain' ? '--secret' : '--no-secret'}`);
    const mark = choice === undefined ? '' : ` If only its mark had changed, run \`${otherMark}\`.`;
    const unset = `To remove it here too, run \`${commandOfMirror(place, `unset ${words}`)}\`.`;
    const cause = sources.get(variable) == null ? 'removed' : 'derived';
    return { variable, ...because(cause, `${unset}${mark} To write it again, run ${push}`) };
  };
  const refusals = removed.map(removal);
  if (newer === null || newer.some((variable) => !sources.has(variable))) {
    const pull = `To bring its values back, run \`${syncCommand('pull', place)} --yes\`.`;
    return kept(because('newer', `${pull} To discard them, as far as the delete brake allows, run ${push}`), refusals);
  }
  for (const variable of newer)
    refusals.push({ variable, ...because('derived', derivedAdviceOf(place, variable, sources.get(variable)!)) });
  return refusals.length === 0 ? null : kept({ reason: 'the mirror keeps it as it is' }, refusals);
}

/** An import cannot tell whether a lost revision has changed the source of a variable, or has replaced the link. */
export function derivedAdviceOf(place: Place, variable: string, source: string | null): string {
  const [environment, name] = [shellWord(place.environment), shellWord(variable)];
  const read = commandOfMirror(place, `cloud get ${environment} --mirror ${nameOf(place)} --reveal`);
  const next =
    source === null
      ? `set the variables that \`${commandOfMirror(place, `explain ${environment} ${name}`)}\` names`
      : `run \`${commandOfMirror(place, `set ${shellWord(source)} ${name}`)}\`. If the value was an override, set it in ${environment}`;
  return `If no import of its source brings the value back, read it with \`${read}\`, and ${next}`;
}

export function syncCommand(strategy: 'pull' | 'push', place: Place): string {
  return `${commandOfMirror(place, `cloud sync ${strategy} ${shellWord(place.environment)} --mirrors ${nameOf(place)}`)} --overwrite`;
}

/** A command in the namespace of a mirror. */
export function commandOfMirror({ mirror }: Pick<Place, 'mirror'>, words: string): string {
  const [namespace] = mirror.split('/');
  return `env-cli ${words}${namespace === 'default' ? '' : ` -n ${namespace}`}`;
}

function nameOf({ mirror }: Place): string {
  return mirror.split('/')[1]!;
}

function because(cause: KeptCause, advice: string): { readonly reason: string; readonly cause: KeptCause } {
  return { reason: `${keptSentences[cause]} ${advice}`, cause };
}

function kept(explanation: Explanation, refusals: readonly VariableRefusal[] = []): Hold {
  return { state: 'UNSYNCED', ...explanation, refusals, skipped: false, needsPerson: true };
}
