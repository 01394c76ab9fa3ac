import type { ReadTables } from '@env-cli/keyspace';
import { FederationReader, isInside, type RegionIdentity, standingOf } from '@env-cli/regions';
import { BackupRefused } from '@env-cli/snapshot-file';

import { containedPlacements } from '../../member/backup/contained-placements.ts';

/**
 * Throws `BackupRefused` unless a region with this certificate may have a restored state. Returns the name of the region if it must
 * rejoin its federation, and otherwise null.
 */
export function checkRestoredRegion(path: string, tables: ReadTables, certificate: RegionIdentity | null): string | null {
  const federation = new FederationReader().read(tables);
  if (federation === null) return null;
  const { name } = federation;
  const isRemoved = standingOf(federation) === 'removed';
  const contained = containedPlacements(tables, federation);
  if (isRemoved && contained.length === 0) return null;
  if (certificate?.name !== name) {
    const given =
      certificate === null ? 'this member has no region certificate' : `the certificate is that of ${certificate.name}`;
    const next = `Nothing was changed. Use --region ${name} with --region-cert, --region-key and --region-ca of that region.`;
    throw new BackupRefused('region-certificate', path, `it is a backup of the region ${name}, but ${given}`, next);
  }
  const excluded = contained.find(({ placement }) => !isInside(placement.settings, certificate))?.placement;
  if (excluded === undefined) return isRemoved ? null : name;
  const what = `it contains ${excluded.prefix}, which must stay in ${excluded.settings.stay.join(' or ')}`;
  const next =
    'Nothing was changed. Restore it with a certificate for that jurisdiction, or use a backup without this placement.';
  throw new BackupRefused('region-certificate', path, `${what}, but the certificate lacks that jurisdiction`, next);
}
