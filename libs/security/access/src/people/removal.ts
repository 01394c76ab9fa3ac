import type { AccessRules } from '../access-rules.ts';
import type { AccessEdit } from '../change.ts';

/** The edits that take all rights from a principal. Ended grants count too, because a clock can return from a jump. */
export function editsOfRemoval(rules: AccessRules, principal: string): AccessEdit[] {
  const limit = { principal, blocked: true, issuedAfterMs: rules.limitOf(principal)?.issuedAfterMs ?? 0 };
  const grants = rules.grants.filter(({ subject }) => subject === principal);
  return [...grants.map((grant) => ({ kind: 'revoke', grant }) as const), { kind: 'limit-identity', limit }];
}

/** Deletes a token, or with a time in milliseconds since 1970 lets it work until then. */
export function editToEndToken(id: string, untilMs: number): AccessEdit {
  return untilMs > 0 ? { kind: 'shorten-token', id, untilMs } : { kind: 'delete-token', id };
}
