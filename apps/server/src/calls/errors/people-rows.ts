import type { LoginObstacle } from '@env-cli/access';
import { shellWord } from '@env-cli/support';

import type { Rows } from './refusal-row.ts';

const askAgain = "Ask for a new one: 'env-cli invite NAME'";

const problemsOfLogins = {
  unknown: `the cluster does not know this login link or passkey. If you have copied a login link, check that it is complete. Otherwise, ask an administrator for a new login link`,
  used: `the login link was already used, and works only once. If you did not use it, tell an administrator, who can run 'env-cli invite NAME --reset'`,
  ended: 'the login link or passkey was replaced or revoked. Ask an administrator for a new login link',
  expired: `the login link has expired. ${askAgain}`,
  restored: `the cluster was restored from a backup, which ends all login links. ${askAgain}`,
  'other-program': "the login link belongs to another run of 'env-cli login'. Run that command again",
  challenge: 'the response of the passkey is invalid, too old or already used. Try again',
  clock: `the login link was created while a clock of the cluster was wrong. ${askAgain}`,
} as const satisfies Record<LoginObstacle, string>;

const problemsOfOptions = {
  off: "this member accepts no people of the cluster's own. Use your issuer or certificate, or set security.people",
  'no-tls':
    'a login needs encryption. Give the members TLS (docs/security/encryption.md), or a reverse proxy (docs/operate/reverse-proxy.md)',
  'certificates-required':
    'the members accept only clients with a certificate, so a login cannot connect. Set security.client_certificates to "optional"',
  'no-host-name': 'passkeys need a host name. Set http.public_url to https://HOST',
} as const;

const grantsText = (grants: readonly string[], count: number): string =>
  `${grants.join('; ')}${count > grants.length ? `; and ${count - grants.length} more` : ''}`;

/** The refusals about the cluster's own people. */
export const peopleRows = {
  'login-refused': {
    reason: 'LOGIN_REFUSED',
    problem: ({ obstacle }) => problemsOfLogins[obstacle],
    namesNextStep: true,
    metadata: ({ obstacle }) => ({ cause: obstacle }),
  },
  'person-limit': {
    reason: 'TOO_MANY_PROOFS',
    problem: ({ what, max }) =>
      ({
        people: `the cluster has ${max} people, which is the maximum. Remove some, or use an identity provider`,
        groups: `the cluster has ${max} groups, which is the maximum. Delete one`,
        memberships: `all groups together can have at most ${max} members. Remove some`,
        passkeys: `you have ${max} passkeys, which is the maximum. Delete one`,
        invitations: `your login came through ${max} invitations within 90 days, which is the maximum. Ask another administrator, or run 'env-cli-server invite' on the machine of a member`,
      })[what],
    namesNextStep: true,
    metadata: ({ what, max }) => ({ what, max }),
  },
  'name-claimed': {
    reason: 'IDENTITY_BLOCKED',
    problem: ({ principal }) =>
      `${principal} is a person of this cluster, so a certificate with this name is refused. Use your login, or ask an administrator to run 'env-cli invite ${principal} --allow-certificate'`,
    namesNextStep: true,
    metadata: ({ principal }) => ({ principal }),
  },
  'name-has-grants': {
    reason: 'NAME_HAS_GRANTS',
    problem: ({ name, grants, count }) =>
      `the name ${name} already has grants: ${grantsText(grants, count)}. The person would get them, and certificates with this name would end`,
    metadata: ({ name }) => ({ name }),
  },
  'person-exists': {
    reason: 'PERSON_EXISTS',
    problem: ({ name, grants, count }) =>
      `${name} already exists, and the login link would give all rights of that person: ${grantsText(grants, count) || 'none at present'}`,
    metadata: ({ name, grants, count }) => ({ name, rights: grantsText(grants, count) }),
  },
  'since-required': {
    reason: 'SINCE_REQUIRED',
    problem: ({ name, firstMs }) =>
      `${name} has made tokens, grants, personal values or logins of other people, the first at ${new Date(firstMs).toISOString()}. Only those after the theft must end`,
    metadata: ({ firstMs }) => ({ first: new Date(firstMs).toISOString() }),
  },
  'identity-unknown': {
    reason: 'IDENTITY_UNKNOWN',
    problem: ({ name, meant }) =>
      `no person, grant or token has the name ${name}. ${meant && `Did you mean ${meant}? `}To lock out an identity that the cluster has not seen, such as a member of a group, run 'env-cli access block ${shellWord(name)}'`,
    namesNextStep: true,
    metadata: ({ name, meant }) => ({ name, meant }),
  },
  'group-not-found': {
    reason: 'GROUP_NOT_FOUND',
    problem: ({ name, meant }) => `there is no group ${name}${meant && `, but one with the name ${meant}`}`,
    metadata: ({ name, meant }) => ({ name, meant }),
  },
  'person-unknown': {
    reason: 'PERSON_UNKNOWN',
    problem: ({ name, group, meant }) =>
      `${name} is no person of this cluster${meant && `, but ${meant} is`}. Only invited people can be in the group ${group}`,
    metadata: ({ name, meant }) => ({ name, meant }),
  },
  'group-name-in-use': {
    reason: 'GROUP_NAME_IN_USE',
    problem: ({ name, uses, count }) =>
      `the group ${name} is new, but its members would get what the name group:${name} already has: ${grantsText(uses, count)}`,
    metadata: ({ name, uses, count }) => ({ name, rights: grantsText(uses, count) }),
  },
  'passkey-unproven': {
    reason: 'PASSKEY_UNPROVEN',
    problem: () => 'this login cannot add a passkey, because a thief could keep access with one',
  },
  'token-shortened': {
    reason: 'TOKEN_SHORTENED',
    problem: () => 'this token works only until it is replaced, and cannot change tokens, grants or people',
  },
  'logins-unavailable': {
    reason: 'LOGINS_UNAVAILABLE',
    problem: ({ cause }) => problemsOfOptions[cause],
    namesNextStep: true,
    metadata: ({ cause }) => ({ cause }),
  },
} satisfies Partial<Rows>;
