import { expect, test } from '@jest/globals';

import { spiffeIdIn } from './spiffe-id.ts';

const cases = [
  // why                              alternative names                                       id
  ['one id', 'URI:spiffe://example.org/ns/shop/sa/web', 'spiffe://example.org/ns/shop/sa/web'],
  ['one id and a DNS name', 'DNS:web, URI:spiffe://example.org/web', 'spiffe://example.org/web'],
  ['two URIs', 'URI:spiffe://example.org/web, URI:env-cli://principal/alice', null],
  ['no URI', 'DNS:web', null],
  ['no path', 'URI:spiffe://example.org', null],
  ['an empty segment', 'URI:spiffe://example.org/a//b', null],
  ['a segment that leads up', 'URI:spiffe://example.org/a/../b', null],
  ['a domain with upper-case letters', 'URI:spiffe://Example.org/web', null],
  ['a port', 'URI:spiffe://example.org:80/web', null],
  ['a pattern of grants', 'URI:spiffe://example.org/*', null],
  ['an id within a quoted DNS name', 'DNS:"a, URI:spiffe://example.org/web, b"', null],
  ['an id with more than 256 bytes', `URI:spiffe://example.org/${'x'.repeat(250)}`, null],
] as const;

test.each(cases)('a certificate with %s is read by the rules of SPIFFE', (_why, names, id) => {
  expect(spiffeIdIn(names)).toEqual(id === null ? null : { id, trustDomain: 'example.org' });
});
