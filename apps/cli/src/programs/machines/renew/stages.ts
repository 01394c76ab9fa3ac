/**
 * Members restart one at a time, so the files of each stage must work with those of the stage before:
 *
 * | stage              | members trust | members present | `certs/ca.pem` | administrator |
 * | ------------------ | ------------- | --------------- | -------------- | ------------- |
 * | --new-ca, 1        | both          | old             | old            | old           |
 * | --new-ca, 2        | both          | old             | both           | new           |
 * | --retire-old-ca, 1 | both          | new             | both           | new           |
 * | --retire-old-ca, 2 | new           | new             | new            | new           |
 */
import { createAuthority, type Credential } from '@env-cli/certificates';
import { shellWord } from '@env-cli/support';

import { nextAuthorityName } from '../../../certificates/certificate-folder.ts';
import type { ClusterFolder, FolderEdits } from '../../../cluster-folder/cluster-folder.ts';
import { refusedError } from '../../../errors/cli-error.ts';
import { authorityIn, changedTrust, containsAny, endMsOf, presentAuthority } from '../authorities.ts';
import { adminEdits, credentialEdits, memberEdits, regionEdits, type Renewal } from './certificate-edits.ts';

export type RenewalKind = 'same-ca' | 'new-ca' | 'retire-old-ca';

/** Edits that all members must run with before the next stage begins. */
export interface Stage {
  readonly step: string;
  readonly edits: FolderEdits;
  /** The certificate of the CA that the stage removes. */
  readonly retired?: string;
}

const nextName = `certs/${nextAuthorityName}`;

/** The remaining stages, at least one. Writes nothing. */
export async function stagesOf(folder: ClusterFolder, kind: RenewalKind, renewal: Renewal): Promise<readonly Stage[]> {
  const present = presentAuthority(folder);
  const signer = kind === 'same-ca' || folder.has('certs/ca-key.pem') ? authorityIn(folder, 'ca') : null;
  const next = nextAuthorityIn(folder);
  const isNextTrusted = next !== null && containsAny(folder.read('certs/ca.pem'), next.certificate);
  const runNewCa = `Nothing was changed. Run 'env-cli cluster renew ${shellWord(folder.path)} --new-ca'`;

  if (hasEnded(present) || (signer === null && folder.members.some(({ name }) => hasEnded(folder.read(`${name}/member.pem`))))) {
    if (kind === 'same-ca') throw refusedError(`the CA in ${folder.pathOf('certs/ca.pem')} has expired. ${runNewCa}`);
    // No connection works any more, so a period with both CAs would help no client.
    return [await replacementAtOnce(folder, renewal)];
  }
  if (kind === 'retire-old-ca') {
    if (!isNextTrusted)
      throw refusedError(`${folder.pathOf('certs/ca.pem')} has no new CA beside the present one. ${runNewCa} first`);
    return [
      { step: 'Writing certificates of the new CA to the folder', edits: await issued(folder, next, next, renewal) },
      retirement(folder, present, next),
    ];
  }
  const renewed = await issued(folder, signer, isNextTrusted ? next : signer, renewal);
  if (kind === 'same-ca' || isNextTrusted) return [{ step: 'Writing new certificates to the folder', edits: renewed }];
  const successor = next ?? (await createAuthority());
  const { 'certs/ca.pem': forClients, ...forMembers } = trustEdits(folder, { add: successor.certificate });
  const first = {
    step: 'Writing the new CA to the folder',
    edits: { ...renewed, ...credentialEdits([nextName], successor), ...forMembers },
  };
  const last = { 'certs/ca.pem': forClients!, ...(await adminEdits(folder, successor, renewal)) };
  if (lacksAdministrator(folder, renewal.admin)) return [{ ...first, edits: { ...first.edits, ...last } }];
  return [first, { step: 'Adding the new CA to the trust file for clients', edits: last }];
}

/** The administrator gets a certificate only from a new CA, and so cannot watch the members until they trust it. */
export function lacksAdministrator(folder: ClusterFolder, admin: string): boolean {
  const file = `certs/user-${admin}.pem`;
  return !folder.has('certs/ca-key.pem') && (!folder.has(file) || hasEnded(folder.read(file)));
}

/** Replaces the CA in one stage, for a cluster that serves no client. */
export async function replacementAtOnce(folder: ClusterFolder, renewal: Renewal): Promise<Stage> {
  const successor = nextAuthorityIn(folder) ?? (await createAuthority());
  const last = retirement(folder, presentAuthority(folder), successor);
  return { ...last, edits: { ...(await issued(folder, successor, successor, renewal)), ...last.edits } };
}

function hasEnded(pem: string): boolean {
  return endMsOf(pem) < Date.now();
}

function nextAuthorityIn(folder: ClusterFolder): Credential | null {
  return folder.has(`${nextName}.pem`) ? authorityIn(folder, nextAuthorityName) : null;
}

/** Without a signer, the present certificates stay. */
async function issued(
  folder: ClusterFolder,
  forMembers: Credential | null,
  forAdmin: Credential | null,
  renewal: Renewal,
): Promise<FolderEdits> {
  return {
    ...(forMembers && (await memberEdits(folder, forMembers, renewal))),
    ...(forAdmin && (await adminEdits(folder, forAdmin, renewal))),
    ...(await regionEdits(folder, renewal)),
  };
}

function retirement(folder: ClusterFolder, retired: string, next: Credential): Stage {
  const edits = {
    ...trustEdits(folder, { add: next.certificate, remove: retired }),
    // Other commands sign with the first certificate of this file.
    'certs/ca.pem': changedTrust(next.certificate, { add: folder.read('certs/ca.pem'), remove: retired }),
    'certs/ca-key.pem': next.key,
    ...credentialEdits([nextName], null),
  };
  return { step: 'Removing the old CA from the folder', edits, retired };
}

function trustEdits(folder: ClusterFolder, change: Parameters<typeof changedTrust>[1]): FolderEdits {
  const files = ['certs', ...folder.members.map(({ name }) => name)].map((directory) => `${directory}/ca.pem`);
  return Object.fromEntries(files.map((file) => [file, changedTrust(folder.read(file), change)]));
}
