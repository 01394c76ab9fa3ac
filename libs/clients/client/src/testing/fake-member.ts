import { create, toBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { anyPack, durationFromMs } from '@bufbuild/protobuf/wkt';
import {
  Cluster,
  Environments,
  ErrorInfoSchema,
  grpcService,
  Mirrors,
  RetryInfoSchema,
  Routes,
  Sessions,
  StatusSchema,
  type BatchGetResponseSchema,
  type GetResponseSchema,
  type PipelineCall,
  type PipelineRequest,
  type PipelineResultSchema,
  type Status,
  type WatchRequest,
  type WriteRequest,
  type WriteResponseSchema,
  reasonTable,
  statusNames,
  type Reason,
} from '@env-cli/wire';
import {
  Metadata,
  Server,
  ServerCredentials,
  status,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
} from '@grpc/grpc-js';

import { connect as connectSocket, createServer, type AddressInfo, type Server as SocketServer } from 'node:net';
import type { Duplex } from 'node:stream';

/** The port of a fake member. `serve` takes the bytes of HTTP/2 of each connection. */
export type Front = (serve: (stream: Duplex) => void) => { readonly server: SocketServer; readonly scheme: string };

type Result = MessageInitShape<typeof PipelineResultSchema>;
type ResultCase = NonNullable<Result['result']>;
export type PipelineCallStream = ServerDuplexStream<PipelineRequest, unknown>;
export type WatchCallStream = ServerDuplexStream<WatchRequest, unknown>;

/** Creates an error status of the API. */
export function refusal(reason: Reason, metadata: Record<string, string> = {}, retryAfterMs?: number): Status {
  const details = [anyPack(ErrorInfoSchema, create(ErrorInfoSchema, { reason, domain: 'env-cli', metadata }))];
  if (retryAfterMs !== undefined) {
    const retryDelay = durationFromMs(retryAfterMs);
    details.push(anyPack(RetryInfoSchema, create(RetryInfoSchema, { retryDelay })));
  }
  return create(StatusSchema, { code: statusNames.indexOf(reasonTable[reason].code), message: `said ${reason}`, details });
}

/** Converts an error status for grpc-js. */
export function serviceError(refused: Status): { code: number; details: string; metadata: Metadata } {
  const metadata = new Metadata();
  metadata.set('grpc-status-details-bin', Buffer.from(toBinary(StatusSchema, refused)));
  return { code: refused.code, details: refused.message, metadata };
}

/** The state that the fake members of one cluster share. */
export class FakeClusterState {
  revision = 0;
  /** The variables of each environment. */
  readonly environments = new Map<string, Map<string, string>>();
  /** The results by session and sequence number. */
  readonly sessions = new Map<string, { first: number; results: Map<number, ResultCase> }>();
  /** Number of executions of each write by its `reason`. Tests give each write a unique reason. */
  readonly executed = new Map<string, number>();
  leaderAddress = '';

  header(): { revision: bigint; token: string; memberId: bigint; leaderAddress: string } {
    return { revision: BigInt(this.revision), token: `t${this.revision}`, memberId: 1n, leaderAddress: this.leaderAddress };
  }

  /** Opens a session, once. */
  openSession(id: Uint8Array): void {
    const key = Buffer.from(id).toString('hex');
    if (!this.sessions.has(key)) this.sessions.set(key, { first: 1, results: new Map() });
  }

  /** Executes a write like a real member: once for each sequence number of a session. */
  write(request: WriteRequest): ResultCase {
    const place = request.session;
    if (place === undefined) return this.#execute(request);
    const session = this.sessions.get(Buffer.from(place.sessionId).toString('hex'));
    if (session === undefined) return { case: 'error', value: refusal('SESSION_UNKNOWN') };
    session.first = Math.max(session.first, Number(place.firstIncomplete));
    for (const sequence of session.results.keys()) if (sequence < session.first) session.results.delete(sequence);
    const sequence = Number(place.sequence);
    if (sequence < session.first) return { case: 'error', value: refusal('SEQUENCE_FORGOTTEN') };
    const earlier = session.results.get(sequence);
    if (earlier?.case === 'write') return { case: 'write', value: { ...earlier.value, replayed: true } as never };
    if (earlier?.case === 'error') return { case: 'error', value: refusal('REPLAYED_REFUSAL', { earlier: 'CONDITION_FAILED' }) };
    const response = this.#execute(request);
    session.results.set(sequence, response);
    return response;
  }

  #execute(request: WriteRequest): ResultCase {
    this.executed.set(request.reason, (this.executed.get(request.reason) ?? 0) + 1);
    if (request.conditions.length > 0) return { case: 'error', value: refusal('CONDITION_FAILED', { current_revision: '7' }) };
    this.revision++;
    for (const { environment, action } of request.operations) {
      const variables = this.environments.get(environment) ?? new Map<string, string>();
      if (action.case === 'set') for (const { name, value } of action.value.variables) variables.set(name, value);
      this.environments.set(environment, variables);
    }
    const value: MessageInitShape<typeof WriteResponseSchema> = { revision: BigInt(this.revision), changed: true };
    return { case: 'write', value: value as never };
  }

  get(name: string): MessageInitShape<typeof GetResponseSchema> | null {
    const variables = this.environments.get(name);
    if (variables === undefined) return null;
    return {
      environment: {
        namespace: 'default',
        name,
        variables: [...variables].map(([variable, value]) => ({ name: variable, value, valueBytes: BigInt(value.length) })),
        modifyRevision: BigInt(this.revision),
      },
    };
  }
}

/** Returns the result of a pipelined call. */
export function resultFor(state: FakeClusterState, { call }: PipelineCall): ResultCase {
  switch (call.case) {
    case 'write':
      return state.write(call.value);
    case 'get': {
      const found = state.get(call.value.name);
      return found === null ? { case: 'error', value: refusal('ENVIRONMENT_NOT_FOUND') } : { case: 'get', value: found as never };
    }
    case 'batchGet': {
      const found = call.value.names.map((name) => [name, state.get(name)] as const);
      const value: MessageInitShape<typeof BatchGetResponseSchema> = {
        environments: found.flatMap(([, response]) => (response === null ? [] : [response.environment!])),
        missing: found.flatMap(([name, response]) => (response === null ? [name] : [])),
      };
      return { case: 'batchGet', value: value as never };
    }
    case undefined:
      return { case: 'error', value: refusal('MALFORMED_MESSAGE') };
    default:
      return call satisfies never;
  }
}

/** Replacements for the default behaviour. */
export interface FakeMemberScript {
  /** Returns why an access token is refused, or undefined to accept it. */
  refuse?: (token: string) => Status | undefined;
  /** Handles a message of a pipeline instead of the state. */
  pipeline?: (stream: PipelineCallStream, request: PipelineRequest, member: FakeMember) => void;
  watch?: (stream: WatchCallStream, request: WatchRequest, member: FakeMember) => void;
  /** Handles a unary call by `Service.Method`. Returns a response or throws {@link ScriptedRefusal}. */
  unary?: Record<string, (request: any, member: FakeMember) => object | Promise<object>>;
}

/** An error that a script returns for a unary call. */
export class ScriptedRefusal extends Error {
  readonly refused: Status;

  constructor(refused: Status) {
    super(refused.message);
    this.refused = refused;
  }
}

/**
 * A gRPC server that implements the API like a member, and fails as a test requests.
 *
 * Tests with a real cluster check the same behaviour.
 */
export class FakeMember {
  /** For all members of a suite. */
  static front: Front = (serve) => ({ server: createServer({ noDelay: true }, serve), scheme: '' });
  readonly state: FakeClusterState;
  readonly script: FakeMemberScript;
  /** The received pipeline messages, in order. */
  readonly messages: PipelineRequest[] = [];
  readonly pipelines = new Set<PipelineCallStream>();
  readonly watches = new Set<WatchCallStream>();
  pipelinesOpened = 0;
  readonly unaryCalls: string[] = [];
  /** The access tokens of all calls. */
  readonly tokens = new Set<string>();
  address = '';
  readonly #server = new Server();
  /** Clients connect to this proxy, which forwards bytes until the test cuts it. */
  #proxy!: SocketServer;
  readonly #sockets = new Set<Duplex>();
  #refusesConnections = false;

  private constructor(state: FakeClusterState, script: FakeMemberScript) {
    this.state = state;
    this.script = script;
  }

  /** Starts a member on a free port, or on the port of a stopped member. */
  static async start(state: FakeClusterState, script: FakeMemberScript = {}, address = '127.0.0.1:0'): Promise<FakeMember> {
    const member = new FakeMember(state, script);
    await member.#listen(address);
    return member;
  }

  async #listen(address: string): Promise<void> {
    const handlers = {
      Pipeline: (stream: PipelineCallStream) => this.#onPipeline(stream),
      Watch: (stream: WatchCallStream) => this.#onWatch(stream),
    };
    for (const service of [Environments, Sessions, Mirrors, Cluster, Routes]) {
      const unary = Object.fromEntries(
        service.methods.map(({ name }) => [name, this.#unary(`${service.typeName.split('.').at(-1)}.${name}`)]),
      );
      this.#server.addService(grpcService(service), { ...unary, ...(service === Environments ? handlers : {}) });
    }
    const serverPort = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    const { server, scheme } = FakeMember.front((socket) => {
      if (this.#refusesConnections) {
        socket.destroy();
        return;
      }
      const inner = connectSocket(serverPort, '127.0.0.1').setNoDelay(true);
      for (const [from, to] of [
        [socket, inner],
        [inner, socket],
      ] as const) {
        this.#sockets.add(from);
        from.on('error', () => undefined);
        from.on('close', () => {
          this.#sockets.delete(from);
          to.destroy();
        });
        from.pipe(to);
      }
    });
    this.#proxy = server;
    const [host, port] = address.replace(scheme, '').split(':');
    await new Promise<void>((resolve) => {
      this.#proxy.listen(Number(port), host, resolve);
    });
    this.address = `${scheme}127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`;
  }

  /** Closes all connections. New connections are accepted. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Closes all connections, and also new ones while `isOn`. */
  refuseConnections(isOn: boolean): void {
    this.#refusesConnections = isOn;
    this.cut();
  }

  /** Stops responding on existing connections, like a suspended process. */
  freeze(): void {
    for (const socket of this.#sockets) {
      socket.unpipe();
      socket.pause();
    }
  }

  /** Stops the member. All connections close, and new ones are refused. */
  stop(): void {
    this.#proxy.close();
    this.cut();
    this.#server.forceShutdown();
  }

  /** Sends results in one message. */
  response(stream: PipelineCallStream, results: readonly Result[]): void {
    stream.write({ header: this.state.header(), results });
  }

  /** Stores the access token of a call. Returns why it is refused. */
  #refusalOf({ metadata }: { readonly metadata: Metadata }): Status | undefined {
    const token = String(metadata.get('authorization')[0] ?? '').replace('Bearer ', '');
    this.tokens.add(token);
    return this.script.refuse?.(token);
  }

  #onPipeline(stream: PipelineCallStream): void {
    this.pipelinesOpened++;
    this.pipelines.add(stream);
    stream.on('error', () => undefined);
    stream.on('close', () => this.pipelines.delete(stream));
    stream.on('end', () => stream.end());
    stream.on('data', (request: PipelineRequest) => {
      const refused = this.#refusalOf(stream);
      if (refused !== undefined) {
        stream.emit('error', serviceError(refused));
        return;
      }
      this.messages.push(request);
      if (this.script.pipeline === undefined) this.respondToAll(stream, request);
      else this.script.pipeline(stream, request, this);
    });
  }

  /** Sends the results of all calls in a message. */
  respondToAll(stream: PipelineCallStream, request: PipelineRequest): void {
    this.response(
      stream,
      request.calls.map((call) => ({ id: call.id, result: resultFor(this.state, call) })),
    );
  }

  #onWatch(stream: WatchCallStream): void {
    this.watches.add(stream);
    stream.on('error', () => undefined);
    stream.on('close', () => this.watches.delete(stream));
    stream.on('end', () => stream.end());
    stream.on('data', (request: WatchRequest) => {
      const refused = this.#refusalOf(stream);
      if (refused !== undefined) return void stream.emit('error', serviceError(refused));
      this.script.watch?.(stream, request, this);
      for (const [at, value] of request.furtherStarts.entries())
        this.script.watch?.(
          stream,
          { ...request, watchId: request.watchId + BigInt(at + 1), action: { case: 'start', value } },
          this,
        );
    });
  }

  #unary(name: string) {
    return (call: ServerUnaryCall<{ sessionId?: Uint8Array }, object>, callback: sendUnaryData<object>): void => {
      this.unaryCalls.push(name);
      const response = async (): Promise<object> => {
        const refused = this.#refusalOf(call);
        if (refused !== undefined) throw new ScriptedRefusal(refused);
        const scripted = this.script.unary?.[name];
        if (scripted !== undefined) return await scripted(call.request, this);
        const id = call.request.sessionId ?? new Uint8Array();
        if (name === 'Sessions.Open') this.state.openSession(id);
        if (name === 'Sessions.Close') this.state.sessions.delete(Buffer.from(id).toString('hex'));
        if (name.startsWith('Sessions.')) return { header: this.state.header() };
        throw new ScriptedRefusal(refusal('INTERNAL'));
      };
      const report = async (): Promise<void> => {
        try {
          callback(null, { header: this.state.header(), ...(await response()) });
        } catch (error) {
          const refused = (error as Partial<ScriptedRefusal>).refused;
          callback(refused === undefined ? { code: status.UNKNOWN, details: String(error) } : serviceError(refused));
        }
      };
      void report();
    };
  }
}
