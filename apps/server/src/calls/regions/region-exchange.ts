import { type Destination, type LocalRegion, RegionError } from '@env-cli/federation';
import type { shape } from '@env-cli/regions';
import { MalformedBytes } from '@env-cli/support';

import { memberFailed } from './region.ts';

/** A healthy member can miss a shorter timeout. */
const failureMsMin = 1_000;

/** One request to another region, with one response. */
export interface Exchange<Response> {
  readonly to: Destination;
  readonly method: string;
  readonly request: unknown;
  readonly response: shape.Shape<Response>;
  readonly timeoutMs: number;
  /** Whether a response shows that the member cannot serve, or only that its time has passed. */
  readonly faultIn?: (response: Response) => 'unavailable' | 'timeout' | null;
}

/** Rejects with a `RegionError`, also after the timeout and when `call` aborts. */
export async function exchange<Response>(
  { ports }: LocalRegion,
  { to, method, request, response, timeoutMs, faultIn }: Exchange<Response>,
  call = new AbortController(),
): Promise<Response> {
  const expire = (): void => call.abort(timeoutMs >= failureMsMin ? memberFailed : undefined);
  const cancelTimer = ports.clock.after(timeoutMs, expire);
  let received: { readonly body: Response } | null = null;
  try {
    // Read to the end. Leaving the loop would cancel the call.
    for await (const { body } of ports.network.call(to, method, request, call.signal)) {
      received ??= { body: response(body) };
      const fault = faultIn?.(received.body);
      if (fault === 'unavailable') call.abort(memberFailed);
      else if (fault === 'timeout') expire();
    }
  } catch (error) {
    if (error instanceof MalformedBytes) throw new RegionError('unreached', `the region ${to.name} sent ${error.message}`);
    if (received === null && (error instanceof RegionError || !call.signal.aborted)) throw error;
  } finally {
    cancelTimer();
  }
  if (received === null) throw new RegionError('unreached', `the region ${to.name} did not respond in time`);
  return received.body;
}

/** Checks the request of another region. Throws a `RegionError`. */
export function requestOf<Request>(check: shape.Shape<Request>, body: unknown): Request {
  try {
    return check(body);
  } catch (error) {
    throw error instanceof MalformedBytes ? new RegionError('rejected', `the request has ${error.message}`) : error;
  }
}
