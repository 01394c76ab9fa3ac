import type { Federation, Placement, Region, shape } from '@env-cli/regions';
import { MalformedBytes } from '@env-cli/support';

import type { LocalRegion } from './local-region.ts';
import { type Method, methods, type RequestOf, type ResponseOf } from './messages.ts';
import { type Destination, memberFailed, type Received } from './ports.ts';
import { RegionError } from './region-error.ts';

/** The longest wait for a response. A feed gets more time, because one message can have megabytes. */
const responseMsMax = 5_000;
const feedMessageMsMax = 30_000;
/** A healthy member can miss a shorter timeout. */
const failureMsMin = 1_000;

interface RegionRequest<Response> {
  readonly to: Destination;
  readonly method: string;
  readonly request: unknown;
  readonly response: shape.Shape<Response>;
  readonly timeoutMs: number;
}

interface Exchange<Response> extends RegionRequest<Response> {
  /** Whether a response shows that the member cannot serve, or only that its time has passed. */
  readonly faultIn?: (response: Response) => 'unavailable' | 'timeout' | null;
}

/** With a placement, the call goes only to a region whose certificate allows it to have the environments. */
export function destinationOf(
  { name, addresses }: Pick<Region, 'name' | 'addresses'>,
  placement?: Pick<Placement, 'settings'>,
): Destination {
  return { name, addresses, stay: placement?.settings.stay ?? [] };
}

export function envelopeOf({ id }: Federation, { number }: Region): { readonly federation: string; readonly to: number } {
  return { federation: id, to: number };
}

/** Checks the request of another region. Throws a `RegionError`. */
export function requestOf<Request>(check: shape.Shape<Request>, body: unknown): Request {
  try {
    return check(body);
  } catch (error) {
    throw error instanceof MalformedBytes ? new RegionError('rejected', `the request has ${error.message}`) : error;
  }
}

/** Sends a request, and checks the responses. Calls `expire` after the timeout, which must then abort `signal`. */
async function* responsesOf<Response>(
  { ports }: LocalRegion,
  { to, method, request, response, timeoutMs }: RegionRequest<Response>,
  { signal, expire, timed }: { readonly signal: AbortSignal; readonly expire: () => void; readonly timed: 'call' | 'response' },
): AsyncGenerator<Received<Response>> {
  let cancelTimer = ports.clock.after(timeoutMs, expire);
  try {
    for await (const { peer, body } of ports.network.call(to, method, request, signal)) {
      if (timed === 'response') cancelTimer();
      yield { peer, body: response(body) };
      if (timed === 'response') cancelTimer = ports.clock.after(timeoutMs, expire);
    }
  } finally {
    cancelTimer();
  }
}

/** Calls another region, and checks its responses. Throws a `RegionError`, also if the region is silent for too long. */
export async function* callRegion<M extends Method>(
  local: LocalRegion,
  to: Destination,
  method: M,
  request: RequestOf<M>,
  signal: AbortSignal,
): AsyncGenerator<Received<ResponseOf<M>>> {
  signal.throwIfAborted();
  const call = new AbortController();
  const abort = (): void => call.abort();
  const timeoutMs = method === 'feed' || method === 'shared' ? feedMessageMsMax : responseMsMax;
  const sent = { to, method, request, response: methods[method].response as shape.Shape<ResponseOf<M>>, timeoutMs };
  signal.addEventListener('abort', abort);
  try {
    for await (const received of responsesOf(local, sent, { signal: call.signal, expire: abort, timed: 'response' })) {
      yield received;
      signal.throwIfAborted();
    }
  } catch (error) {
    signal.throwIfAborted();
    if (call.signal.aborted)
      throw new RegionError('unreached', `the region ${to.name} did not respond within ${timeoutMs / 1000} s`);
    throw error instanceof MalformedBytes ? new RegionError('rejected', `the region ${to.name} sent ${error.message}`) : error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

/** {@link callRegion} for a method with one response. */
export async function askRegion<M extends Method>(
  local: LocalRegion,
  to: Destination,
  method: M,
  request: RequestOf<M>,
  signal: AbortSignal,
): Promise<Received<ResponseOf<M>>> {
  for await (const response of callRegion(local, to, method, request, signal)) return response;
  throw new RegionError('unreached', `the region ${to.name} ended the call without a response`);
}

/**
 * A call for a client, with one response. Rejects with a `RegionError`, also after the timeout and when `call` aborts. A malformed
 * response counts as `unreached`, because the region may have executed the request.
 */
export async function exchange<Response>(
  local: LocalRegion,
  sent: Exchange<Response>,
  call = new AbortController(),
): Promise<Response> {
  const { to, timeoutMs, faultIn } = sent;
  const expire = (): void => call.abort(timeoutMs >= failureMsMin ? memberFailed : undefined);
  let received: Received<Response> | null = null;
  try {
    // Read to the end. Leaving the loop would cancel the call.
    for await (const response of responsesOf(local, sent, { signal: call.signal, expire, timed: 'call' })) {
      received ??= response;
      const fault = faultIn?.(received.body);
      if (fault === 'unavailable') call.abort(memberFailed);
      else if (fault === 'timeout') expire();
    }
  } catch (error) {
    if (error instanceof MalformedBytes) throw new RegionError('unreached', `the region ${to.name} sent ${error.message}`);
    if (received === null && (error instanceof RegionError || !call.signal.aborted)) throw error;
  }
  if (received === null) throw new RegionError('unreached', `the region ${to.name} did not respond in time`);
  return received.body;
}
