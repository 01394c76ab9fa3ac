import { shellWord } from '@env-cli/support';

import { nextAuthorityName } from '../../../certificates/certificate-folder.ts';
import type { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import { authorityIn, endMsOf, isSignedBy, presentAuthority } from '../authorities.ts';
import { regionCertificatesIn, type Renewal } from './certificate-edits.ts';

const dayMs = 86_400_000;
const listedUsersMax = 20;

/** The tasks that a renewal leaves to the administrator. `folder` is the state after the last stage. */
export function remainingTasks(folder: ClusterFolder, renewal: Renewal): readonly string[] {
  return [...regionTasks(folder, renewal), ...userTasks(folder, renewal), ...authorityTasks(folder, renewal)];
}

export function endDayOf(pem: string): string {
  return new Date(endMsOf(pem)).toISOString().slice(0, 10);
}

function endsFirst(authority: string, { days }: Renewal): boolean {
  return endMsOf(authority) < Date.now() + days * dayMs;
}

function authorityTasks(folder: ClusterFolder, renewal: Renewal): readonly string[] {
  const command = `env-cli cluster renew ${shellWord(folder.path)}`;
  const certificate = presentAuthority(folder);
  if (folder.has(`certs/${nextAuthorityName}.pem`))
    return [
      `Give ${folder.pathOf('certs/ca.pem')}, with both CAs, to all programs, agents, CI jobs and browsers.`,
      "Replace each ENV_CLI_CONNECTION, because it contains only the old CA: run 'env-cli token create SERVICE --read ENVIRONMENT -o connection', or 'env-cli invite -o connection'.",
      "Send people the new output of 'env-cli invite'. They run 'env-cli join NAME FILE --new-ca'.",
      `Then run '${command} --retire-old-ca'. The old CA ends on ${endDayOf(certificate)}.`,
    ];
  if (!endsFirst(certificate, renewal)) return [];
  return [
    `Warning: the CA ends on ${endDayOf(certificate)}, and all certificates with it. Run '${command} --new-ca' before that day.`,
  ];
}

/** Other users get no certificate without a request, because some may have left. */
export function userTasks(folder: ClusterFolder, { admin }: Renewal): readonly string[] {
  const lasting = folder.read(folder.has(`certs/${nextAuthorityName}.pem`) ? `certs/${nextAuthorityName}.pem` : 'certs/ca.pem');
  const users = folder.list('certs').flatMap((file) => {
    const user = /^user-(.+)\.pem$/.exec(file)?.[1];
    const pem = user === undefined || user === admin ? '' : folder.read(`certs/${file}`);
    if (endMsOf(pem) === 0) return [];
    return `  ${user}: ${isSignedBy(pem, lasting) ? `valid until ${endDayOf(pem)}` : 'ends with the old CA'}`;
  });
  if (users.length === 0) return [];
  return [
    `Other users keep their certificates. To renew one, run 'env-cli certs user NAME --renew --directory ${shellWord(folder.pathOf('certs'))}'.`,
    ...users.slice(0, listedUsersMax),
    ...(users.length > listedUsersMax ? [`  and ${users.length - listedUsersMax} more`] : []),
  ];
}

function regionTasks(folder: ClusterFolder, renewal: Renewal): readonly string[] {
  const [pem] = regionCertificatesIn(folder).keys();
  if (pem === undefined) {
    if (!folder.configurationOf(folder.members[0]!).options.has('distributed.region')) return [];
    return [
      'Warning: the certificate of the region is not renewed. Copy it and its key into each folder member-N, and repeat the command.',
    ];
  }
  if (renewal.federation === null)
    return [
      `Warning: the certificate of the region is not renewed, and ends on ${endDayOf(pem)}. Set --federation to the folder with certs/federation-ca-key.pem.`,
    ];
  const { certificate } = authorityIn(renewal.federation, 'federation-ca');
  if (!endsFirst(certificate, renewal)) return [];
  return [
    `Warning: the CA of the regions ends on ${endDayOf(certificate)}. See "Replace the CA" in docs/security/encryption.md.`,
  ];
}
