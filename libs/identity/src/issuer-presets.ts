import type { IssuerSettings } from './issuer.ts';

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

/** Numeric ids identify repositories and projects, because their names can be reused. */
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
    url: 'https://token.actions.githubusercontent.com',
    algorithms: ['RS256'],
    subjects: ['{repository_id}/environment/{environment}', '{repository_id}/ref/{ref}'],
    tokenAgeMaxS: hourS,
    ownClaims: ['repository_owner_id', 'repository_id', 'enterprise_id'],
  },
  /** https://docs.gitlab.com/ci/secrets/id_token_authentication/ */
  gitlab: {
    url: 'https://gitlab.com',
    algorithms: ['RS256'],
    subjects: ['{project_id}/environment/{environment}', '{project_id}/{ref_type}/{ref}'],
    // A job gets one token, which ends with the timeout of the job.
    tokenAgeMaxS: dayS,
    ownClaims: ['namespace_id', 'project_id'],
  },
  /** https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_outbound_token_claims.html */
  aws: { url: '', algorithms: ['RS256', 'ES384'], subjects: ['{sub}'], tokenAgeMaxS: hourS, ownClaims: [awsAccount] },
  /** https://learn.microsoft.com/en-us/entra/identity-platform/access-token-claims-reference. Tokens of managed identities live a day. */
  azure: { url: '', algorithms: ['RS256'], subjects: ['{oid}'], tokenAgeMaxS: dayS, ownClaims: ['tid'] },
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
