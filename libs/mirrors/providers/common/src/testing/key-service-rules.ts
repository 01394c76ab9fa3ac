import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';

import type { KeyService } from '../key-service.ts';

/** A key service with two keys. */
export interface KeyServiceUnderTest {
  readonly service: KeyService;
  readonly otherKey: KeyService;
  /** Whether the service encrypts the id of the cluster with the master key. */
  readonly bindsCluster: boolean;
  /** Makes the first key unusable. */
  readonly disable: () => void | Promise<void>;
}

const cluster = '0123456789abcdef0123456789abcdef';
const otherCluster = 'fedcba9876543210fedcba9876543210';
/** Maximum length of a wrapped key in the state of a cluster. */
const wrappedBytesMax = 4_096;
const { signal } = new AbortController();

/** The rules for all key services. Each test starts with usable keys. */
export const keyServiceRules: readonly {
  readonly title: string;
  readonly run: (tested: KeyServiceUnderTest) => Promise<void>;
}[] = [
  {
    title: 'a master key can be decrypted, and its encrypted form fits into the state',
    run: async ({ service }) => {
      const masterKey = randomBytes(32);
      const wrapped = await service.wrap(masterKey, cluster, signal);
      check(wrapped.length <= wrappedBytesMax && !Buffer.from(wrapped).includes(masterKey), 'the encrypted form is not valid');
      const opened = await service.unwrap(wrapped, cluster, signal);
      check(opened !== null && masterKey.equals(opened), 'another master key was returned');
    },
  },
  {
    title: 'another key does not decrypt the master key',
    run: async ({ service, otherKey }) => {
      const wrapped = await service.wrap(randomBytes(32), cluster, signal);
      const result = await otherKey.unwrap(wrapped, cluster, signal).catch(failureOf);
      check(result === null || typeof result === 'string', 'the other key has decrypted the master key');
    },
  },
  {
    title: 'a master key belongs to its cluster, if the service can authenticate the id',
    run: async ({ service, bindsCluster }) => {
      const masterKey = randomBytes(32);
      const wrapped = await service.wrap(masterKey, cluster, signal);
      const opened = await service.unwrap(wrapped, otherCluster, signal);
      check(isDeepStrictEqual(opened, null) === bindsCluster, 'the id of the cluster has the wrong effect');
    },
  },
  {
    title: 'a key that cannot be used is reported without the master key',
    run: async ({ service, disable }) => {
      const masterKey = randomBytes(32);
      const wrapped = await service.wrap(masterKey, cluster, signal);
      await disable();
      const calls = [service.unwrap(wrapped, cluster, signal), service.wrap(masterKey, cluster, signal)];
      for (const message of await Promise.all(calls.map((call) => call.catch(failureOf)))) {
        check(typeof message === 'string' && !message.includes(masterKey.toString('base64')), 'the failure has no valid message');
      }
    },
  },
];

function failureOf(error: Error): string {
  if (error.name === 'TargetError') return error.message;
  throw error;
}

function check(condition: boolean, problem: string): void {
  if (!condition) throw new Error(problem);
}
