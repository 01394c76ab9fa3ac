import { type Federation, type Placement, type PlacementSettings, regionLimits, type Scope, slotsOf } from '@env-cli/regions';

import { RegionError } from '../region-error.ts';
import { scopeWords } from './operation.ts';
import type { SettingsRequest } from './settings.ts';

export interface SpreadRequest {
  /** The number of regions that hold each environment, with its home. */
  readonly copyCount?: number;
  /** False makes the home of the placement the home of all slots. */
  readonly isHomeHashed?: boolean;
  /** Only for a new placement. Defaults to the limit. */
  readonly slotCount?: number;
}

type Request = Scope & SpreadRequest & Pick<SettingsRequest, 'copies'>;

/** Adds the choices about slots to the settings after a request. */
export function withSpread(
  settings: PlacementSettings,
  request: Request,
  { isNew }: { readonly isNew: boolean },
): PlacementSettings {
  const { spread: before } = settings;
  const { prefix, copies, isHomeHashed = before?.isHomeHashed ?? false } = request;
  const {
    copyCount = copies === undefined ? (before?.copyCount ?? null) : null,
    slotCount = before?.table.length ?? regionLimits.slotsMax,
  } = request;
  if (before === undefined && copyCount === null && !isHomeHashed) {
    if (request.slotCount === undefined) return settings;
    throw RegionError.withNextStep('invalid', 'only a spread placement has slots. Add --home hash, or a number of --copies');
  }
  if (settings.merge !== null)
    throw RegionError.withNextStep(
      'invalid',
      'a shared placement cannot be spread by hash. Use --copies all, or name the regions',
    );
  requireCount('copies', copyCount ?? 1, regionLimits.regionsMax);
  requireCount('slots', slotCount, regionLimits.slotsMax);
  if (!isNew && slotCount !== before?.table.length)
    throw RegionError.withNextStep(
      'invalid',
      `${prefix} was created with ${before?.table.length ?? 'no'} slots, which cannot change. Run \`env-cli placement remove ${scopeWords(request)}\`, ` +
        'which keeps the environments at the home, and create it again there',
    );
  if (settings.delays.length > 0)
    throw RegionError.withNextStep(
      'invalid',
      'the copies of a spread placement cannot follow with a delay. Create a placement with --copies all, or with named regions',
    );
  return {
    ...settings,
    spread: { copyCount, isHomeHashed, table: before?.table ?? Array.from({ length: slotCount }, () => []) },
  };
}

function requireCount(what: string, count: number, max: number): void {
  if (!Number.isInteger(count) || count < 1 || count > max)
    throw new RegionError('invalid', `the number of ${what} must be from 1 to ${max}`);
}

/** A removal would leave the environments of each slot in another region. */
export function requireGathered(federation: Federation, head: Placement): void {
  const isGathered =
    !head.settings.spread?.isHomeHashed && slotsOf(federation, head).every(({ holding }) => holding.kind === 'home');
  if (isGathered) return;
  throw RegionError.withNextStep(
    'not-ready',
    `the environments of ${head.prefix} have several homes. Gather them first with \`env-cli placement set ${scopeWords(head)} --home ${federation.name}\``,
  );
}
