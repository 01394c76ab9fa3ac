import { type ApiCall, Failure } from '@env-cli/http-api';
import type { Status } from '@env-cli/wire';

import type { CertificateIdentity } from '../../base/tls/certificate-identity.ts';
import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import type { CallMetadata, IncomingCall } from '../../calls/admission/call-context.ts';
import { ForwardedStatus } from '../../calls/errors/faults.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import type { StreamingCall, UnaryCall } from '../../calls/transport-calls.ts';

/** Tells what the certificate of a connection proves. Null if requests are not encrypted. */
export type Certificates = Pick<TlsIdentity, 'identityOf'> | null;

/** Presents an HTTP request to the path of all calls. */
export class HttpCall<Result> implements IncomingCall {
  readonly metadata: CallMetadata;
  readonly result = Promise.withResolvers<Result>();
  readonly #call: ApiCall;
  readonly #tls: Certificates;
  readonly #listeners = new Set<() => void>();
  #isCancelled = false;

  constructor(call: ApiCall, tls: Certificates) {
    this.#call = call;
    this.#tls = tls;
    this.metadata = {
      get: (key) => {
        const value = key === 'authorization' || key === 'traceparent' ? call.caller[key] : undefined;
        return value === undefined ? [] : [value];
      },
    };
  }

  get cancelled(): boolean {
    return this.#isCancelled || this.#call.signal.aborted;
  }

  getDeadline(): number {
    return this.#call.deadlineMs;
  }

  getPath(): string {
    const { parent, name } = this.#call.method;
    return `/${parent.typeName}/${name}`;
  }

  clientAddress(): string {
    return this.#call.caller.address;
  }

  noteCaller(name: string, isProven: boolean): void {
    this.#call.caller.note?.(name, isProven);
  }

  certificate(): CertificateIdentity | null {
    return this.#tls?.identityOf(this.#call.caller.connection) ?? null;
  }

  once(_event: 'cancelled', listener: () => void): void {
    this.#listeners.add(listener);
    this.#call.signal.addEventListener('abort', this.cancel);
  }

  off(_event: 'cancelled', listener: () => void): void {
    this.#listeners.delete(listener);
  }

  fail(status: Status): void {
    this.result.reject(new Failure(status));
  }

  readonly cancel = (): void => {
    this.#isCancelled = true;
    this.#call.signal.removeEventListener('abort', this.cancel);
    for (const listener of this.#listeners) listener();
    this.#listeners.clear();
  };
}

export class HttpUnaryCall extends HttpCall<Encoded> implements UnaryCall {
  respond(response: Encoded): void {
    this.result.resolve(response);
  }
}

export class HttpStreamingCall extends HttpCall<void> implements StreamingCall {
  readonly #send: (message: Encoded) => Promise<void>;

  constructor(call: ApiCall, tls: Certificates, send: (message: Encoded) => Promise<void>) {
    super(call, tls);
    this.#send = send;
  }

  async send(messages: AsyncIterable<Encoded>): Promise<void> {
    try {
      for await (const message of messages) {
        if (!this.cancelled) await this.#send(message);
        if (this.cancelled) return;
      }
    } catch (error) {
      throw error instanceof Failure ? new ForwardedStatus(error.status) : error;
    }
  }
}
