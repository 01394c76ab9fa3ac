import { type CipherName, createKey, dataKeyPurpose, hashKeyPurpose, type MasterKey } from '@env-cli/encryption';
import type { CommandBody } from '@env-cli/environments';
import { hexOf } from '@env-cli/support';

import type { Log } from '../../base/observability/log.ts';
import type { Member } from '../../member/member.ts';
import { type CipherChoice, cipherOfNewKey } from './cipher-choice.ts';
import type { KeyHolders } from './key-holders.ts';
import { localReadNeed, proposeKeyringCommand, readHeldKeyring } from './keyring-proposals.ts';
import type { MasterKeySources } from './usable-master-keys.ts';

/** Creates the first keys of a cluster. Changes nothing if another member was faster. */
export async function bootstrapKeyring(
  member: Member,
  { masterKeys, keyHolders = null, log, ...choice }: MasterKeySources & CipherChoice & { readonly log: Pick<Log, 'info'> },
): Promise<void> {
  const isHeld = keyHolders !== null && keyHolders.names.length > 0;
  // Call a key service only after the cluster has confirmed that it has no keys.
  if ((await member.read({ ...localReadNeed(), freshness: { kind: 'strong' } }, readHeldKeyring)) !== null) return;
  const cipher = cipherOfNewKey(choice, null);
  const body = isHeld ? await heldKeysOf(keyHolders, cipher) : await keysOf(masterKeys.keys().at(-1)!, cipher);
  const { result } = await proposeKeyringCommand(member, body);
  if (result.kind === 'applied') log.info({ masterKey: hexOf(body.masterKey) }, 'created the encryption keys of the cluster');
}

async function keysOf(master: MasterKey, cipher: CipherName) {
  const [hashKey, dataKey] = await Promise.all([createKey(master, hashKeyPurpose), createKey(master, dataKeyPurpose(1), cipher)]);
  const keys = { masterKey: master.name, hashKey, dataKey };
  return { kind: 'found-keyring', ...keys } as const satisfies CommandBody;
}

async function heldKeysOf(keyHolders: KeyHolders, cipher: CipherName) {
  const { master, holders } = await keyHolders.createFirst();
  const { masterKey, hashKey, dataKey } = await keysOf(master, cipher);
  return {
    kind: 'hold-master-key',
    version: 0,
    masterKey,
    holders,
    hashKey,
    dataKeys: [dataKey],
  } as const satisfies CommandBody;
}
