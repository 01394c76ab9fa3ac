import type { Credential } from '@env-cli/certificates';

import { nextAuthorityName } from '../../../certificates/certificate-folder.ts';
import { certificatesIn } from '../../../certificates/pem.ts';
import type { ClusterFolder, FolderEdits } from '../../../cluster-folder/cluster-folder.ts';
import type { Io } from '../../../output/io.ts';
import { readContextFile } from '../../../settings/context-files.ts';
import { readContexts } from '../../../settings/contexts.ts';
import { canSign, containsAny, endMsOf, isSignedBy } from '../authorities.ts';
import { credentialEdits } from '../renew/certificate-edits.ts';

const nextName = `certs/${nextAuthorityName}`;

function textOf(folder: ClusterFolder, file: string): string {
  return folder.has(file) ? folder.read(file) : '';
}

/** The CAs for the directory `certs`, from the files of a member. A key of the folder stays only if its CA is still in use. */
export function authorityEdits(folder: ClusterFolder, member: string): FolderEdits {
  const trusted = certificatesIn(folder.read(`${member}/ca.pem`));
  const signer = trusted.find((each) => isSignedBy(folder.read(`${member}/member.pem`), each.toString())) ?? trusted[0];
  // Other CAs in the file of a member sign only for clients, and clients must not trust them.
  const others = trusted.filter(
    (each) =>
      each !== signer &&
      (each.subject.startsWith('CN=env-cli authority') || containsAny(textOf(folder, 'certs/ca.pem'), each.toString())),
  );
  const nextKey = textOf(folder, `${nextName}-key.pem`);
  const key = [textOf(folder, 'certs/ca-key.pem'), nextKey].find((each) => signer !== undefined && canSign(signer, each));
  return {
    'certs/ca.pem': [signer ?? '', ...others].join(''),
    'certs/ca-key.pem': key ?? null,
    ...(!others.some((each) => canSign(each, nextKey)) && credentialEdits([nextName], null)),
    ...(folder.has(`${member}/federation-ca.pem`) && { 'certs/federation-ca.pem': folder.read(`${member}/federation-ca.pem`) }),
  };
}

/** Keeps a certificate of the administrator that the member accepts, or takes one from a local context. */
export function administratorEdits(env: Io['env'], folder: ClusterFolder, member: string, admin: string): FolderEdits {
  const name = `certs/user-${admin}`;
  const ofContexts = Object.values(readContexts(env).contexts)
    .map(({ cert, key }) => ({ certificate: readContextFile(cert), key: readContextFile(key) }))
    .filter(({ certificate }) => certificatesIn(certificate)[0]?.subject === `CN=${admin}`);
  const own: Credential = { certificate: textOf(folder, `${name}.pem`), key: textOf(folder, `${name}-key.pem`) };
  const accepted = [own, ...ofContexts].filter(
    ({ certificate, key }) => key !== '' && isSignedBy(certificate, folder.read(`${member}/ca.pem`)),
  );
  // A separate CA for clients can have signed the certificate of the folder.
  const isSeparate = folder.configurationOf(folder.members[0]!).options.has('security.client_ca_file');
  const [best = isSeparate && own.key !== '' ? own : null] = accepted.toSorted(
    (a, b) => endMsOf(b.certificate) - endMsOf(a.certificate),
  );
  return credentialEdits([name], best);
}
