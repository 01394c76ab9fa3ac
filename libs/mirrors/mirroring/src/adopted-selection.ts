import { shellWord } from '@env-cli/support';

import type { MirrorDefinition } from './definition.ts';

/** The label by which a mirror selects the environments that it has adopted. Other environments of the cluster must not reach the store. */
export function adoptionLabelOf(mirror: string): string {
  return `mirror/${mirror}`;
}

/** Whether `cloud adopt` has created a mirror. */
export function hasAdoptedStore({ labels, name }: MirrorDefinition): boolean {
  return labels.some(({ key }) => key === adoptionLabelOf(name));
}

/** The environment of an adopted store whose names contain none. Null for other mirrors. */
export function soleEnvironmentOf({ adoption }: MirrorDefinition): string | null {
  const name = adoption?.omittedPrefix ?? '';
  return name === '' || name.endsWith('/') ? null : name;
}

/** Why a mirror does not deliver an environment to the store of `holder`. */
export function otherEnvironmentReason(definition: MirrorDefinition, holder: string, environment: string): string {
  const next = hasAdoptedStore(definition)
    ? `Remove the label ${adoptionLabelOf(definition.name)} with 'env-cli edit ${shellWord(environment)} --format yaml'`
    : 'Give the mirror a selector that leaves the others out';
  return `the names in the store contain no environment, so the mirror delivers only ${holder}. ${next}`;
}
