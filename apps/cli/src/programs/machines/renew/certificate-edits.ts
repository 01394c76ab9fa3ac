import { type Credential, hostsOf, issue, jurisdictionsOf, needsRenewal } from '@env-cli/certificates';

import { certificatesIn } from '../../../certificates/pem.ts';
import type { ClusterFolder, FolderEdits } from '../../../cluster-folder/cluster-folder.ts';
import { refusedError } from '../../../errors/cli-error.ts';
import { authorityIn, isSignedBy } from '../authorities.ts';

export interface Renewal {
  readonly admin: string;
  readonly days: number;
  /** A job that continues keeps the certificates that it has issued, so that no member restarts again. */
  readonly isContinued: boolean;
  /** The folder with the key of the CA of regions, or null. */
  readonly federation: ClusterFolder | null;
  /** The members whose machines are left out. After `cluster fetch`, the folder has only a stand-in for their certificates. */
  readonly lost?: readonly number[];
}

/** A name such as `certs/ca` stands for `certs/ca.pem` and `certs/ca-key.pem`. Null deletes both. */
export function credentialEdits(names: readonly string[], credential: Credential | null): FolderEdits {
  return Object.fromEntries(
    names.flatMap((name) => [
      [`${name}-key.pem`, credential?.key ?? null],
      [`${name}.pem`, credential?.certificate ?? null],
    ]),
  );
}

export async function memberEdits(folder: ClusterFolder, signer: Credential, renewal: Renewal): Promise<FolderEdits> {
  const edits = {};
  for (const { id, name } of folder.members) {
    const present = folder.read(`${name}/member.pem`);
    if (renewal.lost?.includes(id) !== true && !isSignedBy(present, folder.read('certs/ca.pem')))
      throw refusedError(
        `${folder.pathOf(`${name}/member.pem`)} is not a certificate of the CA in certs/ca.pem. Nothing was changed. Restore the file. With your own CA, replace it, and run 'env-cli cluster apply'`,
      );
    if (isKept(present, signer, renewal)) continue;
    const credential = await issue(signer, { memberId: id, hosts: hostsOf(present) }, renewal.days);
    Object.assign(edits, credentialEdits([`${name}/member`, `certs/${name}`], credential));
  }
  return edits;
}

/** Leaves a certificate of a separate CA for clients as it is. */
export async function adminEdits(folder: ClusterFolder, signer: Credential, renewal: Renewal): Promise<FolderEdits> {
  const name = `certs/user-${renewal.admin}`;
  const present = folder.has(`${name}.pem`) ? folder.read(`${name}.pem`) : null;
  if (present !== null && (isKept(present, signer, renewal) || !isSignedBy(present, folder.read('certs/ca.pem')))) return {};
  return credentialEdits([name], await issue(signer, { user: renewal.admin }, renewal.days));
}

export async function regionEdits(folder: ClusterFolder, renewal: Renewal): Promise<FolderEdits> {
  const { federation, days } = renewal;
  if (federation === null) return {};
  const edits = {};
  for (const [present, { region, names }] of regionCertificatesIn(folder)) {
    const signer = authorityIn(federation, 'federation-ca');
    if (!isSignedBy(present, signer.certificate))
      throw refusedError(
        `${federation.pathOf('certs/federation-ca.pem')} did not sign the certificate of the region ${region}. Nothing was changed. Set --federation to the folder of the first region`,
      );
    if (isKept(present, signer, renewal)) continue;
    const original = folder.has(`certs/region-${region}.pem`) ? [`certs/region-${region}`] : [];
    const credential = await issue(signer, { region, jurisdictions: jurisdictionsOf(present) }, days);
    Object.assign(edits, credentialEdits([...names, ...original], credential));
  }
  return edits;
}

/** The certificates of regions that the members get, each with the names of its copies. */
export function regionCertificatesIn(folder: ClusterFolder): ReadonlyMap<string, { region: string; names: string[] }> {
  const found = new Map<string, { region: string; names: string[] }>();
  const files = folder.members.flatMap(({ name }) => folder.list(name).map((file) => `${name}/${file}`));
  for (const name of files.flatMap((file) => /^(.+)\.pem$/.exec(file)?.[1] ?? [])) {
    const pem = folder.read(`${name}.pem`);
    const region = /URI:env-cli:\/\/region\/([a-z\d-]+)/.exec(certificatesIn(pem)[0]?.subjectAltName ?? '')?.[1];
    if (region !== undefined && folder.has(`${name}-key.pem`))
      found.set(pem, { region, names: [...(found.get(pem)?.names ?? []), name] });
  }
  return found;
}

function isKept(present: string, signer: Credential, { isContinued }: Renewal): boolean {
  return isContinued && isSignedBy(present, signer.certificate) && !needsRenewal(present, Date.now());
}
