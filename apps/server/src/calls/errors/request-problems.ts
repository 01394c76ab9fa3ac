import type { Obstacle } from '@env-cli/environments';

type Place = Pick<Obstacle, 'environment' | 'variable'>;

/** The environment is empty if the caller cannot read it. */
function subjectOf({ environment, variable }: Place): string {
  return environment === '' ? 'a dependent' : variable === '' ? environment : `${variable} in ${environment}`;
}

const problems: Readonly<Record<string, (place: Place) => string>> = {
  'condition-failed': (place) => `${subjectOf(place)} has changed since the request was submitted`,
  'protections-changed': () => 'its protections have changed since the request was submitted',
  moved: ({ environment }) => `the placement or the home of ${environment} has changed since the request was submitted`,
  late: () => 'it was not approved, or the cluster could not run it, within an hour after its time',
  expired: () => 'it was not approved within 30 days',
  'author-denied': () => 'its author no longer has the rights for the write',
  'credential-ended': () => 'the token or the certificate of its author is no longer accepted',
  'inherited-changed': (place) =>
    `${place.environment === '' ? 'a parent' : subjectOf(place)} has changed since the request was submitted, so another value could be inherited`,
  'parents-changed': (place) => `the parents of ${subjectOf(place)} have changed since the request was submitted`,
  'other-request': () => 'another request has this number here, for example after a restore or in another region',
  'schema-violation': (place) => `${subjectOf(place)} would violate a schema`,
  'source-unprotected': (place) => `${subjectOf(place)} has a source that needs fewer approvals`,
  'move-unprotected': (place) => `it would move ${subjectOf(place)} to a name that is not protected as strictly`,
  compacted: () => 'a compaction has removed the revision that it would restore',
  'no-space': () => 'the state had reached its quota',
  'too-large': () => 'the result would exceed a limit',
};

const problemsOfReturns: typeof problems = {
  'became-secret': ({ variable }) => `${variable} has become a secret, and its earlier value is not stored as one`,
  'reference-missing': (place) => `the template ${subjectOf(place)} would refer to a missing variable`,
  'link-not-granted': (place) => `${subjectOf(place)} would lack a link grant`,
  'secret-not-sealed': (place) => `the earlier value of ${subjectOf(place)} is not encrypted yet`,
};

/** Why a temporary value cannot return. The obstacle names only the environment of that value. */
export function problemOfReturn(obstacle: Obstacle): string {
  return problemsOfReturns[obstacle.code]?.(obstacle) ?? problemOfObstacle(obstacle);
}

/** Why a request is outdated or has failed. */
export function problemOfObstacle(obstacle: Obstacle): string {
  const where = obstacle.environment === '' ? '' : ` for ${subjectOf(obstacle)}`;
  return problems[obstacle.code]?.(obstacle) ?? `the cluster refused its write${where} (${obstacle.code})`;
}
