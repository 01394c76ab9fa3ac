import { randomInt } from 'node:crypto';

import { Random } from '../support/random.ts';

/** Number of environments of each client. */
export const environmentsCount = 10_000;
/** Environments of each client when each holds a hundred variables. */
export const largeEnvironmentsCount = 1000;
export const variableBytes = 256;
export const smallVariableBytes = 16;
/** Number of different successive values of an environment. A write with the current value would change nothing. */
export const valuesCount = 64;

/**
 * The digits of the n-th of `count` names, the lowest first. The load generator of etcd also starts its keys with the lowest bits.
 * Sorted names would favour env-cli, because successive writes would change the same pages.
 */
function scatteredDigits(n: number, count: number): string {
  return String(n % count)
    .padStart(8, '0')
    .split('')
    .toReversed()
    .join('');
}

/** The name of the n-th environment of a client. */
export function environmentName(clientIndex: number, n: number): string {
  return `bench/p${clientIndex}/${scatteredDigits(n, environmentsCount)}`;
}

/** The name of the n-th environment that a client watches. */
export function watchedEnvironmentName(clientIndex: number, n: number): string {
  return `watched/p${clientIndex}/${String(n).padStart(3, '0')}`;
}

/** The name of the n-th environment with a hundred variables of a client. */
export function largeEnvironmentName(clientIndex: number, n: number): string {
  return `hundred/p${clientIndex}/${scatteredDigits(n, largeEnvironmentsCount)}`;
}

/**
 * Returns random strings of `bytes` bytes. They differ from those of earlier runs, because writing the current value would change
 * nothing. They consist of short numbers, because a member would mark random letters as secrets, and reads would then omit them.
 */
export function randomValues(count: number, bytes: number): string[] {
  const random = new Random(randomInt(2 ** 31));
  const character = (_: unknown, at: number): string => (at % 8 === 7 ? '.' : String(Math.floor(random.fraction() * 10)));
  return Array.from({ length: count }, () => Array.from({ length: bytes }, character).join(''));
}
