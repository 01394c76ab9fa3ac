/** An access token with its end. */
export interface AccessToken {
  readonly token: string;
  /** Defaults to the end that the token itself contains. A service token contains none. */
  readonly expireTime?: Date;
}

/**
 * Returns a token that is valid now. The client calls it again in time before the token ends, and after the cluster refused the
 * token.
 */
export type TokenFunction = (signal: AbortSignal) => Promise<string | AccessToken>;

/** Where a client gets its access tokens from. */
export type TokenSource =
  /** A file that another program keeps up to date. */
  | { readonly kind: 'file'; readonly path: string }
  /** The standard output of a program. It runs without a shell and has 30 seconds. */
  | { readonly kind: 'command'; readonly command: string; readonly args?: readonly string[] }
  /** A projected volume of a pod. `path` defaults to `/var/run/secrets/env-cli/token`. */
  | { readonly kind: 'kubernetes'; readonly path?: string }
  /** A job of GitHub Actions with the permission `id-token: write`. */
  | { readonly kind: 'github'; readonly audience: string }
  /**
   * A workload with a role of AWS. Requires the package `@aws-sdk/client-sts`, which finds the role and the region. `endpoint`
   * replaces the address of STS.
   */
  | { readonly kind: 'aws'; readonly audience: string; readonly region?: string; readonly endpoint?: string }
  /**
   * A managed identity of Azure, for the application with the URI `resource`. `clientId` selects one of several identities.
   * `endpoint` replaces the address of the metadata service.
   */
  | { readonly kind: 'azure'; readonly resource: string; readonly clientId?: string; readonly endpoint?: string }
  /** The service account of a machine or service at Google Cloud. `endpoint` replaces the address of the metadata server. */
  | { readonly kind: 'gcp'; readonly audience: string; readonly endpoint?: string };

/**
 * How the client proves its identity, besides its certificate. `auto` uses the first one that exists: the certificate in `tls`,
 * the token in `ENV_CLI_TOKEN`, the token in the file `ENV_CLI_TOKEN_FILE`, the platform in `ENV_CLI_IDENTITY`.
 */
export type Credentials = 'auto' | TokenFunction | TokenSource;
