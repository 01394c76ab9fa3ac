import { Socket } from 'node:net';

import { expect, test } from '@jest/globals';

import { Callers } from './callers.ts';

test.each([
  ['192.0.2.1:51234', '192.0.2.1:0'],
  ['192.0.2.7, 192.0.2.1:51234, 10.0.0.2:443', '192.0.2.1:0'],
  ['[2001:db8::1]:51234', '2001:db8::1:0'],
  ['[2001:db8::1]', '2001:db8::1:0'],
  ['2001:db8::1:443', '2001:db8::1:443:0'],
  ['192.0.2.7, 192.0.2.1:port', '10.0.0.1:9'],
  ['[name]:1', '10.0.0.1:9'],
])('a trusted proxy with X-Forwarded-For: %s gives the address %s', (hops, address) => {
  const open = { connection: new Socket(), host: '10.0.0.1', port: 9, noteCaller: undefined };
  expect(new Callers(['10.0.0.0/8']).of({ 'x-forwarded-for': hops }, open).address).toBe(address);
});
