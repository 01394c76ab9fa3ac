import { parseLoginLink } from '@env-cli/connections';

import { logIn } from '../api/login.ts';
import { deviceLabel } from '../base/device-label.ts';
import { Store } from '../base/store.ts';

export interface OpenedLoginLink {
  /** Empty if the address had no whole secret. */
  readonly secret: string;
  readonly url: string;
  /** Whether the user has already chosen to use it. The response to that request can have been lost. */
  readonly isAccepted: boolean;
}

const path = '/ui/invite';
const storageKey = 'env-cli.login-link';

/** The login link of this tab, until it is used. Null on all other pages. */
export const openedLoginLink = new Store<OpenedLoginLink | null>(null);

const keep = (loginLink: OpenedLoginLink): void => sessionStorage.setItem(storageKey, JSON.stringify(loginLink));

/** Moves the secret from the address bar to the storage of the tab, where a reload finds it. */
export function takeLoginLink(): void {
  if (location.pathname !== path) return sessionStorage.removeItem(storageKey);
  if (location.hash !== '' || sessionStorage.getItem(storageKey) === null) {
    const whole = `https://${location.host}${path}${location.hash}`;
    // A browser needs no CA, so it can use a login link that is cut off behind the secret.
    const url = [whole, whole.replace(/(#[^.]*)\..*/, '$1')].find((each) => parseLoginLink(each) !== null) ?? '';
    keep({ secret: parseLoginLink(url)?.secret ?? '', url, isAccepted: false });
    history.replaceState(null, '', path);
  }
  openedLoginLink.set(JSON.parse(sessionStorage.getItem(storageKey)!) as OpenedLoginLink);
}

/** It can be repeated: this browser gets the same login again. */
export async function acceptLoginLink(loginLink: OpenedLoginLink): Promise<void> {
  keep({ ...loginLink, isAccepted: true });
  await logIn('link', { secret: loginLink.secret, label: deviceLabel });
}

export function leaveLoginLink(): void {
  sessionStorage.removeItem(storageKey);
  history.replaceState(null, '', '/ui/');
  openedLoginLink.set(null);
}
