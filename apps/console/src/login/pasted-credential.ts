import { connectionPrefix, parseLoginLink } from '@env-cli/connections';

import { logIn } from '../api/login.ts';
import { deviceLabel } from '../base/device-label.ts';
import { offerPasskey } from './passkey-offer.tsx';

/** Logs in with an access token or a whole login link. It stays on the page, which can have pending changes. */
export async function logInWithPasted(pasted: string): Promise<void> {
  if (pasted.includes(connectionPrefix))
    throw new Error('This is a connection, which is for programs as ENV_CLI_CONNECTION. Paste a login link or an access token.');
  const loginLink = parseLoginLink(pasted);
  if (loginLink === null) {
    if (pasted.includes('://')) throw new Error('This is not a whole login link. Copy it again, up to its last character.');
    return await logIn('token', { token: pasted.trim() });
  }
  // The secret of another cluster must not reach this one.
  if (loginLink.endpoint !== location.origin)
    throw new Error(`This login link is for ${loginLink.endpoint}. Open it there, or give it to 'env-cli login -'.`);
  await logIn('link', { secret: loginLink.secret, label: deviceLabel });
  await offerPasskey();
}
