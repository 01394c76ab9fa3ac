import { equalBytes } from '@env-cli/support';

import type { AccessRules } from '../access-rules.ts';
import { isEnded } from '../ends.ts';
import { originOf } from '../origin.ts';
import { isCertificateName } from '../subject.ts';
import type { Login, LoginClient, Person, PersonCredential } from './person.ts';
import type { LogInEdit } from './person-edit.ts';

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];

export const loginLinkMs = { ofAdministrator: 48 * hourMs, own: 5 * minuteMs } as const;
export const loginMs = { browser: 30 * dayMs, 'command-line': 90 * dayMs } as const satisfies Record<LoginClient, number>;

/** The valid credentials of one person. A further login or login link ends the oldest one, and a further passkey is refused. */
export const credentialsMax = { 'login-link': 6, login: 32, passkey: 10 } as const;

/** Includes the ended ones. */
export const credentialRowsMax = 100;

/** A credential that seems to be from a later time than this was made while a clock was ahead, and would last too long. */
const aheadMsMax = dayMs;

/** Why a login link or a passkey gives no login. */
export type LoginObstacle = 'unknown' | 'used' | 'ended' | 'expired' | 'restored' | 'other-program' | 'challenge' | 'clock';

export interface Moment {
  /** Milliseconds since 1970. */
  readonly nowMs: number;
  readonly epoch: number;
}

/** Null while a credential can be used. */
export function obstacleOfCredential(
  { credentials }: Person,
  credential: PersonCredential,
  { nowMs, epoch }: Moment,
): LoginObstacle | null {
  const isLink = credential.kind === 'login-link';
  if (credential.state !== 'valid')
    return isLink && credentials.some(({ parent }) => parent === credential.id) ? 'used' : 'ended';
  if (isLink && credential.epoch !== epoch) return 'restored';
  if (isEnded(credential, nowMs)) return 'expired';
  if (credential.untilMs > 0 && credential.madeAtMs > nowMs + aheadMsMax) return 'clock';
  if (!isLink || credential.startsTerm) return null;
  const login = credentials.find(({ id }) => id === credential.parent);
  return login?.kind === 'login' && login.state === 'valid' && !isEnded(login, nowMs) ? null : 'ended';
}

/** The login that an edit gives. If the person has it already, the response to an earlier attempt was lost. */
export function loginFor(person: Person, edit: LogInEdit, moment: Moment): Login | LoginObstacle {
  const { id, secretHash, client, label, parent } = edit;
  const find = (wanted: string): PersonCredential | undefined => person.credentials.find((each) => each.id === wanted);
  const [source, earlier] = [find(parent), find(id)];
  if (source === undefined || source.kind === 'login') return 'unknown';
  if (earlier?.kind === 'login' && earlier.parent === parent && equalBytes(earlier.secretHash, secretHash))
    return obstacleOfCredential(person, earlier, moment) === null ? earlier : source.kind === 'passkey' ? 'challenge' : 'used';
  const obstacle = obstacleOfCredential(person, source, moment);
  if (obstacle !== null) return obstacle;
  if (source.kind === 'passkey' && edit.challengeVersion < source.usedVersion) return 'challenge';
  const { nowMs } = moment;
  const login = {
    kind: 'login',
    id,
    parent,
    state: 'valid',
    madeAtMs: nowMs,
    label,
    secretHash,
    client,
    ...originOf(source),
  } as const;
  if (source.kind === 'passkey' || source.startsTerm)
    return { ...login, untilMs: nowMs + loginMs[client], termUntilMs: nowMs + loginMs['command-line'] };
  // A stolen login must not renew itself.
  const maker = find(source.parent) as Login;
  const untilMs = Math.min(nowMs + loginMs[client], client === 'browser' ? maker.untilMs : maker.termUntilMs);
  return { ...login, untilMs, termUntilMs: untilMs };
}

/** The id of a credential, and those of all that came from it. */
export function familyOf({ credentials }: Person, id: string): Set<string> {
  const family = new Set([id]);
  // Each credential follows its parent.
  for (const each of credentials) if (family.has(each.parent)) family.add(each.id);
  return family;
}

/** The open login links that an administrator has made for a person with one of these logins. */
export function loginLinksFrom({ credentials }: Person, logins: ReadonlySet<string>): PersonCredential[] {
  return credentials.filter(({ kind, state, parent }) => kind === 'login-link' && state === 'valid' && logins.has(parent));
}

/** Whether an open login link is of an administrator who no longer has that role. */
export function hasAuthorWithoutRole(rules: AccessRules, credential: PersonCredential, nowMs: number): boolean {
  if (credential.kind !== 'login-link' || !credential.startsTerm || credential.state !== 'valid') return false;
  const { label: principal } = credential;
  // Only an issuer knows the groups of its people, and a member needs no role.
  const needsRole = isCertificateName(principal)
    ? rules.mode === 'on' || rules.claims.has(principal)
    : principal.startsWith('service:');
  return needsRole && !rules.rightsOf({ principal, groups: [] }, nowMs).allowsCluster('administer');
}

/** For this time after a login with a passkey, that login can add another one. It includes the five minutes of a challenge. */
const furtherPasskeyMs = 10 * minuteMs;

/** A passkey outlives each login, so a stolen login must not be able to add one. */
export function canAddPasskey(person: Person, loginId: string, nowMs: number): boolean {
  const { credentials } = person;
  const login = credentials.find(({ id }) => id === loginId);
  if (login?.kind !== 'login') return false;
  // A login gets the parent of a dropped row, but never a later term.
  const isNew = nowMs < login.termUntilMs - loginMs['command-line'] + furtherPasskeyMs;
  if (isNew && credentials.some(({ id, kind, state }) => id === login.parent && kind === 'passkey' && state === 'valid'))
    return true;
  return credentials.some((link) => {
    if (link.kind !== 'login-link' || !link.startsTerm) return false;
    const ids = familyOf(person, link.id);
    const family = credentials.filter(({ id }) => ids.has(id));
    const usedMs = family[1]?.madeAtMs ?? 0;
    return ids.has(loginId) && nowMs < usedMs + loginLinkMs.ofAdministrator && family.every(({ kind }) => kind !== 'passkey');
  });
}
