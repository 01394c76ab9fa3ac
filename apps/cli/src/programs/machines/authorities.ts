import { createPrivateKey, type X509Certificate } from 'node:crypto';

import type { Credential } from '@env-cli/certificates';
import { shellWord } from '@env-cli/support';

import { nextAuthorityName } from '../../certificates/certificate-folder.ts';
import { certificatesIn } from '../../certificates/pem.ts';
import type { ClusterFolder } from '../../cluster-folder/cluster-folder.ts';
import { refusedError } from '../../errors/cli-error.ts';
import { oneLine } from '../../output/text.ts';

/** The CA whose key is `certs/NAME-key.pem`, without the other certificates in its file. */
export function authorityIn(folder: ClusterFolder, name: string): Credential {
  if (name === 'ca' && !folder.has('certs/ca-key.pem')) throw missingKeyError(folder);
  const { certificate, key } = folder.credential(name);
  const own = certificatesIn(certificate).find((each) => canSign(each, key));
  if (own !== undefined) return { certificate: own.toString(), key };
  throw refusedError(
    `${folder.pathOf(`certs/${name}.pem`)} and its key are not a CA that env-cli created. Nothing was changed. Restore both files. With your own CA, replace the files of the members, and run 'env-cli cluster apply'`,
  );
}

/** The certificate of the CA that signs for the members. Without its key, it is the first one in `certs/ca.pem`. */
export function presentAuthority(folder: ClusterFolder): string {
  return folder.has('certs/ca-key.pem')
    ? authorityIn(folder, 'ca').certificate
    : (blocksOf(folder.read('certs/ca.pem'))[0] ?? '');
}

export function describeAuthority(pem: string): string {
  const { subject, validFrom } = certificatesIn(pem)[0]!;
  return `${oneLine(subject.replace(/^CN=/, ''))}, valid since ${new Date(validFrom).toISOString().slice(0, 10)}`;
}

function missingKeyError(folder: ClusterFolder): Error {
  const flag = folder.has(`certs/${nextAuthorityName}.pem`) ? '--retire-old-ca' : '--new-ca';
  return refusedError(
    `${folder.pathOf('certs/ca-key.pem')} is missing, so the CA can sign nothing. Nothing was changed. Put the file back, or first run 'env-cli cluster renew ${shellWord(folder.path)} ${flag}'`,
  );
}

export function canSign(certificate: X509Certificate, pem: string): boolean {
  try {
    const key = createPrivateKey(pem);
    const isSupported = pem.includes('BEGIN PRIVATE KEY') && key.asymmetricKeyDetails?.namedCurve === 'prime256v1';
    return isSupported && certificate.checkPrivateKey(key);
  } catch {
    return false;
  }
}

/** Whether one of the CAs signed the first certificate. Ignores the time. */
export function isSignedBy(pem: string, authorities: string): boolean {
  const [certificate] = certificatesIn(pem);
  return certificatesIn(authorities).some(({ publicKey }) => certificate?.verify(publicKey) === true);
}

export function containsAny(bundle: string, authorities: string): boolean {
  return blocksOf(authorities).some((block) => blocksOf(bundle).includes(block));
}

/** Keeps all other CAs of a trust file. */
export function changedTrust(bundle: string, { add, remove = '' }: { readonly add: string; readonly remove?: string }): string {
  return [...new Set(blocksOf(bundle + add))].filter((block) => !containsAny(remove, block)).join('');
}

/** The end of the first certificate in milliseconds since 1970, or 0 without one. */
export function endMsOf(pem: string): number {
  return Date.parse(certificatesIn(pem)[0]?.validTo ?? '') || 0;
}

function blocksOf(pem: string): readonly string[] {
  return certificatesIn(pem).map((certificate) => certificate.toString());
}
