import type { ClusterFolder, FolderEdits } from '../../../cluster-folder/cluster-folder.ts';
import { type FolderKey, keptKeysFolder, masterKeysIn } from '../../../cluster-folder/master-keys.ts';
import { refusedError, usageError } from '../../../errors/cli-error.ts';
import { authorityIn } from '../authorities.ts';
import { hasExpired } from '../certificate-checks.ts';
import { checkedHost, machinesEdit, type Move, movedMemberEdits, peerAddressOf, regionAddressChanges } from '../moved-member.ts';
import { adminEdits, regionCertificatesIn, regionEdits } from '../renew/certificate-edits.ts';
import { replacementAtOnce } from '../renew/stages.ts';

const renewedDays = 365;

/** The members keep their ids, and take the machines in their order. Without `machines`, they keep their addresses. */
export function movesOf({ members }: ClusterFolder, machines: readonly string[] | undefined): readonly Move[] {
  const hosts = machines?.map(checkedHost) ?? members.map(({ host }) => host);
  if (hosts.length !== members.length || new Set(hosts).size !== hosts.length)
    throw usageError(`--machines needs a different host for each of ${members.map(({ name }) => name).join(', ')}`);
  return members.map((from, at) => ({ from, to: { ...from, host: hosts[at]! } }));
}

export async function restoredMemberEdits(folder: ClusterFolder, moves: readonly Move[]): Promise<FolderEdits> {
  const edits = { ...machinesEdit(moves.map(({ to }) => to)) };
  const common = {
    'server.join': null,
    'server.bootstrap': true,
    'server.members': moves.map((move) => `${move.to.id}=${peerAddressOf(folder, move)}`),
  };
  for (const move of moves) {
    Object.assign(edits, await movedMemberEdits(folder, move, { ...common, ...regionAddressChanges(folder, move.from, moves) }));
    edits[`${move.to.name}/new-cluster`] = null;
  }
  return edits;
}

/** Renews expired certificates, and replaces a CA without its key, because `cluster renew` needs the lost machines. */
export async function certificateEdits(folder: ClusterFolder, admin: string, now: Date): Promise<FolderEdits> {
  const renewal = { admin, days: renewedDays, isContinued: false, federation: folder };
  const hasKey = folder.has('certs/ca-key.pem');
  const ofAdmin = hasKey && hasExpired(folder.read(`certs/user-${admin}.pem`), now);
  const ofRegion = [...regionCertificatesIn(folder).keys()].some((certificate) => hasExpired(certificate, now));
  if (ofRegion && !folder.has('certs/federation-ca-key.pem'))
    throw refusedError(
      `the certificate of the region has expired. Nothing was changed. For this restore, copy federation-ca-key.pem from the folder of the first region to ${folder.pathOf('certs')}`,
    );
  return {
    ...(!hasKey &&
      (await replacementAtOnce(folder, { ...renewal, federation: null, lost: folder.members.map(({ id }) => id) })).edits),
    ...(ofAdmin && (await adminEdits(folder, authorityIn(folder, 'ca'), renewal))),
    ...(ofRegion && (await regionEdits(folder, renewal))),
  };
}

/** Gives the members the key of the backup, and keeps all others for newer backups. Empty if the members have only that key. */
export function masterKeyEdits(folder: ClusterFolder, key: FolderKey | null): FolderEdits {
  const files = folder.members.map(({ name }) => `${name}/master.key`);
  if (key === null || files.every((file) => folder.has(file) && folder.read(file).trim() === key.line)) return {};
  return Object.fromEntries([
    ...[...masterKeysIn(folder.path)].map(([id, { line }]) => [`${keptKeysFolder}/${id}.key`, `${line}\n`] as const),
    ...files.map((file) => [file, `${key.line}\n`] as const),
  ]);
}
