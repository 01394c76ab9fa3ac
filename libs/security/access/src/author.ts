import type { ReadTables } from '@env-cli/keyspace';

import { readToken } from './access-rules.ts';
import { originOf, type WithOrigin } from './origin.ts';
import { readCredential } from './people/person.ts';

/** The author of a change of the rules. */
export interface Author {
  readonly principal: string;
  readonly reason: string;
  /** The id of its login or token, or empty for another proof. Absent for a member, and below feature level 9. */
  readonly via?: string | undefined;
}

/** The origin of the rows that an author makes. Null for a shortened token, which must make none. */
export function originOfChange(tables: ReadTables, { principal, via }: Author, atMs: number): WithOrigin | null {
  if (via === undefined) return {};
  const token = readToken(tables, via);
  if (token !== null) return token.isShortened ? null : originOf(token);
  return { origin: [...(readCredential(tables, via)?.credential.origin ?? []), { principal, loginId: via, atMs }] };
}
