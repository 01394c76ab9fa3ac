import { masterKeyFile, MasterKeyProblem } from '@env-cli/encryption';
import { hexOf } from '@env-cli/support';

import type { OptionValues } from '../../base/options/table.ts';
import { Refused } from '../errors/refusal.ts';
import { type HeldKeyring, isRecoveryKey } from './key-holders.ts';

const command = 'a key command';
const recoveryKey = 'a recovery key';

/** What a joining member announces: the ids of the keys in its file, and its other sources of a master key. */
export function announcedKeysOf(options: OptionValues): string[] {
  return [
    ...idsIn(options['security.master_key_file']),
    ...options['security.master_key_kms'],
    ...(options['security.master_key_command'] === '' ? [] : [command]),
    ...(options['security.recovery_key_file'] === '' ? [] : [recoveryKey]),
  ];
}

function idsIn(file: string): string[] {
  try {
    return file === ''
      ? []
      : masterKeyFile(file)
          .keys()
          .map(({ name }) => hexOf(name));
  } catch (error) {
    if (error instanceof MasterKeyProblem) return ['an unusable key file'];
    throw error;
  }
}

/** Throws {@link Refused} unless a joining member has announced a source of the master key. */
export function requireAnnouncedKey(
  { masterKey, holders }: Pick<HeldKeyring, 'masterKey' | 'holders'>,
  memberId: number,
  announced: readonly string[],
): void {
  const needed =
    holders.length === 0 ? [hexOf(masterKey) || command] : holders.map(({ name }) => (isRecoveryKey(name) ? recoveryKey : name));
  if (needed.some((name) => announced.includes(name))) return;
  const what = `member ${memberId} lacks the master key: it needs ${needed.join(' or ')}, and has ${announced.join(', ') || 'none'}`;
  const next = 'Nothing was changed. Give it the master key of a running member, restart it, and add it again';
  throw new Refused({ code: 'master-key-unusable', problem: `${what}. ${next}` });
}
