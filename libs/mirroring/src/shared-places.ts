import type { MirrorDefinition } from './definition.ts';
import { targetsOverlap } from './definition-codec.ts';

/** From this level on, the targets of mirrors can overlap if their objects cannot. */
const sharedPlacesLevel = 7;

/** Their prefixes end with `/`, and a name has another `/` between its environment and its variable. Apply depends on this list. */
const sharingProviders: readonly string[] = ['aws-ssm', 'aws-secrets-manager'];

type Target = Pick<MirrorDefinition, 'provider' | 'targetKey' | 'layout' | 'options'>;

/** Whether the cluster refuses to have both mirrors, because they could claim the same object. */
export function mirrorsCollide(a: Target, b: Target, featureLevel: number): boolean {
  return targetsOverlap(a.targetKey, b.targetKey) && (featureLevel < sharedPlacesLevel || !sharePlace(a, b));
}

/** For overlapping targets: whether one mirror has only the objects directly in a folder, and the other one only those in folders below it. */
export function sharePlace(a: Target, b: Target): boolean {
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
