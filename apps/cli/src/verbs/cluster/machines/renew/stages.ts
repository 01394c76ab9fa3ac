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

import { refusedError } from '../../../../errors/cli-error.ts';
import { nextAuthorityName } from '../../../program/certificate-folder.ts';
import type { ClusterFolder, FolderEdits } from '../cluster-folder.ts';
import { authorityIn, changedTrust, containsAny, endMsOf } from './authorities.ts';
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
  const present = authorityIn(folder, 'ca');
  const next = folder.has(`${nextName}.pem`) ? authorityIn(folder, nextAuthorityName) : null;
  const isNextTrusted = next !== null && containsAny(folder.read('certs/ca.pem'), next.certificate);
  const runNewCa = `Nothing was changed. Run 'env-cli cluster renew ${shellWord(folder.path)} --new-ca'`;
  const issued = async (forMembers: Credential, forAdmin: Credential): Promise<FolderEdits> => ({
    ...(await memberEdits(folder, forMembers, renewal)),
    ...(await adminEdits(folder, forAdmin, renewal)),
    ...(await regionEdits(folder, renewal)),
  });

  if (endMsOf(present.certificate) < Date.now()) {
    if (kind === 'same-ca') throw refusedError(`the CA in ${folder.pathOf('certs/ca.pem')} has expired. ${runNewCa}`);
    // No connection works any more, so a period with both CAs would help no client.
    const successor = next ?? (await createAuthority());
    const last = retirement(folder, present, successor);
    return [{ ...last, edits: { ...(await issued(successor, successor)), ...last.edits } }];
  }
  if (kind === 'retire-old-ca') {
    if (!isNextTrusted)
      throw refusedError(`${folder.pathOf('certs/ca.pem')} has no new CA beside the present one. ${runNewCa} first`);
    return [
      { step: 'Writing certificates of the new CA to the folder', edits: await issued(next, next) },
      retirement(folder, present, next),
    ];
  }
  const renewed = await issued(present, isNextTrusted ? next : present);
  if (kind === 'same-ca' || isNextTrusted) return [{ step: 'Writing new certificates to the folder', edits: renewed }];
  const successor = next ?? (await createAuthority());
  const { 'certs/ca.pem': forClients, ...forMembers } = trustEdits(folder, { add: successor.certificate });
  return [
    { step: 'Writing the new CA to the folder', edits: { ...renewed, ...credentialEdits([nextName], successor), ...forMembers } },
    {
      step: 'Adding the new CA to the trust file for clients',
      edits: { 'certs/ca.pem': forClients!, ...(await adminEdits(folder, successor, renewal)) },
    },
  ];
}

function retirement(folder: ClusterFolder, { certificate: retired }: Credential, next: Credential): Stage {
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
