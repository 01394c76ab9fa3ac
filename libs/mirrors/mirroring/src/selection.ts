import type { Label } from '@env-cli/keyspace';

import type { MirrorDefinition } from './definition.ts';
import type { MirrorRow } from './mirror-row.ts';
import type { NameRange } from './protected-scopes.ts';
import { formatLabelSelector, matchesLabels } from './selector.ts';

type SelectedNames = Pick<MirrorDefinition, 'prefix' | 'isExact'>;

/** Whether a mirror can select a name, whatever the labels of its environment are. */
export function coversName({ prefix, isExact }: SelectedNames, environment: string): boolean {
  return isExact ? environment === prefix : environment.startsWith(prefix);
}

/** The names that a mirror can select. */
export function coveredNamesOf({ prefix, isExact }: SelectedNames): NameRange {
  return { names: prefix, isPrefix: !isExact };
}

/** Whether two definitions select the same environments in every state. */
export function isSameSelection(a: MirrorDefinition, b: MirrorDefinition): boolean {
  return a.prefix === b.prefix && a.isExact === b.isExact && formatLabelSelector(a.labels) === formatLabelSelector(b.labels);
}

/** Whether a mirror selects an environment of its namespace. `labels` is null if the environment does not exist. */
export function selects(mirror: MirrorRow, environment: string, labels: readonly Label[] | null): boolean {
  const requirements = mirror.definition.labels;
  if (mirror.deleting || labels === null || !coversName(mirror.definition, environment)) return false;
  return requirements.length === 0 || matchesLabels(requirements, labels);
}

/** Whether a mirror delivers a variable of a selected environment. */
export function selectsVariable(
  { variables }: Pick<MirrorDefinition, 'variables'>,
  { secret }: { readonly secret: boolean },
): boolean {
  return variables === undefined || secret === (variables === 'secret');
}
