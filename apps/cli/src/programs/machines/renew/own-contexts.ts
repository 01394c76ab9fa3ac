import { basename } from 'node:path';

import { shellWord } from '@env-cli/support';

import { certificatesIn } from '../../../certificates/pem.ts';
import type { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import type { Io } from '../../../output/io.ts';
import { type ContextFiles, readContextFile } from '../../../settings/context-files.ts';
import { contextNameProblem, readContexts } from '../../../settings/contexts.ts';
import { changedTrust, containsAny, isSignedBy } from '../authorities.ts';
import { apiAddressesOf } from '../client-addresses.ts';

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

/** The local contexts that name one of these addresses, and trust no CA of the folder. */
export function distrustingContexts(env: Io['env'], folder: ClusterFolder, addresses: readonly string[]): string[] {
  return Object.entries(readContexts(env).contexts)
    .filter(([, { endpoint = '' }]) => endpoint.split(',').some((address) => addresses.includes(address.trim())))
    .filter(([, { ca }]) => readContextFile(ca) !== '' && !containsAny(readContextFile(ca), folder.read('certs/ca.pem')))
    .map(([name]) => name);
}

/** The command for each of the `distrusting` contexts, or for a first context if none trusts the folder. */
export function contextTasks(env: Io['env'], folder: ClusterFolder, admin: string, distrusting: readonly string[]): string[] {
  const { contexts } = readContexts(env);
  const hasContext = Object.values(contexts).some(({ ca }) => containsAny(readContextFile(ca), folder.read('certs/ca.pem')));
  const own = basename(folder.path);
  const fresh = contextNameProblem(own) === null && !Object.hasOwn(contexts, own) ? own : 'NAME';
  const file = (name: string): string => folder.pathOf(`certs/${name}.pem`);
  const options = [
    '--endpoint',
    apiAddressesOf(folder).join(','),
    '--ca',
    file('ca'),
    '--cert',
    file(`user-${admin}`),
    '--key',
    file(`user-${admin}-key`),
  ];
  return (distrusting.length > 0 || hasContext ? distrusting : [fresh]).map(
    (name) => `To connect, run: env-cli context set ${[name, ...options].map((word) => shellWord(word)).join(' ')}`,
  );
}

function holderOf(pem: string): string {
  const [certificate] = certificatesIn(pem);
  return `${certificate?.subject} ${certificate?.subjectAltName}`;
}
