import type { Build } from './build.ts';

/** The start options of a process with a part of the fleet, as JSON in its only argument. */
export interface FleetStart {
  readonly addresses: string;
  readonly caFile: string;
  readonly build: Build;
}

/** `start` starts a client for each program. `receive` waits until each client has this value of {@link changedName}. */
export type FleetCommand =
  | { readonly kind: 'start'; readonly programs: readonly { readonly token: string; readonly environment: string }[] }
  | { readonly kind: 'receive'; readonly value: string };

export type FleetEvent =
  | { readonly kind: 'ready' }
  /** Has the time since the command, or the error, for each client. */
  | { readonly kind: 'done'; readonly timesMs: readonly number[]; readonly failures: readonly string[] };

export const changedName = 'SECRET_0';

/** The first values of an environment: 50 secrets of 64 bytes. */
export function secretsOf(environment: string): Record<string, string> {
  return Object.fromEntries(Array.from({ length: 50 }, (_, n) => [`SECRET_${n}`, `${environment} ${n}`.padEnd(64, '.')]));
}
