import { bytesOfBinaryString, type CachedTable, type ReadTables } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { accessTimeMs, type TimedState } from './ends.ts';
import { keyOfCredential } from './people/person.ts';
import { keyOfToken } from './proof.ts';

/** Number of tokens in one command. */
export const tokenUsesMax = 200;

const dayMs = 86_400_000;
const format = 1;
const usePrefix = 'u';

/** The state that the uses are part of. */
interface UsedState extends TimedState {
  readonly access: CachedTable;
}

/** The key of the row with the last use of a token. It is no part of the token, so that a use does not rewrite its secret hash. */
export const keyOfTokenUse = (id: string): string => `${usePrefix}${id}`;

/**
 * Stores that tokens were used on the day of this log entry. The rows are not rules, so the version of the access rules stays. Returns
 * whether a row changed.
 */
export function recordTokenUses(state: UsedState, ids: readonly string[]): boolean {
  const { access } = state;
  const day = Math.floor(accessTimeMs(state) / dayMs);
  let isChanged = false;
  for (const id of ids) {
    const row = access.get(keyOfTokenUse(id));
    // The token can have been deleted after its use.
    if (
      (access.get(keyOfToken(id)) ?? access.get(keyOfCredential(id))) === undefined ||
      (row !== undefined && dayIn(row) === day)
    )
      continue;
    access.put(keyOfTokenUse(id), new ByteWriter(8).u8(format).varint(day).take());
    isChanged = true;
  }
  return isChanged;
}

/** The start of the day (UTC) on which a token was last used, in milliseconds since 1970. Null if it was not used. */
export function readTokenUse(tables: ReadTables, id: string): number | null {
  const row = tables.get('access', bytesOfBinaryString(keyOfTokenUse(id)));
  return row === undefined ? null : dayIn(row) * dayMs;
}

function dayIn(row: Uint8Array): number {
  const reader = new ByteReader(row);
  if (reader.u8() !== format) throw new MalformedBytes('the last use of a token has an unknown format');
  const day = reader.varint();
  reader.end();
  return day;
}
