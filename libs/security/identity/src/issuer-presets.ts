import type { IssuerSettings } from './issuer.ts';
import { claimsOfTemplate } from './subject.ts';

/** The settings that all tokens of a platform have in common. */
export interface IssuerPreset extends Pick<IssuerSettings, 'algorithms' | 'subjects' | 'tokenAgeMaxS'> {
  /** Empty if each customer or cluster has its own issuer. */
  readonly url: string;
  /** Everyone can get tokens of this issuer. So one of these claims must name your organization. */
  readonly ownClaims: readonly string[];
}

const hourS = 3_600;
const dayS = 86_400;
/** The account in tokens of AWS. The claims of AWS are below the name `https://sts.amazonaws.com/`. */
const awsAccount = '/https:~1~1sts.amazonaws.com~1/aws_account';

interface CiSystem {
  readonly url: string;
  /** Numeric ids identify repositories and projects, because their names can be reused. */
  readonly subjects: readonly string[];
  /** The claim that says why a job runs. */
  readonly eventClaim: string;
  /** The events that need the right to write, and belong to no pull request. */
  readonly ownEvents: readonly string[];
}

const ciSystems = {
  /**
   * `pull_request_target`, `workflow_run`, `issue_comment` and others have the default branch in `ref`, also for a fork.
   * https://docs.github.com/en/actions/reference/workflows-and-actions/events-that-trigger-workflows
   */
  github: {
    url: 'https://token.actions.githubusercontent.com',
    subjects: ['{repository_id}/environment/{environment}', '{repository_id}/ref/{ref}'],
    eventClaim: 'event_name',
    ownEvents: ['push', 'release', 'schedule', 'workflow_dispatch'],
  },
  /**
   * The pipeline of a merge request and its children have the name of the source branch in `ref`. Before GitLab 18.2.2, those of a
   * fork could also have the `project_id` of the target. https://gitlab.com/gitlab-org/gitlab/-/issues/548165
   */
  gitlab: {
    url: 'https://gitlab.com',
    subjects: ['{project_id}/environment/{environment}', '{project_id}/{ref_type}/{ref}'],
    eventClaim: 'pipeline_source',
    ownEvents: ['api', 'pipeline', 'push', 'schedule', 'trigger', 'web'],
  },
} as const satisfies Readonly<Record<string, CiSystem>>;

/** Adds templates for all other events. The event comes first, so that a grant for `ISSUER:REPOSITORY/*` does not include them. */
function withEventSubjects({ subjects, eventClaim, ownEvents }: CiSystem): readonly string[] {
  return [...subjects.map((template) => `{${eventClaim}!=${ownEvents.join(',')}}/${template}`), ...subjects];
}

/**
 * The templates by which members name a token. The issuer of a CI system gets the rule for events, unless it has one of its own.
 * The token of a person at GitLab names no event, and keeps its principal.
 */
export function effectiveSubjects({
  url,
  subjects,
  requiredClaims,
}: Pick<IssuerSettings, 'url' | 'subjects' | 'requiredClaims'>): readonly string[] {
  // Only its templates show that an issuer at an own address is such a system.
  const system: CiSystem | undefined = Object.values(ciSystems).find(
    (each) => `${url}/`.startsWith(`${each.url}/`) || each.subjects.some((template) => subjects.includes(template)),
  );
  if (system === undefined) return subjects;
  const { eventClaim, ownEvents } = system;
  const hasRule =
    subjects.flatMap(claimsOfTemplate).includes(eventClaim) ||
    requiredClaims.some(({ claim, values }) => claim === eventClaim && values.every((value) => ownEvents.includes(value)));
  return hasRule ? subjects : withEventSubjects({ ...system, subjects });
}

export const issuerPresets = {
  /** https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/#schema-for-service-account-private-claims */
  kubernetes: {
    url: '',
    algorithms: ['RS256', 'ES256'],
    subjects: ['{/kubernetes.io/namespace}/{/kubernetes.io/serviceaccount/name}'],
    // The kubelet replaces a token after 80 % of its time, and at the latest after a day.
    tokenAgeMaxS: dayS,
    ownClaims: [],
  },
  /** https://docs.github.com/en/actions/reference/security/oidc */
  github: {
    url: ciSystems.github.url,
    algorithms: ['RS256'],
    subjects: withEventSubjects(ciSystems.github),
    tokenAgeMaxS: hourS,
    ownClaims: ['repository_owner_id', 'repository_id', 'enterprise_id'],
  },
  /** https://docs.gitlab.com/ci/secrets/id_token_authentication/ */
  gitlab: {
    url: ciSystems.gitlab.url,
    algorithms: ['RS256'],
    subjects: withEventSubjects(ciSystems.gitlab),
    // A job gets one token, which ends with the timeout of the job.
    tokenAgeMaxS: dayS,
    ownClaims: ['namespace_id', 'project_id'],
  },
  /** https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_outbound_token_claims.html */
  aws: { url: '', algorithms: ['RS256', 'ES384'], subjects: ['{sub}'], tokenAgeMaxS: hourS, ownClaims: [awsAccount] },
  /** https://learn.microsoft.com/en-us/entra/identity-platform/access-token-claims-reference */
  azure: {
    url: '',
    algorithms: ['RS256'],
    subjects: ['{oid}'],
    // A managed identity gets the same token until it expires, 24 hours and 5 minutes after `iat`.
    tokenAgeMaxS: dayS + hourS,
    ownClaims: ['tid'],
  },
  /** https://cloud.google.com/compute/docs/instances/verifying-instance-identity#payload */
  gcp: {
    url: 'https://accounts.google.com',
    algorithms: ['RS256'],
    subjects: ['{sub}'],
    tokenAgeMaxS: hourS,
    ownClaims: ['email', 'hd', '/google/compute_engine/project_id', '/google/compute_engine/project_number'],
  },
} as const satisfies Readonly<Record<string, IssuerPreset>>;

export type IssuerPresetName = keyof typeof issuerPresets;
