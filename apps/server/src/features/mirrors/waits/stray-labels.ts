import { getEnvironment } from '@env-cli/environments';
import {
  coversName,
  hasAdoptedStore,
  matchesLabels,
  type MirrorRow,
  otherEnvironmentReason,
  selects,
  soleEnvironmentOf,
} from '@env-cli/mirroring';
import { StuckReason } from '@env-cli/wire';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { StuckMirror } from '../../../calls/writes/proposal-result.ts';
import { canSee, seesTarget } from '../rights/mirror-rights.ts';

/** The label of an adoption requests a delivery. Finds the mirrors whose label is on an environment that none of `mirrors` selects. */
export function strayLabelsOf(
  { tables, rights }: Snapshot,
  mirrors: readonly MirrorRow[],
  environments: readonly string[],
): readonly StuckMirror[] {
  return mirrors.flatMap((mirror) => {
    const { namespace, definition } = mirror;
    if (mirror.deleting || !hasAdoptedStore(definition) || !canSee(rights, mirror)) return [];
    const environment = environments.find((name) => {
      const found = coversName(definition, name) ? null : getEnvironment(tables, { namespace, name, revision: null });
      if (found?.kind !== 'found') return false;
      const labels = found.environment.labels();
      return matchesLabels(definition.labels, labels) && !mirrors.some((each) => selects(each, name, labels));
    });
    if (environment === undefined) return [];
    const sole = seesTarget(rights, mirror) ? soleEnvironmentOf(definition) : null;
    const error =
      sole === null
        ? `it has the label of the mirror, but its name ${definition.isExact ? 'is not' : 'does not start with'} ${definition.prefix}. Move it, or remove the label`
        : otherEnvironmentReason(definition, sole, environment);
    return { mirror: definition.name, reason: StuckReason.UNSELECTED, environment, error };
  });
}
