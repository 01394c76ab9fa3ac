// What `GET /v1/environments/NAME` of a member and of the agent have in common.
import { parseDurationMs } from '@env-cli/support';

import { limits } from '../limits.ts';

export const valuesPath = '/v1/environments/';

/** Accompanies the values of a frozen environment. A freeze and its end change the tag, so a 304 needs no such header. */
export const frozenHeader = 'x-env-cli-frozen';

export const waitForm: string = `a number of seconds up to ${limits.waitMsMax / 1_000}, or a duration such as 60s`;

/** Parses the parameter `wait`. Returns null if it does not have {@link waitForm}. */
export function waitMsOf(text: string): number | null {
  const waitMs = /^\d+$/.test(text) ? Number(text) * 1_000 : parseDurationMs(text);
  return waitMs !== null && waitMs <= limits.waitMsMax ? waitMs : null;
}
