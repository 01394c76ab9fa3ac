import { type MasterKey, MasterKeyProblem, type MasterKeySource } from '@env-cli/encryption';
import { hexOf } from '@env-cli/support';

import { type HeldKeyring, type KeyHolders, KeyHoldersAway } from './key-holders.ts';

/** The sources of the master keys of a member. */
export interface MasterKeySources {
  /** The master keys in the file or the command of this member. */
  readonly masterKeys: MasterKeySource;
  /** Defaults to null: this member can use no key service and no recovery key. */
  readonly keyHolders?: KeyHolders | null;
}

const notHeldRetryMs = 1_000;

/** The master keys of this member, and the one that the holders have. Rejects with {@link KeyHoldersAway}. */
export async function mastersOf(row: HeldKeyring, sources: MasterKeySources): Promise<readonly MasterKey[]> {
  const local = sources.masterKeys.keys();
  const held = (await sources.keyHolders?.open(row)) ?? null;
  if (held !== null) return [...local, held];
  if (local.length > 0 || row.holders.length > 0) return local;
  // An operator can still move the master key to a key service, so this member must not stop.
  throw new KeyHoldersAway(
    "the master key of the cluster is in a file or a command. Set it on this member too, or run 'env-cli cluster rotate-master-key --to' at another member",
    notHeldRetryMs,
  );
}

export function wrongMasterKey({ masterKey, holders }: HeldKeyring, { masterKeys }: MasterKeySources): MasterKeyProblem {
  if (holders.length > 0) {
    const names = holders.map(({ name }) => name).join(', ');
    return new MasterKeyProblem(
      `the cluster needs the master key ${hexOf(masterKey)}, which ${names} must hold, and this member received another key. ` +
        'Set security.master_key_kms as on the other members (docs/security/encryption.md). Without the master key, no secret can be read',
    );
  }
  const expected = masterKey.length === 0 ? 'a command' : `the master key ${hexOf(masterKey)}`;
  const available = masterKeys
    .keys()
    .map(({ name }) => (name.length === 0 ? 'a command' : hexOf(name)))
    .join(', ');
  return new MasterKeyProblem(
    `${masterKeys.where} is the wrong master key for this cluster. The keys of the cluster are wrapped with ${expected}, and this member has ${available}. ` +
      'Copy the master key from a running member (docs/security/encryption.md). Without it, no secret can be read',
  );
}
