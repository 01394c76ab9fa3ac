import { leaderRankLast, locationNamePattern, type MemberLocation, noLocation } from '@env-cli/replica';
import type { Metadata } from '@grpc/grpc-js';

/** Its value is `REGION/ZONE/RANK`. Versions that do not know the key ignore it, but they would refuse a longer hello. */
const locationKey = 'envcli-peer-location';

export function withLocation(metadata: Metadata, location: MemberLocation | undefined): Metadata {
  if (location !== undefined) metadata.set(locationKey, `${location.region}/${location.zone}/${location.leaderRank}`);
  return metadata;
}

/** Returns {@link noLocation} if the location is missing or malformed. */
export function locationIn(metadata: Metadata): MemberLocation {
  const [region = '', zone = '', rank = ''] = String(metadata.get(locationKey)[0] ?? '').split('/', 3);
  const isValid = /^\d$/.test(rank) && [region, zone].every((name) => name === '' || locationNamePattern.test(name));
  return isValid ? { region, zone, leaderRank: Math.min(Number(rank), leaderRankLast) } : noLocation;
}
