import { clientSessionsMaxOf, type CommandBody, limitsOf, unauthenticatedPrincipal } from '@env-cli/environments';
import { addressOfPeer } from '@env-cli/http-api/peer-address';
import {
  type SessionsCloseRequest,
  SessionsCloseResponseSchema,
  type SessionsKeepAliveRequest,
  SessionsKeepAliveResponseSchema,
  type SessionsOpenRequest,
  SessionsOpenResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { invalid } from '../../../calls/errors/refusal.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import { RegionWrites } from '../../../calls/regions/region-writes.ts';
import { defaultNamespace } from '../../../calls/requests/requested-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import type { Header } from '../../../calls/responses/response-header.ts';
import { Writes } from '../../../calls/writes/writes.ts';
import { AddressSessions } from './address-sessions.ts';

const service = 'envcli.v1.Sessions';
const sessionIdBytes = 16;

/** The gRPC service `envcli.v1.Sessions`. */
@Controller()
export class SessionsController {
  readonly #addressSessions = new AddressSessions(() => performance.now());

  constructor(
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
  ) {}

  @GrpcMethod(service, 'Open')
  async open(request: SessionsOpenRequest, context: CallContext): Promise<Encoded> {
    const session = sessionIdOf(request);
    const { sessionTtlMs } = await this.reads.readLocal(
      context,
      { freshness: { kind: 'any' }, appliedIndex: 0 },
      ({ tables }) => {
        const limits = limitsOf(tables);
        // The cluster limits the sessions of a principal. Clients without a principal are limited here by their address.
        if (context.principal === unauthenticatedPrincipal)
          this.#addressSessions.open(tables, addressOfPeer(context.clientAddress()), session, clientSessionsMaxOf(limits));
        return limits;
      },
    );
    const header = await this.#propose(context, { kind: 'open-session', session });
    const timeToLive = { seconds: BigInt(Math.floor(sessionTtlMs / 1_000)), nanos: (sessionTtlMs % 1_000) * 1_000_000 };
    return responseOf(SessionsOpenResponseSchema, header, { timeToLive });
  }

  @GrpcMethod(service, 'KeepAlive')
  async keepAlive(request: SessionsKeepAliveRequest, context: CallContext): Promise<Encoded> {
    const header = await this.#propose(context, { kind: 'keep-session', session: sessionIdOf(request) });
    return responseOf(SessionsKeepAliveResponseSchema, header, {});
  }

  @GrpcMethod(service, 'Close')
  async close(request: SessionsCloseRequest, context: CallContext): Promise<Encoded> {
    const session = sessionIdOf(request);
    const header = await this.#propose(context, { kind: 'close-session', session });
    this.#addressSessions.forget(addressOfPeer(context.clientAddress()), session);
    if (this.writes instanceof RegionWrites) this.writes.homeSessions.closeLater(context, session);
    return responseOf(SessionsCloseResponseSchema, header, {});
  }

  async #propose(context: CallContext, body: CommandBody): Promise<Header> {
    const { writes, reads } = this;
    const done = await writes.propose(context, body, { namespace: defaultNamespace, session: null, reason: '' });
    return reads.headerOf(context, done);
  }
}

function sessionIdOf({ sessionId }: { readonly sessionId: Uint8Array }): Uint8Array {
  if (sessionId.length !== sessionIdBytes)
    throw invalid('session_id', `must be ${sessionIdBytes} random bytes, not ${sessionId.length}`);
  return sessionId;
}
