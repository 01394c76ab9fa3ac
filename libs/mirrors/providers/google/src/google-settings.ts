/** Where a member finds its credentials for Google Cloud, and the endpoints. */
export interface GoogleSettings {
  /** The path of a credentials file. Empty: Application Default Credentials. */
  readonly credentialsFile: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}
