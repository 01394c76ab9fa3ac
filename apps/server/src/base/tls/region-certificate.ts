import { type RegionIdentity, regionLimits, regionNamePattern } from '@env-cli/regions';
import { StartRefused } from '../options/exit-codes.ts';
import type { OptionValues } from '../options/table.ts';
import { certificatesIn } from './certificate-chain.ts';
import { whyPeersReject } from './peer-trust.ts';
import { readTlsFiles, type TlsMaterial, type TlsPaths, TlsProblem } from './tls-files.ts';

export interface RegionCertificate extends TlsMaterial {
  readonly identity: RegionIdentity;
}

const fileKeys = ['distributed.region_ca_file', 'distributed.region_cert_file', 'distributed.region_key_file'] as const;

/** What the subject alternative names of a certificate prove. Null unless they name exactly one region, and only valid jurisdictions. */
export function regionIdentityIn(subjectAltName = ''): RegionIdentity | null {
  const namesAfter = (prefix: string): string[] =>
    subjectAltName.split(', ').flatMap((name) => (name.startsWith(prefix) ? [name.slice(prefix.length)] : []));
  const names = namesAfter('URI:env-cli://region/');
  const jurisdictions = [...new Set(namesAfter('URI:env-cli://jurisdiction/'))].toSorted();
  if (names.length !== 1 || jurisdictions.length > regionLimits.jurisdictionsMax) return null;
  return [...names, ...jurisdictions].every((name) => regionNamePattern.test(name)) ? { name: names[0]!, jurisdictions } : null;
}

export function regionPathsOf(options: OptionValues): TlsPaths {
  const [caFile, certFile, keyFile] = fileKeys.map((key) => options[key]) as [string, string, string];
  return { caFile, certFile, keyFile };
}

/** Reads and checks the files of the region `name`. Throws {@link TlsProblem}. */
export function readRegionCertificate(paths: TlsPaths, name: string, nowMs: number): RegionCertificate {
  const material = readTlsFiles(paths, nowMs, `env-cli certs region ${name} creates the files of a region`);
  const identity = regionIdentityIn(certificatesIn(material.cert)[0]?.subjectAltName);
  if (identity?.name !== name) {
    throw new TlsProblem(
      `the certificate ${paths.certFile} ${identity === null ? 'names no valid region' : `belongs to the region ${identity.name}`}, but distributed.region is ${name}. ` +
        `Its subject alternative names must contain URI:env-cli://region/${name} (env-cli certs region adds it)`,
    );
  }
  const problem = whyPeersReject(paths, material, nowMs);
  if (problem !== null) throw new TlsProblem(`other regions would reject the certificate of this region: ${problem}`);
  return { ...material, identity };
}

/** The certificate that the options name. Null without `distributed.region`. Throws {@link StartRefused}. */
export function regionCertificateOf(options: OptionValues): RegionCertificate | null {
  const name = options['distributed.region'];
  if (name === '') {
    const given = fileKeys.find((key) => options[key] !== '');
    if (given === undefined) return null;
    throw new StartRefused(
      'options',
      `${given} has no effect without distributed.region. Set --region to the name in the certificate`,
    );
  }
  const missing = fileKeys.find((key) => options[key] === '');
  if (missing !== undefined) {
    const next = `Run env-cli certs region ${name}, and set --region-ca, --region-cert and --region-key`;
    throw new StartRefused('options', `${missing} is not set, and regions always connect with mutual TLS. ${next}`);
  }
  try {
    return readRegionCertificate(regionPathsOf(options), name, Date.now());
  } catch (error) {
    throw error instanceof TlsProblem ? new StartRefused('keys', error.message) : error;
  }
}
