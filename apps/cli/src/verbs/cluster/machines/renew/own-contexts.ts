import type { Io } from '../../../../output/io.ts';
import { type ContextFiles, readContextFile } from '../../../../settings/context-files.ts';
import { readContexts } from '../../../../settings/contexts.ts';
import { certificatesIn } from '../../../identities/invitation.ts';
import type { ClusterFolder } from '../cluster-folder.ts';
import { changedTrust, containsAny, isSignedBy } from './authorities.ts';

/** The new files for each local context that trusts a CA of the folder and differs from it. A context keeps its identity. */
export function outdatedContexts(
  env: Io['env'],
  folder: ClusterFolder,
  { admin, retired }: { readonly admin: string; readonly retired: string },
): ReadonlyMap<string, ContextFiles> {
  const trusted = folder.read('certs/ca.pem');
  const { certificate, key } = folder.credential(`user-${admin}`);
  const outdated = new Map<string, ContextFiles>();
  for (const [name, context] of Object.entries(readContexts(env).contexts)) {
    const [presentCa, presentCert] = [readContextFile(context.ca), readContextFile(context.cert)];
    if (!containsAny(presentCa, trusted + retired)) continue;
    const ca = changedTrust(presentCa, { add: trusted, remove: retired });
    const isAdmin = isSignedBy(presentCert, trusted + retired) && holderOf(presentCert) === holderOf(certificate);
    if (isAdmin && presentCert !== certificate) outdated.set(name, { ca, cert: certificate, key });
    else if (ca !== presentCa) outdated.set(name, { ca });
  }
  return outdated;
}

function holderOf(pem: string): string {
  const [certificate] = certificatesIn(pem);
  return `${certificate?.subject} ${certificate?.subjectAltName}`;
}
