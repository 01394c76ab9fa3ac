import type { INestMicroservice } from '@nestjs/common';
import type { MicroserviceOptions } from '@nestjs/microservices';
import {
  create,
  type DescMessage,
  type DescMethod,
  type DescService,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import { anyUnpack } from '@bufbuild/protobuf/wkt';
import { ErrorInfoSchema, grpcService, type Status, StatusSchema } from '@env-cli/wire';
import { Client, type ClientDuplexStream, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';

import { FAULTS, type FaultSink, statusOf } from '../calls/errors/faults.ts';
import { type AgeTimes, StateAges } from '../calls/reads/state-ages.ts';
import type { Member } from '../member/member.ts';
import { HealthService } from '../transport/grpc/health.ts';
import { PulledServer } from '../transport/grpc/pulled-server.ts';
import { type TestModuleOptions, TestModules } from './test-modules.ts';

/** An internal error that the server reported. */
export interface SeenFault {
  readonly where: string;
  readonly what: string;
  readonly stack: string;
}

/** Serves the API of a member on a free port. */
export class TestServer {
  readonly modules: TestModules;
  readonly faults: readonly SeenFault[];
  readonly #app: INestMicroservice;

  private constructor(modules: TestModules, app: INestMicroservice, faults: readonly SeenFault[]) {
    this.modules = modules;
    this.#app = app;
    this.faults = faults;
  }

  static async of(member: Member, options: TestModuleOptions = {}): Promise<TestServer> {
    const faults: SeenFault[] = [];
    const sink: FaultSink = {
      unexpected: (where, what, stack) => faults.push({ where, what, stack }),
      broken: (error) => faults.push({ where: 'invariant', what: error.message, stack: String(error.stack) }),
    };
    const modules = await TestModules.of(member, sink, options);
    const app = modules.module.createNestMicroservice<MicroserviceOptions>({ strategy: modules.get(PulledServer) });
    await app.listen();
    modules.get(HealthService).set(true);
    return new TestServer(modules, app, faults);
  }

  get address(): string {
    return `127.0.0.1:${this.modules.get(PulledServer).port}`;
  }

  /** Starts the measurement that a real member runs in the background. */
  measureLags(times?: AgeTimes): void {
    this.modules.get(StateAges).start((error) => statusOf(error, 'the lag', this.modules.get(FAULTS)), times);
  }

  async close(): Promise<void> {
    this.modules.get(StateAges).stop();
    this.modules.drain();
    await this.#app.close();
    await this.modules.close();
  }
}

/** The status of a failed call and the reason in its details. */
export class CallFailed extends Error {
  readonly code: string;
  readonly reason: string;
  readonly details: Status | null;
  readonly facts: Readonly<Record<string, string>>;

  constructor(error: Pick<ServiceError, 'code' | 'details' | 'metadata'>) {
    super(`${status[error.code]}: ${error.details}`);
    this.code = status[error.code];
    const [bytes] = error.metadata.get('grpc-status-details-bin');
    this.details = bytes instanceof Uint8Array ? fromBinary(StatusSchema, bytes) : null;
    const info = this.details === null ? undefined : infoOf(this.details);
    this.reason = info?.reason ?? '';
    this.facts = info?.metadata ?? {};
  }
}

/** Returns the `ErrorInfo` of a status. */
export function infoOf(failure: Status) {
  return anyUnpack(failure.details.at(0)!, ErrorInfoSchema);
}

export interface CallSettings {
  /** Defaults to none: the default of the member applies. */
  readonly deadlineMs?: number;
  readonly metadata?: Readonly<Record<string, string | Buffer>>;
}

type MethodsOf<S extends DescService> = S['method'];

/** A client of one address for all services. */
export class TestClient {
  readonly #client: Client;

  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
  }

  /** Makes a unary call. Rejects with {@link CallFailed}. */
  call<S extends DescService, M extends keyof MethodsOf<S> & string>(
    service: S,
    method: M,
    request: MessageInitShape<MethodsOf<S>[M]['input']>,
    { deadlineMs, metadata = {} }: CallSettings = {},
  ): Promise<MessageShape<MethodsOf<S>[M]['output']>> {
    const desc = service.method[method] as DescMethod;
    const definition = grpcService(service)[desc.name]!;
    const sent = new Metadata();
    for (const [key, value] of Object.entries(metadata)) sent.set(key, value);
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        definition.path,
        definition.requestSerialize,
        definition.responseDeserialize,
        create(desc.input as DescMessage, request as never),
        sent,
        deadlineMs === undefined ? {} : { deadline: Date.now() + deadlineMs },
        (error, response) => (error === null ? resolve(response as never) : reject(new CallFailed(error))),
      );
    });
  }

  /** Opens a bidirectional stream. */
  stream<S extends DescService, M extends keyof MethodsOf<S> & string>(
    service: S,
    method: M,
    { metadata = {} }: Pick<CallSettings, 'metadata'> = {},
  ): TestStream<MethodsOf<S>[M]['input'], MethodsOf<S>[M]['output']> {
    const desc = service.method[method] as DescMethod;
    const definition = grpcService(service)[desc.name]!;
    const sent = new Metadata();
    for (const [key, value] of Object.entries(metadata)) sent.set(key, value);
    const stream = this.#client.makeBidiStreamRequest(
      definition.path,
      definition.requestSerialize,
      definition.responseDeserialize,
      sent,
    );
    return new TestStream(desc.input, stream as never);
  }

  /** Sends bytes instead of an encoded request. */
  raw(path: string, bytes: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(path, asIs, asIs, bytes, { deadline: Date.now() + 5_000 }, (error, response) =>
        error === null ? resolve(response!) : reject(new CallFailed(error)),
      );
    });
  }

  close(): void {
    this.#client.close();
  }
}

function asIs(bytes: Buffer): Buffer {
  return bytes;
}

/** A bidirectional stream that a test reads message by message. */
export class TestStream<In extends DescMessage, Out extends DescMessage> {
  readonly call: ClientDuplexStream<unknown, MessageShape<Out>>;
  readonly #input: DescMessage;
  readonly #received: MessageShape<Out>[] = [];
  #end: { readonly error: CallFailed | null } | null = null;
  #wake: (() => void) | undefined;

  constructor(input: DescMessage, call: ClientDuplexStream<unknown, MessageShape<Out>>) {
    this.#input = input;
    this.call = call;
    call.on('error', (error: ServiceError) => this.#setEnd(new CallFailed(error)));
    call.on('end', () => this.#setEnd(null));
  }

  send(request: MessageInitShape<In>): void {
    this.call.write(create(this.#input, request as never));
  }

  /** Returns the next message, or null at the end of the stream. Rejects with {@link CallFailed}. */
  async next(): Promise<MessageShape<Out> | null> {
    if (this.call.listenerCount('data') === 0) {
      this.call.on('data', (message: MessageShape<Out>) => {
        this.#received.push(message);
        this.#wake?.();
      });
    }
    for (;;) {
      const message = this.#received.shift();
      if (message !== undefined) return message;
      if (this.#end !== null) {
        if (this.#end.error !== null) throw this.#end.error;
        return null;
      }
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  /** Returns the next message that satisfies a condition. */
  async find(test: (message: MessageShape<Out>) => boolean): Promise<MessageShape<Out>> {
    for (;;) {
      const message = await this.next();
      if (message === null) throw new Error('the stream ended before a matching message');
      if (test(message)) return message;
    }
  }

  end(): void {
    this.call.end();
  }

  cancel(): void {
    this.call.cancel();
  }

  #setEnd(error: CallFailed | null): void {
    this.#end ??= { error };
    this.#wake?.();
  }
}
