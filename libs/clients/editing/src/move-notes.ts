import { shellWord } from '@env-cli/support';

import { isDeclaredByOperator, type Labelled, setLabel } from './owner-labels.ts';
import { type StateEnvironment, stateIn } from '@env-cli/rotation';

/** Names in one note. */
const namesMax = 20;

export function listNote(title: string, items: readonly string[]): string[] {
  const names = [...new Set(items)];
  const rest = names.length > namesMax ? `, and ${names.length - namesMax} more` : '';
  return names.length === 0 ? [] : [`${title}: ${names.slice(0, namesMax).join(', ')}${rest}.`];
}

/** The rules and targets that select the old and the new name of a moved environment, and the kinds that the user cannot list. */
export type Matches = Readonly<Record<'before' | 'after' | 'unlisted', readonly string[]>>;

/** Names those that select only one of the names. */
export function notesOfMatches(
  { from, to }: Readonly<Record<'from' | 'to', string>>,
  { before, after, unlisted }: Matches,
): string[] {
  return [
    ...listNote(
      `These match ${from}, but not ${to}`,
      before.filter((each) => !after.includes(each)),
    ),
    ...listNote(
      `These match ${to}, but not ${from}`,
      after.filter((each) => !before.includes(each)),
    ),
    ...listNote('Not compared, because you cannot list them here', unlisted),
  ];
}

/** One line about a move in a review. */
export function moveLine({
  from,
  to,
  differing,
  uncompared,
}: Record<'from' | 'to', string> & Record<'differing' | 'uncompared', readonly string[]>): string {
  const notes = [
    ...listNote('These variables differ', differing),
    ...listNote('Not compared, because you may not reveal them', uncompared),
  ];
  return [`${from} moves to ${to}.`, ...notes, `All ${notes.length === 0 ? '' : 'other '}values are equal.`].join(' ');
}

export function noteOfKeptGrant(source: string, from: string): string {
  return `${source} keeps its link grant for ${from}. Ask its maintainer to revoke it.`;
}

/** The declarations, and the open requests with these numbers, that would write an old name again. */
export function notesOfWriters(environment: Labelled & { readonly name: string }, requests: readonly string[]): string[] {
  const { name, labels } = environment;
  const declarer = isDeclaredByOperator(environment)
    ? 'A Kubernetes object'
    : labels[setLabel] && `The set ${labels[setLabel]} of manifests`;
  return [
    ...listNote(`These open requests for ${name} use the old name, and become outdated`, requests),
    ...(declarer ? [`${declarer} declares ${name}. Change the name there too, and seal its secrets again.`] : []),
  ];
}

/** The file of a rotation is outside of the cluster, so only its state shows that it exists. */
export function notesOfRotations(
  states: readonly (StateEnvironment & { readonly name: string })[],
  name: string,
  advice: string,
): string[] {
  return states
    .filter((each) => stateIn(each)?.environment === name)
    .map((each) => `The rotation with the state ${each.name} writes to ${name}. ${advice}.`);
}

/** The note about mirrors that delete the objects of an environment together with it. */
export function notesOfWithdrawal(name: string, mirrors: readonly { readonly name: string }[]): string[] {
  return listNote(
    `These delete the objects of ${name} at their targets, also adopted ones`,
    mirrors.map((mirror) => `the mirror ${mirror.name}`),
  );
}

/** Why an environment must keep its name, given the mirrors that select it; null if it can move. */
export function mirrorProblemOfMove(
  { from, to }: { readonly from: string; readonly to: string },
  mirrors: readonly { readonly name: string; readonly adoption?: { readonly omittedPrefix: string } | undefined }[],
): string | null {
  const bound = mirrors.find(({ adoption }) => adoption?.omittedPrefix === from);
  if (bound === undefined) return null;
  return (
    `${from} is the only environment of the store of mirror ${bound.name}, which would lose all adopted objects. ` +
    `Run 'env-cli mirror delete ${shellWord(bound.name)} --release', move it, and adopt the store again with --into ${shellWord(to)}.`
  );
}
