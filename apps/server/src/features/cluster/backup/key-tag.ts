import { createHash } from 'node:crypto';

import { readKeyring } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';

const tagDigits = 16;

/**
 * A value that changes whenever the keys are wrapped again. The id of the master key would miss a key command and a new holder.
 * Empty if the cluster does not encrypt.
 */
export function keyTagOf(tables: ReadTables): string {
  const keyring = readKeyring(tables);
  return keyring === null ? '' : createHash('sha256').update(keyring.hashKey.wrapped).digest('hex').slice(0, tagDigits);
}
