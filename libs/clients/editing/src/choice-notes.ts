import { listNote } from './move-notes.ts';

/** A mirror that selects an environment. */
export interface ChoosingMirror {
  readonly name: string;
  /** Absent or `all`: it delivers all variables. */
  readonly variables?: 'all' | 'secret' | 'plain' | undefined;
  readonly paused: boolean;
  readonly drift: 'overwrite' | 'report' | 'import';
}

/** A changed variable. A side is null if the variable does not exist there. */
export interface MarkedVariable {
  readonly name: string;
  readonly before: { readonly secret: boolean } | null;
  readonly after: { readonly secret: boolean } | null;
}

/** The notes about mirrors that lose or gain variables of an environment, because these become secrets, or plain. */
export function notesOfChoices(
  environment: string,
  changed: readonly MarkedVariable[],
  mirrors: readonly ChoosingMirror[],
): string[] {
  return (['secret', 'plain'] as const).flatMap((kind) => {
    const secret = kind === 'secret';
    const moved = changed.filter(({ before, after }) => before?.secret === !secret && after?.secret === secret);
    const losing = mirrors.filter(({ variables }) => variables === (secret ? 'plain' : 'secret'));
    const gaining = mirrors.filter(({ variables }) => variables === kind);
    if (moved.length === 0 || losing.length + gaining.length === 0) return [];
    const sentences = [
      ...listNote(
        `These variables of ${environment} become ${secret ? 'secrets' : 'plain'}`,
        moved.map(({ name }) => name),
      ),
      ...losing.map((mirror) => `The mirror ${mirror.name} delivers no ${kind} variables. ${deletionBy(mirror)}`),
      ...gaining.map(({ name }) => `The mirror ${name} delivers ${kind} variables, so programs must read these from its target.`),
      ...(losing.length === mirrors.length ? ['No other mirror of this region delivers them.'] : []),
      ...(secret && losing.length > 0 ? ['A store can keep earlier versions, so replace a value that it had as plain.'] : []),
    ];
    return sentences.join(' ');
  });
}

function deletionBy({ paused, drift }: ChoosingMirror): string {
  const deletion = paused
    ? 'It is paused, so its target keeps these until you resume it. It then deletes them, also adopted objects.'
    : 'It deletes these at its target, also adopted objects.';
  return drift === 'overwrite' ? deletion : `${deletion} An object with drift keeps them until you repair it.`;
}
