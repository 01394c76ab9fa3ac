import type { EnvCliError } from '../errors/error.ts';

/** The home to which a region forwards a call that it has refused, if the next attempt names it. Otherwise undefined. */
export function offeredHome(error: EnvCliError): string | undefined {
  return error.offeredHome;
}
