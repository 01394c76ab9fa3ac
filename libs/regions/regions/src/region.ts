import { regionLimits } from './limits.ts';
import { flag, list, natural, object, type Of, optional, text } from './shape.ts';

/** The name of a region or of a jurisdiction. */
export const regionNamePattern = /^[a-z0-9](?:[a-z0-9-]{0,30}[a-z0-9])?$/;

export const regionNameShape = text(32, regionNamePattern);

/** The id of a cluster or of a federation: 16 bytes in hexadecimal digits. */
export const idShape = text(32, /^[0-9a-f]{32}$/);

const identityFields = { name: regionNameShape, jurisdictions: list(regionNameShape, regionLimits.jurisdictionsMax) };

export const regionIdentityShape = object(identityFields);

/** What the certificate of a region proves. */
export type RegionIdentity = Of<typeof regionIdentityShape>;

export const regionShape = object({
  ...identityFields,
  /** Identifies the log of the region. It rises when the region joins again, so that no number and revision name two writes. */
  number: natural,
  /** Rises when the region changes its addresses or jurisdictions. */
  version: natural,
  isRemoved: flag,
  /** `host:port`. Any member can be behind an address. */
  addresses: list(text(261, /^[\w.:[\]%-]+$/), regionLimits.addressesMax),
  /** The issuer of the read tokens of the region. */
  clusterId: idShape,
  clusterEpoch: natural,
  /** Odd while the region gives up its slots. Any region raises it, above those of all others. */
  departure: optional(natural),
});

/** One cluster of a federation. */
export type Region = Of<typeof regionShape>;

/** The newer of two records with the same name. A removal is final for its number. */
export function newerRegion(known: Region, other: Region): Region {
  const order = other.number - known.number || Number(other.isRemoved) - Number(known.isRemoved) || other.version - known.version;
  const [newer, older] = order > 0 ? [other, known] : [known, other];
  const { departure = 0 } = older;
  return older.number === newer.number && departure > (newer.departure ?? 0) ? { ...newer, departure } : newer;
}

export function isLeaving({ departure = 0 }: Pick<Region, 'departure'>): boolean {
  return departure % 2 === 1;
}
