import { HttpClient, HttpError } from '@env-cli/http';
import { TargetError } from '@env-cli/outbox';
import { CredentialsFailure } from '@env-cli/provider-common';
import { shownPath } from '@env-cli/support';

import type { GoogleSettings } from './google-settings.ts';

const documentation = 'see docs/mirrors/google.md, Credentials';

/** The parts of an error of the SDK that this module reads. `config` describes the request that failed. */
interface SdkFailure {
  readonly code?: unknown;
  readonly config?: { readonly url?: unknown };
  readonly response?: { readonly status?: number; readonly data?: { readonly error?: unknown } | null };
}

/** Converts an error of the credentials. It never contains the message of the SDK, which can quote the file. */
export function credentialsError(error: unknown, { credentialsFile, env }: GoogleSettings): TargetError {
  if (error instanceof TargetError) return error;
  if (error instanceof HttpError) return new TargetError('unavailable', error.message);
  const { code, config, response } = (error ?? {}) as SdkFailure;
  const url = URL.parse(String(config?.url));
  if (url !== null && response !== undefined) return refusalOf(url, response);
  if (url !== null) {
    const { message } = new HttpClient({ env }).explain(error, url);
    return new TargetError('connection-lost', `getting a token from ${url.host}: ${message}`);
  }
  const problem =
    credentialsFile === ''
      ? `there are no Application Default Credentials: ${documentation}`
      : `the credentials file ${shownPath(credentialsFile)} cannot be used${/^E[A-Z]+$/.test(String(code)) ? ` (${String(code)})` : ''}`;
  return new CredentialsFailure('unavailable', `reading the credentials: ${problem}`);
}

function refusalOf({ host, pathname }: URL, { status = 0, data }: NonNullable<SdkFailure['response']>): TargetError {
  const doing = `getting a token from ${host}`;
  if (status === 429) return new TargetError('throttled', `${doing}: Google requests fewer calls`);
  if (status >= 500) return new TargetError('unavailable', `${doing}: the service has a fault (HTTP ${status})`);
  const account = /\/serviceAccounts\/([\w.@-]{1,254}):generateAccessToken$/.exec(pathname)?.[1];
  if (account !== undefined && (status === 403 || status === 404)) {
    const next =
      'check its address, give the members the role roles/iam.serviceAccountTokenCreator on it, and enable iamcredentials.googleapis.com';
    return new TargetError('refused', `${doing}: the members cannot impersonate ${account} (HTTP ${status}): ${next}`);
  }
  // The code of OAuth, such as `invalid_grant`.
  const reason = typeof data?.error === 'string' && /^[a-z_]{1,40}$/.test(data.error) ? ` ${data.error}` : '';
  return new CredentialsFailure(
    'unavailable',
    `${doing}: the credentials could not be renewed (HTTP ${status}${reason}): ${documentation}`,
  );
}
