import { optionOf } from '@env-cli/provider-common';
import { formatCount, shellWord } from '@env-cli/support';

import type { AdvisedStore, Proposal } from './advice-store.ts';
import type { InventoryObject } from './inventory.ts';

/** The old versions that no mirror destroys. The proposal has no commands, because a person must choose each version. */
export function foreignVersions({ input, target }: AdvisedStore): Proposal | null {
  const [largest] = input.objects.toSorted((a, b) => surplusOf(b) - surplusOf(a));
  if (target.provider !== 'gcp-secret-manager' || largest === undefined) return null;
  const [project, location] = [optionOf(target)('project'), optionOf(target)('location')];
  const flags = [
    '--secret',
    largest.key,
    '--project',
    project,
    ...(['', 'global'].includes(location) ? [] : ['--location', location]),
  ];
  return {
    kind: 'foreign-versions',
    subject: `${formatCount(
      input.objects.reduce((sum, object) => sum + surplusOf(object), 0),
      'old version',
    )} that no mirror destroys`,
    change: 'destroy the old versions that you no longer need',
    effort: [
      'This cannot be undone, and the cluster may not have their values. No program may name one by its number or alias.',
      `${largest.key} has the most. For each version, run: gcloud secrets versions destroy VERSION ${flags.map(shellWord).join(' ')}`,
    ],
    after: [{ ...input, objects: input.objects.map((object) => ({ ...object, versions: object.versions - surplusOf(object) })) }],
    isUncertain: true,
    commands: [],
  };
}

function surplusOf({ versions, destroyableVersions, isAssumed }: InventoryObject): number {
  return isAssumed ? 0 : Math.max(0, versions - destroyableVersions - 1);
}
