/** Changes of an option. All objects keep their names, so programs do not change. */
import { optionOf } from '@env-cli/provider-common';
import { durationText, formatCount } from '@env-cli/support';

import { candidatesOf, commandOf, targetWordsOf, waitCommandOf } from './advice-commands.ts';
import { type AdvisedMirror, type AdvisedStore, type Proposal, standardParametersMax } from './advice-store.ts';
import type { InventoryObject } from './inventory.ts';
import { standardBytesMax } from './priced-target.ts';

/** The default, which lets readers go back to the version before. */
const keptVersions = 2;
/** Drift is still found on the same morning. A longer interval saves little more. */
const scanIntervalMs = 3_600_000;
/** The default of `mirrors.scan_interval`, for a mirror that does not exist yet. */
const defaultScanIntervalMs = 600_000;

export function fewerVersions(store: AdvisedStore, { name }: AdvisedMirror): Proposal | null {
  const { input } = store;
  if ((input.target.keepVersions ?? keptVersions) <= keptVersions) return null;
  const surplusOf = ({ owner, destroyableVersions }: InventoryObject): number =>
    owner === 'mirror' ? Math.max(0, destroyableVersions + 1 - keptVersions) : 0;
  const count = input.objects.reduce((sum, object) => sum + surplusOf(object), 0);
  return {
    kind: 'old-versions',
    subject: formatCount(count, 'old version'),
    change: `keep ${keptVersions} versions of each secret instead of ${input.target.keepVersions}`,
    effort: [
      'The mirror destroys the older versions for good. No program may name one by its number, as a Cloud Run service or a function can.',
    ],
    after: [{ ...input, objects: input.objects.map((object) => ({ ...object, versions: object.versions - surplusOf(object) })) }],
    commands: [commandOf(store, 'mirror', 'update', name, '--keep-versions', String(keptVersions)), waitCommandOf(store, name)],
  };
}

export function fewerScans(store: AdvisedStore, { name }: AdvisedMirror): Proposal | null {
  const { input } = store;
  if (input.scanIntervalMs === null || input.scanIntervalMs >= scanIntervalMs) return null;
  const [before, after] = [durationText(input.scanIntervalMs), durationText(scanIntervalMs)];
  return {
    kind: 'scan-interval',
    subject: 'the calls of scans',
    change: `scan for drift every ${after} instead of every ${before}`,
    effort: [`A change by another program stays unnoticed for about ${after}. Deliveries do not get slower.`],
    after: [{ ...input, scanIntervalMs }],
    commands: [commandOf(store, 'mirror', 'update', name, '--scan-interval', after)],
  };
}

/** Only a mirror changes the tier, so a place without one is adopted first. */
export function standardTier(store: AdvisedStore): Proposal | null {
  const { input, mirror, target } = store;
  const name = mirror?.name ?? candidatesOf('params').find(store.isNameFree);
  if (name === undefined || (mirror === null && !store.isTargetFree(target.targetKey))) return null;
  const objects = input.objects.map((object) => ({
    ...object,
    owner: isDelivered(object) ? ('mirror' as const) : object.owner,
    isAdvanced: object.isAdvanced && !canBeStandard(object),
  }));
  if (objects.filter(({ isAdvanced }) => !isAdvanced).length > standardParametersMax) return null;
  const update = (...words: string[]) => commandOf(store, 'mirror', 'update', name, ...words);
  const adoption = [commandOf(store, 'cloud', 'adopt', name, ...targetWordsOf(target), '--yes'), waitCommandOf(store, name)];
  return {
    kind: 'tier',
    subject: formatCount(input.objects.filter(canBeStandard).length, 'advanced parameter'),
    change: `${mirror === null ? 'adopt the store, and ' : ''}use the standard tier for the values that fit into it`,
    effort: [
      ...(mirror === null
        ? [
            'The adoption imports the values into the cluster. Without --yes, it shows its plan. Parameters that it leaves alone stay advanced, and lower the saving.',
          ]
        : []),
      'The mirror deletes each of these parameters and creates it again, so programs cannot read it for 30 s or more.',
      'It keeps its tags and settings, but loses its old versions and resource shares.',
    ],
    after: [{ ...input, objects, scanIntervalMs: input.scanIntervalMs ?? defaultScanIntervalMs }],
    // The account can have other standard parameters, and an adoption can skip objects.
    isUncertain: true,
    commands: [
      ...(mirror === null ? adoption : []),
      // The option applies only to the values that existed when it was set.
      ...(mirror !== null && optionOf(target)('downgrade') === 'on' ? [update('--no-downgrade-tier')] : []),
      update(...(input.target.tier === 'advanced' ? ['--tier', 'auto'] : []), '--downgrade-tier'),
      waitCommandOf(store, name),
      update('--no-downgrade-tier'),
    ],
  };
}

/** Whether the mirror delivers the object, or would after an adoption. */
function isDelivered({ owner, environment }: InventoryObject): boolean {
  return owner === 'mirror' || (owner === 'other' && environment !== null);
}

function canBeStandard(object: InventoryObject): boolean {
  return isDelivered(object) && object.isAdvanced && !object.isTierFixed && (object.bytes ?? Infinity) <= standardBytesMax;
}
