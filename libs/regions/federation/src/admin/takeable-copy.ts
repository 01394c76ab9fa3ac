import { containedIn, type Federation, isExact, isHead, lacksPolicies, type Placed } from '@env-cli/regions';

import { RegionError } from '../region-error.ts';
import { scopeWords } from './operation.ts';

/** What a forced move accepts: only a `complete` copy, also one with `missing` names, or also a `mixed` one with parts of two states. */
export type Accepted = 'complete' | 'missing' | 'mixed';

/** Throws unless this region can become the home. Returns a sentence about what its copy lacks, or null. */
export function requireTakeable({ name }: Federation, placed: Placed, accepted: Accepted): string | null {
  const { placement, holding } = placed;
  if (holding.kind !== 'copy' && holding.kind !== 'remote' && holding.kind !== 'shared')
    throw RegionError.withNextStep(
      'not-ready',
      `the region ${name} cannot become the home of ${placement.prefix} now. \`env-cli region status\` shows the reason`,
    );
  const gap = gapOf(placed);
  if (gap === null || accepted === 'mixed' || accepted === gap.kind) return gap?.text ?? null;
  throw RegionError.withNextStep(
    'not-ready',
    `the region ${name} has no complete copy of ${placement.prefix}: ${gap.text}. ` +
      'Choose a region that has one, or restore the home from a backup. To continue with this copy, run ' +
      `\`env-cli placement move ${scopeWords(placement)} --to ${name} --force --reason TEXT --accept-incomplete\``,
  );
}

function gapOf({ placement, holding }: Placed): { readonly kind: Accepted; readonly text: string } | null {
  if (holding.kind === 'shared' && holding.phase === 'open') return null;
  if (holding.kind !== 'copy') return { kind: 'missing', text: 'any environment can be missing' };
  if (isExact(holding))
    return placement.heldPolicies === undefined && lacksPolicies(placement)
      ? { kind: 'missing', text: 'its schemas and protections are missing' }
      : null;
  if (isHead(placement)) return { kind: 'missing', text: 'its schemas and protections can be missing' };
  if (holding.fill === null) return { kind: 'mixed', text: `only a part of revision ${holding.changed} of the home has arrived` };
  const { after, upTo } = holding.fill.range;
  // The message can go to a region outside of the jurisdiction, which must receive no name.
  const bounds =
    placement.settings.stay.length > 0 ? '' : `${after === '' ? '' : ` after ${after}`}${upTo === null ? '' : ` up to ${upTo}`}`;
  const names = bounds === '' ? 'some environments' : `the environments${bounds}`;
  return containedIn(holding) === null
    ? { kind: 'missing', text: `${names} can be missing` }
    : { kind: 'mixed', text: `${names} can be older than the others` };
}
