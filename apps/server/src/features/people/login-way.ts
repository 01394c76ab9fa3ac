import type { LoginLink } from '@env-cli/connections';

import { showAddress } from '../../base/options/kinds.ts';
import type { OptionValues } from '../../base/options/table.ts';
import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import { Refused } from '../../calls/errors/refusal.ts';

export function requirePeople(options: OptionValues): void {
  if (!options['security.people']) throw new Refused({ code: 'logins-unavailable', cause: 'off' });
}

/** Where a person uses a login link of this member. Throws `Refused` if no login could connect. */
export function loginWayOf(options: OptionValues, tls: TlsIdentity | null): Omit<LoginLink, 'secret'> {
  requirePeople(options);
  const url = options['http.public_url'];
  const endpoint = url === '' ? showAddress(options['server.advertise'] ?? options['server.listen']) : new URL(url).origin;
  if (options['http.plain_from_proxy']) return { endpoint, ca: '' };
  if (tls === null) throw new Refused({ code: 'logins-unavailable', cause: 'no-tls' });
  // A proxy can present a certificate in place of its clients.
  if (options['security.client_certificates'] === 'required' && options['http.trusted_proxies'].length === 0)
    throw new Refused({ code: 'logins-unavailable', cause: 'certificates-required' });
  return { endpoint, ca: tls.memberAuthorities.join('') };
}
