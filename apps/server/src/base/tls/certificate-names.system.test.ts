import { describe, expect, test } from '@jest/globals';

import { memberOf, principalOf } from './certificate-names.ts';

describe('a certificate contains the id of a member or the name of a principal', () => {
  const cases = [
    // why                                  alternative names                                                     common name    member  principal
    ['a member id', 'URI:env-cli://member/3, DNS:localhost, IP Address:127.0.0.1', 'x', 3, 'member 3'],
    ['a principal name', 'DNS:a.b, URI:env-cli://principal/alice@example.com', 'x', null, 'alice@example.com'],
    ['only a common name', undefined, 'deploy-bot', null, 'deploy-bot'],
    ['a common name and a DNS name', 'DNS:a.b', 'deploy-bot', null, 'deploy-bot'],
    ['no name', undefined, undefined, null, null],
    ['a common name in the form that the log uses for members', undefined, 'member 2', null, null],
    ['the member id 0', 'URI:env-cli://member/0', 'x', null, 'x'],
    ['a member id above 32 bits', 'URI:env-cli://member/4294967296', 'x', null, 'x'],
    ['a DNS name that contains a URI of env-cli', 'DNS:URI:env-cli://member/3', 'x', null, 'x'],
    // Node quotes a name that contains the separator.
    ['a URI of env-cli within a quoted DNS name', 'DNS:"a, URI:env-cli://member/3"', 'x', null, 'x'],
    ['a principal name that contains a slash', 'URI:env-cli://principal/a/b', 'x', null, 'x'],
    ['a common name that is too long', undefined, 'x'.repeat(129), null, null],
  ] as const;
  test.each(cases)('the identity is read from a certificate with %s', (_why, subjectaltname, commonName, member, principal) => {
    const certificate = { subjectaltname, subject: { CN: commonName } };
    expect([memberOf(certificate), principalOf(certificate)]).toEqual([member, principal]);
  });
});
