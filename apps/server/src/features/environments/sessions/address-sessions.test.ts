import { addressOfPeer } from '@env-cli/http-api/peer-address';
import { describe, expect, test } from '@jest/globals';
import { MemoryTables } from '@env-cli/keyspace';

import { AddressSessions } from './address-sessions.ts';

const max = 20;
const id = (number: number): Uint8Array => new Uint8Array(16).fill(number);

const refused = expect.objectContaining({ refusal: { code: 'too-many-client-sessions', client: 'address 10.0.0.1', max } });

/** A state that contains all opened sessions, and a clock. */
function setUp() {
  const tables = new MemoryTables();
  const clock = { nowMs: 0 };
  const sessions = new AddressSessions(() => clock.nowMs);
  const open = (address: string, number: number): void => {
    sessions.open(tables, address, id(number), max);
    tables.put('sessions', id(number), Uint8Array.of(1));
  };
  return { tables, clock, sessions, open };
}

describe('sessions of clients without certificates', () => {
  test('an address can open a limited number of sessions and does not prevent others from opening sessions', () => {
    const { open } = setUp();
    for (let number = 0; number < max; number++) open('10.0.0.1', number);
    expect(() => open('10.0.0.1', 99)).toThrow(refused);
    expect(() => open('10.0.0.1', 3)).not.toThrow();
    expect(() => open('10.0.0.2', 99)).not.toThrow();
  });

  test('an address can open sessions again after some were closed or have ended in the state', () => {
    const { tables, clock, sessions, open } = setUp();
    for (let number = 0; number < max; number++) open('10.0.0.1', number);
    sessions.forget('10.0.0.1', id(5));
    open('10.0.0.1', 100);
    tables.remove('sessions', id(0));
    // The member cannot know yet whether the session will be in the state.
    expect(() => open('10.0.0.1', 101)).toThrow(refused);
    clock.nowMs = 60_000;
    // Each call checks a few sessions, so several calls check all of them.
    expect(() => {
      for (let tries = 0; ; tries++) {
        try {
          return open('10.0.0.1', 101);
        } catch (error) {
          if (tries === 2) throw error;
        }
      }
    }).not.toThrow();
    expect(() => open('10.0.0.1', 102)).toThrow(refused);
  });
});

test.each([
  ['10.0.0.1:4711', '10.0.0.1'],
  ['::ffff:10.0.0.1:4711', '10.0.0.1'],
  ['::1:4711', '0:0:0:0::/64'],
  ['2001:db8:1:2:3:4:5:6:4711', '2001:db8:1:2::/64'],
  ['2001:db8::7:4711', '2001:db8:0:0::/64'],
  ['fe80::1%eth0:4711', 'fe80:0:0:0::/64'],
  ['unknown', 'unknown'],
])('the client at %s is identified as %s', (peer, address) => {
  expect(addressOfPeer(peer)).toBe(address);
});
