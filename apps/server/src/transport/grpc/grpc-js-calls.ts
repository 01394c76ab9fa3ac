import type { EventEmitter } from 'node:events';
import type { ServerHttp2Stream } from 'node:http2';

import { assert } from '@env-cli/support';
import { reconnectMessage, type Status } from '@env-cli/wire';
import { type sendUnaryData, type ServerUnaryCall, status as codes } from '@grpc/grpc-js';

import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import type { CallMetadata, IncomingCall } from '../../calls/admission/call-context.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import type { StreamingCall, UnaryCall } from '../../calls/transport-calls.ts';
import { ConnectionCall } from './connection-call.ts';
import { GrpcConnection } from './grpc-connection.ts';
import { grpcStatusOf } from './grpc-status.ts';
import { pull, type WritableCall } from './streams.ts';

class GrpcJsCall<Call extends Omit<ServerUnaryCall<unknown, unknown>, 'request' | keyof EventEmitter> & EventEmitter>
  extends ConnectionCall
  implements IncomingCall
{
  protected readonly call: Call;

  constructor(call: Call, tls: TlsIdentity | null) {
    super(tls);
    this.call = call;
  }

  /** This is not ideal because grpc-js keeps it in private fields. */
  protected stream(): ServerHttp2Stream {
    const { call } = this.call as { readonly call?: { readonly stream?: ServerHttp2Stream } };
    assert(call?.stream !== undefined && 'session' in call.stream, 'grpc-js keeps the HTTP/2 stream of a call in call.stream');
    return call.stream;
  }

  get metadata(): CallMetadata {
    return this.call.metadata;
  }

  get cancelled(): boolean {
    return this.call.cancelled;
  }

  getDeadline(): Date | number {
    return this.call.getDeadline();
  }

  getPath(): string {
    return this.call.getPath();
  }

  once(event: 'cancelled', listener: () => void): void {
    // Each waiting call of a pipeline can listen, and the pipeline limits their number.
    this.call.setMaxListeners(0).once(event, listener);
  }

  off(event: 'cancelled', listener: () => void): void {
    this.call.off(event, listener);
  }
}

/** A unary call that grpc-js serves. */
export class GrpcJsUnaryCall extends GrpcJsCall<ServerUnaryCall<unknown, unknown>> implements UnaryCall {
  readonly #callback: sendUnaryData<unknown>;

  constructor(call: ServerUnaryCall<unknown, unknown>, tls: TlsIdentity | null, callback: sendUnaryData<unknown>) {
    super(call, tls);
    this.#callback = callback;
  }

  respond(response: Encoded): void {
    this.#callback(null, response);
  }

  fail(status: Status): void {
    this.#callback(grpcStatusOf(status));
  }
}

/** A stream that grpc-js serves. */
export class GrpcJsStreamingCall extends GrpcJsCall<WritableCall> implements StreamingCall {
  send(messages: AsyncIterable<Encoded>): Promise<void> {
    const streams = GrpcConnection.of(this.stream())?.streams.add(this);
    return pull(messages, this.call).finally(() => streams?.delete(this));
  }

  /** The status has no details, like that of a broken connection, because writes of a pipeline may have been executed. */
  askToReconnect(): void {
    if (this.cancelled) return;
    this.call.emit('error', { code: codes.UNAVAILABLE, details: reconnectMessage });
    this.cancel();
  }

  fail(status: Status): void {
    this.call.emit('error', grpcStatusOf(status));
  }

  cancel(): void {
    this.call.cancelled = true;
    this.call.emit('cancelled', 'cancelled');
  }
}
