/** The record of a reversible removal in the labels of a parameter. */
import { TargetError, type WriteCalls } from '@env-cli/outbox';
import { batchesOf } from '@env-cli/provider-common';

import { labelHash } from './label-hash.ts';
import { labelsProblem } from './obstacles.ts';
import { adoptedLabelsOf, foreignLabelsOf, type Labels, liveLabel, mirrorLabel, ownerLabelsOf } from './parameter-labels.ts';
import { idOf, type Parameter, type Parameters } from './parameters.ts';
import type { RemovedValue } from './removed-value.ts';
import type { Removable } from './reversible-removal.ts';

/** Replaces the label of the mirror, without which the other labels are no stamp. */
const removedLabel = 'env-cli-removed';
/** Followed by a number: short hashes of the IDs of disabled versions. */
const disabledLabel = 'env-cli-disabled-';
const fingerprintLabel = 'env-cli-fingerprint';
/** Together with their separators, the hashes fill the 63 characters of a label. */
const hashDigits = 7;
const hashesPerLabel = 8;

export function isRemoved({ labels }: Parameter): boolean {
  return labels?.[removedLabel] !== undefined;
}

/** Whether a removal is complete or has begun. */
export function hasRemoval(parameter: Parameter): boolean {
  return isRemoved(parameter) || parameter.labels?.[`${disabledLabel}0`] !== undefined;
}

export function labelsBeforeRemoval({ labels }: Parameter): Labels {
  const mirror = labels?.[removedLabel];
  return { ...labels, ...(mirror !== undefined && { [mirrorLabel]: mirror }) };
}

export function isRecorded({ labels }: Parameter, id: string): boolean {
  const hash = shortHashOf(id);
  return Object.entries(labels ?? {}).some(([name, hashes]) => name.startsWith(disabledLabel) && hashes.includes(hash));
}

export function fingerprintOf({ labels }: Parameter): string | undefined {
  return labels?.[fingerprintLabel];
}

export async function removableParameter(
  parameters: Parameters,
  parameter: Parameter,
  { stamps, fingerprint = fingerprintOf(parameter) }: RemovedValue,
  calls: WriteCalls,
): Promise<Removable<string>> {
  const key = idOf(parameter.name);
  const labels = parameter.labels ?? {};
  const { [mirrorLabel]: mirror, ...rest } = {
    ...adoptedLabelsOf(labels, ''),
    ...ownerLabelsOf(stamps.at(-1)!, labels[liveLabel] ?? null),
  };
  return {
    versions: (await parameters.versions(key, calls)).toReversed().map(({ name, disabled }) => ({
      id: idOf(name),
      isEnabled: disabled !== true,
      isRecorded: isRecorded(parameter, idOf(name)),
    })),
    setEnabled: (id, isEnabled) => parameters.setEnabled(key, id, isEnabled, calls),
    async record(ids, state) {
      const record = batchesOf(ids.map(shortHashOf), hashesPerLabel).map(
        (hashes, at) => [`${disabledLabel}${at}`, hashes.join('-')] as const,
      );
      const own = {
        ...rest,
        ...Object.fromEntries(record),
        ...(ids.length > 0 && fingerprint !== undefined && { [fingerprintLabel]: fingerprint }),
        [state === 'owned' ? mirrorLabel : removedLabel]: mirror!,
      };
      if (labelsProblem(foreignLabelsOf(labels), Object.keys(own).length) !== null)
        throw new TargetError(
          'refused',
          `the labels of ${key} cannot list its ${ids.length} versions: disable or delete old ones`,
        );
      await parameters.label(key, parameter, own, calls);
    },
  };
}

function shortHashOf(id: string): string {
  return labelHash(id).slice(-hashDigits);
}
