/** The identity that a cloud or GitHub Actions gives to a program. */
type PlatformIdentity =
  | { readonly kind: 'aws' | 'gcp' | 'github'; readonly audience: string }
  | { readonly kind: 'azure'; readonly resource: string; readonly clientId?: string };

const audienceDefault = 'env-cli';

/** Reads `ENV_CLI_IDENTITY`, and returns null without it. Throws the result of `errorOf`, whose message quotes no value. */
export function platformIdentityIn(
  variables: Readonly<Record<string, string | undefined>>,
  errorOf: (message: string) => Error,
): PlatformIdentity | null {
  const { ENV_CLI_IDENTITY: kind = '', ENV_CLI_AUDIENCE: audience = '', AZURE_CLIENT_ID: clientId = '' } = variables;
  if (kind === '') return null;
  if (kind === 'aws' || kind === 'gcp' || kind === 'github') return { kind, audience: audience || audienceDefault };
  if (kind !== 'azure') throw errorOf('ENV_CLI_IDENTITY must be aws, azure, gcp or github');
  if (audience === '')
    throw errorOf('ENV_CLI_IDENTITY=azure needs ENV_CLI_AUDIENCE. Set it to the URI of the application, such as api://APP_ID');
  return { kind, resource: audience, ...(clientId !== '' && { clientId }) };
}
