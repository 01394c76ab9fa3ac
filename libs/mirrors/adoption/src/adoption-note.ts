import { shellWord } from '@env-cli/support';

interface SideEffects {
  readonly ownedCount: number;
  readonly createdCount: number;
  readonly replacedVariables: readonly string[];
  readonly otherMirrors: readonly string[];
}

/** What else an adoption does to an environment. Empty if it is only imported. */
export function adoptionNoteOf({ ownedCount, createdCount, replacedVariables, otherMirrors }: SideEffects): string {
  return [
    ...(ownedCount > 0 ? [`${ownedCount} already adopted`] : []),
    ...(createdCount > 0 ? [`creates ${createdCount} ${createdCount === 1 ? 'object' : 'objects'}`] : []),
    ...(replacedVariables.length > 0 ? [`replaces ${replacedVariables.join(', ')} in the cluster`] : []),
    ...(otherMirrors.length > 0 ? [`also delivered by ${otherMirrors.join(', ')}`] : []),
  ].join('; ');
}

/** Adds the excluded objects to the command for a second mirror. That mirror has other environments, so it would refuse their names. */
export function withExclusions(
  command: string,
  exclude: readonly string[],
  skipped: readonly { readonly key: string }[],
): string {
  const keys = exclude.filter((name) => skipped.some(({ key }) => key === name));
  return keys.length === 0 ? command : `${command} --exclude ${shellWord(keys.join(','))}`;
}
