import type { TaggedObjectOptions } from './mirror-objects.ts';
import type { VisibleWorkloadOptions } from './mirror-workloads.ts';

/** Options of mirrors to Google Cloud. The cluster sets defaults for omitted options. */
export interface GoogleOptions extends TaggedObjectOptions {
  /** The ID of the project. Defaults to the project in the configuration of the member that handles the call. */
  readonly projectId?: string;
  /** The region of regional objects, such as `europe-west1`. Defaults to none: the objects are global. */
  readonly location?: string;
  /** Defaults to the prefix in the configuration of the member that handles the call. */
  readonly prefix?: string;
  /** The name of a Cloud KMS key. Defaults to a key of Google. */
  readonly kmsKey?: string;
  /** The email address of the service account to impersonate. Defaults to none: the mirror uses the credentials of the members. */
  readonly serviceAccount?: string;
}

/** Options of mirrors to Google Secret Manager. */
export interface GcpSecretManagerOptions extends GoogleOptions {
  /** Number of versions of a secret that the mirror keeps, from 1 to 100. It destroys older versions that it wrote. Defaults to 2. */
  readonly keepVersions?: number;
  /** The regions that store global secrets, separated by commas. Defaults to none: Google chooses them. */
  readonly replicaLocations?: string;
}

/** Options of mirrors to Google Parameter Manager. A parameter always contains a whole environment. */
export type GcpParameterManagerOptions = Omit<GcpSecretManagerOptions, 'layout' | 'replicaLocations'>;

/** Options of mirrors to services of Cloud Run. */
export interface GcpCloudRunOptions extends VisibleWorkloadOptions {
  /** The ID of the project. Defaults to the project in the configuration of the member that handles the call. */
  readonly projectId?: string;
  /** The region of the services, such as `europe-west1`. */
  readonly location: string;
  /** The container that receives the variables. Defaults to the one that receives requests. */
  readonly container?: string;
  /** The email address of the service account to impersonate. Defaults to none: the mirror uses the credentials of the members. */
  readonly serviceAccount?: string;
}

/** Options of mirrors to functions of the second generation of Cloud Functions. */
export type GcpFunctionsOptions = Omit<GcpCloudRunOptions, 'container'>;

/** Options of mirrors to Runtime Config. Google shuts this store down after 31 March 2027. */
export interface GcpRuntimeConfigOptions {
  /** The ID of the project. Defaults to the project in the configuration of the member that handles the call. */
  readonly projectId?: string;
  /** Defaults to `env-cli-`. */
  readonly prefix?: string;
  /** The template for names after the prefix. Defaults to `{environment}`. */
  readonly nameTemplate?: string;
  /** The email address of the service account to impersonate. Defaults to none: the mirror uses the credentials of the members. */
  readonly serviceAccount?: string;
}
