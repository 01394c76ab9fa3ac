import { issue } from '@env-cli/certificates';
import { shellWord } from '@env-cli/support';

import { CertificateFolder } from '../../certificates/certificate-folder.ts';
import { requireRegionNames } from '../../certificates/names.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';

export interface RegionCertsFlags {
  readonly directory: string;
  readonly jurisdiction?: readonly string[];
  readonly days: number;
  readonly renew?: boolean;
}

/** Not `region-ca`, which is the certificate of a region in Canada. */
const authorityName = 'federation-ca';

/** `env-cli certs region`. The first call also creates the CA of the federation. */
export async function createRegion({ io }: Invocation, region: string, flags: RegionCertsFlags): Promise<void> {
  const given = flags.jurisdiction && [...new Set(flags.jurisdiction.flatMap((names) => names.split(',')))];
  requireRegionNames(region, given ?? []);
  const folder = new CertificateFolder(flags.directory, authorityName);
  const name = `region-${region}`;
  if (folder.has(name) && flags.renew !== true)
    throw refusedError(`${folder.fileOf(name)} already exists. Nothing was changed. To replace it, add --renew`);
  const isFirst = !folder.has(authorityName);
  if (isFirst && flags.renew === true)
    throw refusedError(`${folder.fileOf(authorityName)} does not exist. Name the directory with this CA with --directory`);
  // A renewal that lost a jurisdiction would recall copies.
  const jurisdictions = given ?? (flags.renew === true ? folder.jurisdictionsOf(name) : []);
  if (jurisdictions === null) throw usageError(`the jurisdictions in ${folder.fileOf(name)} cannot be read. Set --jurisdiction`);
  const authority = isFirst ? await folder.createAuthority() : folder.authority();
  folder.write(name, await issue(authority, { region, jurisdictions }, flags.days));

  const [ca, cert, key] = [authorityName, name, `${name}-key`].map((file) => shellWord(folder.fileOf(file)));
  await printMessage(
    io,
    `Created the certificate of the region ${region} for ${flags.days} days. Jurisdictions: ${jurisdictions.join(', ') || 'none'}.`,
  );
  await printMessage(io, `  each member  --region ${region} --region-ca ${ca} --region-cert ${cert} --region-key ${key}`);
  if (!isFirst) return;
  await printMessage(io, 'Created a new CA. Create the certificates of all other regions in the same directory.');
  await printMessage(
    io,
    `Anyone with ${authorityName}-key.pem can act as any region and receive its secrets. Do not copy it to the members.`,
  );
}
