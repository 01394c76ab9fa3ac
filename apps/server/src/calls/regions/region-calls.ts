import { type DescMessage, type DescMethod, fromBinary, type MessageShape } from '@bufbuild/protobuf';
import { admitRegion, envelopeOf, exchange, type LocalRegion, type Received, RegionError, requestOf } from '@env-cli/federation';
import type { Region, RegionIdentity, shape } from '@env-cli/regions';
import { StatusSchema } from '@env-cli/wire';
import { status } from '@grpc/grpc-js';

import type { CallContext } from '../admission/call-context.ts';
import type { CallPath } from '../call-path.ts';
import { errorInfoOf, reasonOf } from '../errors/error-reason.ts';
import { ForwardedStatus } from '../errors/faults.ts';
import { Refused } from '../errors/refusal.ts';
import { codeIn } from '../errors/status.ts';
import type { ForwardedCall } from '../leader-calls.ts';
import { type Encoded, ReceivedRequest } from '../requests/service-definition.ts';
import { traceparentOf } from '../tracing/span.ts';
import { base64Of, callShape, ReceivedCall, replyShape } from './received-call.ts';
import type { MemberRegion } from './region.ts';

/** Calls of one member that wait for one region, and the bytes of their requests. The rest of a connection stays free for other calls. */
const pendingCallsMax = 1_024;
const pendingBytesMax = 64 * 1024 * 1024;

export interface RegionCall extends ForwardedCall {
  /** What the handler needs besides the request. JSON must be able to express it. */
  readonly details?: unknown;
  /** Whether the client can safely send the call again. Defaults to true for a read. */
  readonly isRepeatable?: boolean;
}

/** Where a forwarded call comes from. */
export interface Hop {
  /** What the certificate of the sender proves. */
  readonly peer: RegionIdentity;
  readonly details: unknown;
}

/** The call for which a member forwards. It can have ended. */
type Forwarder = Pick<CallContext, 'identity' | 'viaRegion' | 'trace' | 'deadline'> &
  Partial<Pick<CallContext, 'path' | 'onCancelled'>>;

type HopHandler<Request> = (request: Request, context: CallContext, hop: Hop) => Promise<Encoded>;

export function pathOf({ parent, name }: DescMethod): string {
  return `/${parent.typeName}/${name}`;
}

/** Executes unary calls of the API in another region as their caller, and serves those of other regions. */
export class RegionCalls {
  readonly #local: LocalRegion | null;
  readonly #path: CallPath;
  readonly #accepted = new Map<string, { readonly input: DescMessage; readonly handler: HopHandler<never> }>();
  readonly #pending = new Map<string, { calls: number; bytes: number }>();

  constructor(region: MemberRegion | null, path: CallPath) {
    this.#local = region?.local ?? null;
    this.#path = path;
    region?.serve('call', (request, signal) => this.#serve(region.local, request, signal));
  }

  /** Lets other regions call a method. Its access rule applies, with the grants of this region. */
  accept<Method extends DescMethod>(method: Method, handler: HopHandler<MessageShape<Method['input']>>): void {
    this.#accepted.set(pathOf(method), { input: method.input, handler });
  }

  /**
   * Returns the encoded response, with the header of the other region. Rejects with its status, or with a `RegionError`. After the
   * code `unreached`, the call may have been executed. Nothing is sent unless the certificate of the region satisfies `stay`.
   */
  async forward(to: Region, call: RegionCall, context: Forwarder, stay: readonly string[] = []): Promise<Encoded> {
    if (context.viaRegion !== null) throw new RegionError('changed', 'the home moved during the call');
    const local = this.#local;
    const federation = local && (await local.federation('any'));
    if (local === null || federation === null) throw new RegionError('not-ready', 'this member belongs to no federation');
    const timeoutMs = Math.floor(context.deadline - performance.now());
    if (timeoutMs <= 0)
      throw new Refused({ code: 'deadline-exceeded', problem: `no time was left to call the region ${to.name}` });
    const bytes = call.encode();
    const request = {
      ...envelopeOf(federation, to),
      path: call.path,
      principal: context.identity.principal,
      groups: context.identity.groups,
      withheld: context.identity.withheld ?? [],
      reach: context.identity.reach,
      timeoutMs,
      traceparent: context.trace === null ? '' : traceparentOf(context.trace.ids),
      request: base64Of(bytes),
      details: call.details ?? null,
    };
    const release = this.#reserve(to.name, bytes.length);
    const cancel = new AbortController();
    // The calls of a stream would all listen to one event. Their deadline ends them.
    const stopListening = context.path === call.path ? context.onCancelled?.(() => cancel.abort()) : null;
    try {
      const destination = { name: to.name, addresses: to.addresses, stay, isRepeatable: call.isRepeatable ?? !call.isChange };
      const reply = await exchange(
        local,
        { to: destination, method: 'call', request, response: replyShape, timeoutMs, faultIn },
        cancel,
      );
      const message = Buffer.from(reply.message, 'base64');
      if (reply.isFailure) throw failureOf(to, message);
      return message;
    } finally {
      stopListening?.();
      release();
    }
  }

  #reserve(region: string, bytes: number): () => void {
    const pending = this.#pending.get(region) ?? { calls: 0, bytes: 0 };
    if (pending.calls >= pendingCallsMax || pending.bytes >= pendingBytesMax)
      throw new Refused({
        code: 'too-busy',
        problem: `${pending.calls} calls wait for the region ${region}. Retry with backoff`,
      });
    this.#pending.set(region, pending);
    pending.calls++;
    pending.bytes += bytes;
    return () => {
      pending.bytes -= bytes;
      if (--pending.calls === 0) this.#pending.delete(region);
    };
  }

  async *#serve(local: LocalRegion, { peer, body }: Received, signal: AbortSignal): AsyncGenerator {
    const sent = requestOf(callShape, body);
    const admit = async (freshness: 'any' | 'strong') => admitRegion(await local.federation(freshness), sent, peer);
    // This member can lag behind the one from which the sender has learned.
    const { name } = await admit('any').catch(() => admit('strong'));
    const accepted = this.#accepted.get(sent.path);
    if (accepted === undefined)
      throw new RegionError('rejected', `the region ${name} does not serve ${sent.path} for other regions`);
    const call = new ReceivedCall(peer.name, sent, signal);
    await this.#path.unary(call, new ReceivedRequest(accepted.input, Buffer.from(sent.request, 'base64')), (request, context) =>
      accepted.handler(request as never, context, { peer, details: sent.details }),
    );
    yield call.reply;
  }
}

/** Whether the member of the home had no leader. With that reason, a client would leave its own healthy member. */
export function isLeaderless(error: unknown): error is ForwardedStatus {
  return error instanceof ForwardedStatus && reasonOf(error) === 'NO_LEADER';
}

/** Whether the other region has refused a call because one of both has not learned of a move yet. */
export function isOutdatedRoute(error: unknown): boolean {
  const { reason, metadata } = (error instanceof ForwardedStatus && errorInfoOf(error)) || {};
  return reason === 'REGIONS_CHANGED' || (reason === 'NOT_HOME' && metadata?.['stay'] === undefined);
}

function faultIn({ isFailure, message }: shape.Of<typeof replyShape>): 'unavailable' | 'timeout' | null {
  if (!isFailure) return null;
  const failure = new ForwardedStatus(fromBinary(StatusSchema, Buffer.from(message, 'base64')));
  if (isLeaderless(failure)) return 'unavailable';
  return reasonOf(failure) === 'DEADLINE_EXCEEDED' ? 'timeout' : null;
}

/** Each region has its own rules and its own quota, so the user must learn which one has refused. */
function failureOf({ name }: Region, bytes: Uint8Array): ForwardedStatus {
  const failure = fromBinary(StatusSchema, bytes);
  const isAboutRegion = [
    status.PERMISSION_DENIED,
    status.UNAUTHENTICATED,
    status.RESOURCE_EXHAUSTED,
    status.UNAVAILABLE,
  ].includes(codeIn(failure));
  return new ForwardedStatus(isAboutRegion ? { ...failure, message: `in the region ${name}: ${failure.message}` } : failure);
}
