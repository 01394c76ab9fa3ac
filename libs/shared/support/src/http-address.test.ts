import { expect, test } from '@jest/globals';

import { httpAddressOf } from './http-address.ts';

test.each([
  ['a.example:7371', 8443, false, 'https://a.example:8443'],
  ['a.example:7371', 7391, false, 'https://a.example:7391'],
  ['a.example:443', 7391, false, 'https://a.example:7391'],
  ['127.0.0.1:7372', 7391, false, 'https://127.0.0.1:7392'],
  ['[::1]:7372', 7392, true, 'https://[::1]:7392'],
  ['a.example:7371', 7391, true, null],
  ['a.example:7371', 0, false, null],
])('a member at %s with the HTTP port %s (only local: %s) has the HTTP address %s', (endpoint, port, isLoopback, expected) => {
  expect(httpAddressOf(endpoint, { port, isLoopback }, true)).toBe(expected);
});
