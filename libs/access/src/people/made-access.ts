import type { ReadTables } from '@env-cli/keyspace';

import { listTokens, readGrants } from '../access-rules.ts';
import type { AccessEdit } from '../change.ts';
import { isEnded } from '../ends.ts';
import type { Grant } from '../grant.ts';
import type { WithOrigin } from '../origin.ts';
import { type ServiceToken, tokensMax } from '../proof.ts';
import { isCertificateName } from '../subject.ts';
import { familyOf } from './credential-rules.ts';
import { type Person, type PersonCredential, readPeople, readPerson } from './person.ts';
import { editToEndToken } from './removal.ts';

/** A credential of a person that another user has had. */
export interface Theft {
  readonly name: string;
  /** Null for all credentials of the person. */
  readonly id: string | null;
  /** Milliseconds since 1970. What was made before is the person's own work. */
  readonly sinceMs: number;
}

export interface OwnedCredential {
  readonly person: Person;
  readonly credential: PersonCredential;
}

export interface MadeAccess {
  /** Includes logins that have ended, because their approvals still count. */
  readonly credentials: readonly OwnedCredential[];
  readonly tokens: readonly ServiceToken[];
  readonly grants: readonly Grant[];
}

/**
 * Finds the access that came from a stolen credential, also through other people and through tokens. `left` must not end with it: the
 * last administrator, and what the person made without a stored origin.
 */
export function readMadeAccess(tables: ReadTables, theft: Theft, nowMs: number): Record<'made' | 'left', MadeAccess> {
  const { name, id, sinceMs } = theft;
  const victim = readPerson(tables, name);
  const family = victim === null || id === null ? null : familyOf(victim, id);
  // A thief can displace the row of its login, so only a known login counts as another one.
  const otherIds = new Set(
    family === null ? [] : ['', ...victim!.credentials.flatMap((each) => (family.has(each.id) ? [] : each.id))],
  );
  const isMade = ({ origin = [] }: WithOrigin): boolean =>
    origin.some(({ principal, loginId, atMs }) => principal === name && atMs >= sinceMs && !otherIds.has(loginId));
  const isUnrecorded = ({ origin }: WithOrigin, author: string, atMs: number): boolean =>
    origin === undefined && author === name && atMs >= sinceMs;

  const credentials = readPeople(tables)
    .flatMap((person) => person.credentials.map((credential) => ({ person, credential })))
    .filter(({ credential }) => credential.state !== 'revoked');
  const lasts = (rule: Grant | ServiceToken): boolean => !isEnded(rule, nowMs);
  const tokens = listTokens(tables, [{ names: '', isPrefix: true }], { after: null, limit: tokensMax }).filter(lasts);
  const grants = readGrants(tables).filter(lasts);

  const isValid = ({ credential }: OwnedCredential): boolean => credential.state === 'valid' && !isEnded(credential, nowMs);
  const isLost = (grant: Grant): boolean => {
    const own = credentials.filter((each) => each.person.name === grant.subject && isValid(each));
    return isMade(grant) || (own.length > 0 && own.every(({ credential }) => isMade(credential)));
  };
  const admins = grants.filter(({ role, untilMs, subject }) => role === 'admin' && untilMs === 0 && isCertificateName(subject));
  const lastAdmin = admins.every(isLost) ? admins.toSorted((one, other) => one.version - other.version)[0] : undefined;
  const isOfLastAdmin = ({ person }: OwnedCredential): boolean => person.name === lastAdmin?.subject;
  const isUnrecordedLink = ({ person, credential }: OwnedCredential): boolean =>
    credential.kind === 'login-link' &&
    credential.startsTerm &&
    isUnrecorded(credential, credential.label, credential.madeAtMs) &&
    person.credentials.some(({ parent }) => parent === credential.id);
  return {
    made: {
      credentials: credentials.filter((each) => isMade(each.credential) && !isOfLastAdmin(each)),
      tokens: tokens.filter(isMade),
      grants: grants.filter((grant) => isMade(grant) && grant !== lastAdmin),
    },
    left: {
      credentials: credentials.filter((each) =>
        isMade(each.credential) ? isOfLastAdmin(each) && isValid(each) : isUnrecordedLink(each),
      ),
      tokens: tokens.filter((token) => isUnrecorded(token, token.madeBy, token.madeAtMs)),
      grants: grants.filter((grant) =>
        isMade(grant) ? grant === lastAdmin : isUnrecorded(grant, grant.givenBy, grant.givenAtMs),
      ),
    },
  };
}

/**
 * The edits that end made access. With `keptUntilMs`, the tokens and the grants of services work until then, and no edit is returned
 * for those that end by that time. Otherwise it is 0.
 */
export function editsToEndMadeAccess({ credentials, tokens, grants }: MadeAccess, keptUntilMs: number): AccessEdit[] {
  const ids = new Set(credentials.map(({ credential }) => credential.id));
  const isRoot = ({ person, credential }: OwnedCredential): boolean =>
    !ids.has(credential.parent) || person.credentials.every(({ id }) => id !== credential.parent);
  return [
    ...credentials
      .filter(isRoot)
      .map(
        ({ person, credential }) => ({ kind: 'end-credential', name: person.name, id: credential.id, revokes: true }) as const,
      ),
    ...tokens.flatMap(({ id, isShortened, untilMs }) =>
      isShortened && untilMs <= keptUntilMs ? [] : editToEndToken(id, keptUntilMs),
    ),
    ...grants.flatMap((grant): AccessEdit[] => {
      if (keptUntilMs === 0 || !grant.subject.startsWith('service:')) return [{ kind: 'revoke', grant }];
      return isEnded(grant, keptUntilMs) ? [] : [{ kind: 'give', grant: { ...grant, untilMs: keptUntilMs } }];
    }),
  ];
}
