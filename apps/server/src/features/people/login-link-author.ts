import { type AccessRules, hasAuthorWithoutRole, type PersonCredential, readToken } from '@env-cli/access';
import type { ReadTables } from '@env-cli/keyspace';

/** Whether an open login link is of an administrator whose role or token has ended. Such an author must not keep a way in. */
export function hasLostAuthor(tables: ReadTables, rules: AccessRules, credential: PersonCredential): boolean {
  const { kind, state, label, parent } = credential;
  const isOfService = kind === 'login-link' && state === 'valid' && label.startsWith('service:');
  if (isOfService && (readToken(tables, parent)?.untilMs ?? 0) <= Date.now()) return true;
  return hasAuthorWithoutRole(rules, credential, Date.now());
}
