import { usageError } from '../../../errors/cli-error.ts';
import { oneLine } from '../../../output/text.ts';

export interface LocationFlags {
  /** `REGION` or `REGION/ZONE`, in the order of the machines. */
  readonly locations?: readonly string[];
  readonly leaderPreference?: readonly string[];
}

const locationPattern = /^[A-Za-z\d][\w.-]{0,62}(?:\/[A-Za-z\d][\w.-]{0,62})?$/;
const preferencesMax = 8;

const regionOf = (location: string): string => location.split('/')[0]!;

/** Throws a usage error for invalid flags. */
export function locationsOf(
  { locations = [], leaderPreference = [] }: LocationFlags,
  machineCount: number,
): Required<LocationFlags> {
  const invalid = locations.find((location) => !locationPattern.test(location));
  if (invalid !== undefined)
    throw usageError(
      `invalid location '${oneLine(invalid)}'. Write REGION or REGION/ZONE, each of at most 63 letters, digits, dots, hyphens and underscores`,
    );
  if (locations.length > 0 && locations.length !== machineCount)
    throw usageError(
      `--locations names ${locations.length}, and --machines ${machineCount}. Name one location for each machine, in the same order`,
    );
  if (new Set(locations.map((location) => location.includes('/'))).size > 1)
    throw usageError('only some of --locations have a zone. Name the zones of all machines, or of none');
  const unknown = leaderPreference.find((entry) => !locations.some((location) => [location, regionOf(location)].includes(entry)));
  if (unknown !== undefined)
    throw usageError(`no machine is in '${oneLine(unknown)}' of --leader-preference. Name regions or zones of --locations`);
  if (leaderPreference.length > preferencesMax)
    throw usageError(`--leader-preference has at most ${preferencesMax} entries. Name fewer`);
  return { locations, leaderPreference };
}

/** The site that has a majority of the machines, or null. Sites are regions, or the zones of the only region. */
export function neededSite(locations: readonly string[]): string | null {
  const regions = locations.map(regionOf);
  const sites = new Set(regions).size > 1 ? regions : locations;
  return sites.find((site) => sites.filter((other) => other === site).length > sites.length / 2) ?? null;
}
