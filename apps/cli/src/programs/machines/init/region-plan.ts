import { createPrivateKey, X509Certificate } from 'node:crypto';

import type { Credential } from '@env-cli/certificates';
import { shellWord } from '@env-cli/support';

import { requireFilled } from '../../../arguments/filled-argument.ts';
import { isRegionName, requireRegionNames } from '../../../certificates/names.ts';
import { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import { refusedError, usageError } from '../../../errors/cli-error.ts';
import { oneLine } from '../../../output/text.ts';

export interface RegionFlags {
  readonly region?: string;
  readonly jurisdiction?: readonly string[];
  readonly regionPrincipals?: readonly string[];
  readonly federation?: string;
}

export interface RegionPlan {
  readonly name: string;
  readonly jurisdictions: readonly string[];
  /** `REGION=PATTERN`. */
  readonly principals: readonly string[];
  /** Null for the first region. */
  readonly federation: JoinedFederation | null;
}

/** The region through which a new one joins. */
interface JoinedFederation {
  readonly folder: ClusterFolder;
  readonly region: string;
  readonly authority: Credential;
}

const principalsMax = 256;

/** Null without `--region`. Throws for invalid flags, and for a folder of `--federation` that cannot admit the region. */
export function regionPlanOf(flags: RegionFlags, hosts: readonly string[]): RegionPlan | null {
  const { region: name, jurisdiction, regionPrincipals, federation } = flags;
  if (name === undefined) {
    if ((jurisdiction ?? regionPrincipals ?? federation) === undefined) return null;
    throw usageError('--jurisdiction, --region-principals and --federation need --region. Set it to the name of the new region');
  }
  const jurisdictions = [...new Set(jurisdiction)];
  const principals = [...new Set(regionPrincipals)];
  requireRegionNames(name, jurisdictions);
  requirePrincipals(name, principals);
  requireFilled('--federation', federation, 'Omit it for the first region');
  return {
    name,
    jurisdictions,
    principals,
    federation: federation === undefined ? null : federationIn(ClusterFolder.open(federation), name, hosts),
  };
}

function requirePrincipals(own: string, principals: readonly string[]): void {
  if (principals.length > principalsMax)
    throw usageError(`--region-principals has at most ${principalsMax} entries. Use patterns with *`);
  for (const entry of principals) {
    const [, region = ''] = /^([^=]+)=[^*\p{Cc}]{0,511}\P{Cc}$/u.exec(entry) ?? [];
    if (!isRegionName(region) || region === own)
      throw usageError(
        `invalid entry '${oneLine(entry)}' in --region-principals. Write OTHER_REGION=NAME; the name can end with *`,
      );
  }
}

/** Refuses the folder of a cluster that is not a region. */
export function regionIn(folder: ClusterFolder): string {
  const name = folder.configurationOf(folder.members[0]!).options.get('distributed.region');
  if (typeof name === 'string' && name !== '') return name;
  throw refusedError(
    `the cluster of ${folder.path} is not a region. Nothing was changed. Follow "Configure members on machines" in docs/regions/federation.md first`,
  );
}

function federationIn(folder: ClusterFolder, name: string, hosts: readonly string[]): JoinedFederation {
  const region = regionIn(folder);
  if (region === name) throw usageError(`${folder.path} is the region ${name}. Set --region to another name`);
  const used = folder.members.find(({ host }) => hosts.includes(host));
  if (used !== undefined) throw usageError(`${used.host} is a machine of the region ${region}. Name other --machines`);
  if (!folder.has('certs/federation-ca-key.pem'))
    throw refusedError(
      `${folder.pathOf('certs')} has no federation-ca-key.pem. Set --federation to the folder of the first region, or copy this key and federation-ca.pem there`,
    );
  const authority = folder.credential('federation-ca');
  if (!isPair(authority))
    throw refusedError(
      `federation-ca-key.pem is not the key of federation-ca.pem in ${folder.pathOf('certs')}. Restore both files from a copy of the folder`,
    );
  return { folder, region, authority };
}

function isPair({ certificate, key }: Credential): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

/** What the administrator must know about the place of the new region in its federation. */
export function regionNotices({ name, federation }: RegionPlan, path: string, admin: string): readonly string[] {
  if (federation === null)
    return [`The folder has the CA of a new federation. Create further regions with --federation ${shellWord(path)}`];
  const { folder, region } = federation;
  const accepted = [folder.configurationOf(folder.members[0]!).options.get('distributed.region_principals')].flat().join(',');
  if (accepted.split(',').some((entry) => entry.trim().startsWith(`${name}=`))) return [];
  return [
    `Warning: ${region} will refuse the calls that ${name} forwards. Add "${name}=${admin}" to region_principals in its files member.toml, and run: env-cli cluster apply ${shellWord(folder.path)}`,
  ];
}
