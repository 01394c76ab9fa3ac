import { leadingSlashLevel, sharedPlacesLevel } from '@env-cli/keyspace';

import type { MirrorDefinition } from './definition.ts';
import { targetsOverlap } from './definition-codec.ts';
import { slashTemplateOf } from './leading-slash.ts';

/** Their prefixes end with `/`, and a name has another `/` between its environment and its variable. Apply depends on this list. */
const sharingProviders: readonly string[] = ['aws-ssm', 'aws-secrets-manager'];

type Target = Pick<MirrorDefinition, 'provider' | 'targetKey' | 'layout' | 'options'>;

/** Whether the cluster refuses to have both mirrors, because they could claim the same object. */
export function mirrorsCollide(a: Target, b: Target): boolean {
  return targetsOverlap(a.targetKey, b.targetKey) && !sharePlace(a, b);
}

/** As {@link mirrorsCollide}, for apply, which also replays the logs of earlier levels. */
export function collideAtLevel(a: Target, b: Target, featureLevel: number): boolean {
  if (featureLevel >= leadingSlashLevel) return mirrorsCollide(a, b);
  return targetsOverlap(a.targetKey, b.targetKey) && (featureLevel < sharedPlacesLevel || !areStacked(a, b));
}

/** For overlapping targets: whether no name fits both mirrors. */
export function sharePlace(a: Target, b: Target): boolean {
  const [first, second] = [inSlashFolder(a), inSlashFolder(b)];
  if (first === null && second === null) return areStacked(a, b);
  return first === null || second === null || !targetsOverlap(first.targetKey, second.targetKey) || areStacked(first, second);
}

/** A mirror whose names start with `/`, as if the folders of its template were its prefix. Null for other mirrors. */
function inSlashFolder(target: Target): Target | null {
  const template = slashTemplateOf(target);
  if (template === null) return null;
  const targetKey = `${target.targetKey}${template.folder.slice(0, -1)}`;
  return { ...target, targetKey, options: [{ key: 'name_template', value: template.rest }] };
}

/** Whether one mirror has only the objects directly in a folder, and the other one only those in folders below it. */
function areStacked(a: Target, b: Target): boolean {
  return isAbove(a, b) || isAbove(b, a);
}

function isAbove(upper: Target, lower: Target): boolean {
  if (!sharingProviders.includes(upper.provider) || !isFlat(upper)) return false;
  if (lower.targetKey !== upper.targetKey) return lower.targetKey.startsWith(`${upper.targetKey}/`);
  return lower.layout === 'per-variable' && !isFlat(lower);
}

function isFlat({ layout, options }: Target): boolean {
  return layout === 'per-variable' && options.some(({ key, value }) => key === 'name_template' && value === '{variable}');
}
