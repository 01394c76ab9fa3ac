import { type ApiCall, type Backend, Failure } from '@env-cli/http-api';

import type { CallPath } from '../../calls/call-path.ts';
import { type Encoded, ReceivedRequest } from '../../calls/requests/service-definition.ts';
import type { PulledServer } from '../grpc/pulled-server.ts';
import { type Certificates, HttpCall, HttpStreamingCall, HttpUnaryCall } from './http-call.ts';

/** Executes HTTP requests with the gate, the audit log and the handlers of gRPC. */
export class MemberBackend implements Backend {
  readonly #path: CallPath;
  readonly #server: Pick<PulledServer, 'handlerOf'>;
  readonly #tls: Certificates;

  constructor(path: CallPath, server: Pick<PulledServer, 'handlerOf'>, tls: Certificates) {
    this.#path = path;
    this.#server = server;
    this.#tls = tls;
  }

  async identify(given: ApiCall): Promise<number> {
    const call = new HttpCall(given, this.#tls);
    try {
      return (await this.#path.open(call)).admit().identityEndMs ?? Infinity;
    } catch (error) {
      throw new Failure(this.#path.statusOf(error, call));
    }
  }

  unary(given: ApiCall, request: Uint8Array): Promise<Encoded> {
    const call = new HttpUnaryCall(given, this.#tls);
    this.#path.unary(call, received(given, request), this.#server.handlerOf(given.method)).catch(call.result.reject);
    return call.result.promise;
  }

  stream(given: ApiCall, request: Uint8Array, send: (message: Encoded) => Promise<void>): Promise<void> {
    const call = new HttpStreamingCall(given, this.#tls, send);
    this.#path
      .stream(call, received(given, request), this.#server.handlerOf(given.method))
      .then(call.result.resolve, call.result.reject);
    return call.result.promise;
  }
}

function received({ method }: ApiCall, { buffer, byteOffset, length }: Uint8Array): ReceivedRequest {
  return new ReceivedRequest(method.input, Buffer.from(buffer, byteOffset, length));
}
