import type { Socket } from 'node:net';

import type { ConnectionProtocol, NoteCaller } from '@env-cli/http-api';

import type { Figures } from '../../base/services.ts';
import { addressCaller } from '../admission/client-address.ts';
import { type Capacity, closingMax, connectionsMaxOf, connectionsMin, memoryShareMax } from './connection-limit.ts';
import { type Candidate, chooseToClose } from './eviction.ts';

/** Time for the running calls of a connection that is closed at the limit. */
export const closingMsMax = 5_000;

const checkIntervalMs = 250;

export interface ClientConnectionsOptions {
  readonly capacity: Capacity;
  /** Memory of the process that the system cannot reclaim. */
  readonly usedBytes: () => number;
  /** Null: the capacity decides. */
  readonly connectionsMax: number | null;
  /** 0: connections can have any age. */
  readonly ageMsMax: number;
  /** Without TLS, a client cannot prove an identity, so any call counts as a proof. */
  readonly hasTls: boolean;
  /** Whether the cluster has readers over which its clients should spread. */
  readonly hasReaders: () => boolean;
}

type Port = 'grpc' | 'http' | 'metrics';

interface Count {
  readonly name: string;
  count: number;
}

interface CallerCount extends Count {
  readonly creator: Count;
}

interface Connection extends Candidate {
  readonly key: string;
  readonly socket: Socket;
  readonly port: Port;
  caller: CallerCount;
  standing: Candidate['standing'];
  protocol: ConnectionProtocol;
  usedMs: number;
  renewalMs: number;
}

/** The connections of all client ports. Keeps their number at the limit, and renews them so that new readers get clients. */
export class ClientConnections {
  readonly #options: ClientConnectionsOptions;
  readonly #open = new Map<string, Connection>();
  /** With the times at which they are destroyed. */
  readonly #closing = new Map<Connection, number>();
  readonly #callers = new Map<string, CallerCount>();
  readonly #creators = new Map<string, Count>();
  readonly #evicted: Record<Port, number> = { grpc: 0, http: 0, metrics: 0 };
  readonly #timer = setInterval(() => this.#check(), checkIntervalMs).unref();
  #renewals = 0;
  /** The number of connections when memory became scarce. Infinity while it is not. */
  #countAtShortage = Infinity;
  #mirrorFiles = (): number => 0;
  #creatorOf = (caller: string): string => caller;

  constructor(options: ClientConnectionsOptions) {
    this.#options = options;
  }

  /** The maximum number of connections at present. */
  get limit(): number {
    const { capacity, connectionsMax } = this.#options;
    return (
      connectionsMax ??
      Math.min(this.#countAtShortage, connectionsMaxOf({ ...capacity, files: capacity.files - this.#mirrorFiles() }))
    );
  }

  /** A connection counts for the last identity that it has proved, or else for its address. */
  countsByCaller(): ReadonlyMap<string, number> {
    return new Map([...this.#callers].map(([name, { count }]) => [name, count]));
  }

  /** `files` returns how many files the mirrors can need at present. */
  reserveForMirrors(files: () => number): void {
    this.#mirrorFiles = files;
  }

  /** At the limit, the connections of all callers with the same creator count together. */
  groupCallers(creatorOf: (caller: string) => string): void {
    this.#creatorOf = creatorOf;
  }

  /** Adds a TCP connection before its handshake. At the limit, this closes another one. */
  accept(socket: Socket, port: Port): void {
    // The client has reset the connection while it waited. Its server must still be able to add listeners.
    if (socket.remoteAddress === undefined) {
      setImmediate(() => socket.destroy());
      return;
    }
    const key = keyOf(socket);
    // A client can use its port again before this process has noticed the end of the earlier connection.
    const earlier = this.#open.get(key);
    if (earlier !== undefined) this.#destroy(earlier);
    if (this.#open.size >= this.limit) this.#evict();
    const nowMs = performance.now();
    const connection: Connection = {
      key,
      socket,
      port,
      caller: this.#countUp(addressCaller(`${socket.remoteAddress}:${socket.remotePort}`)),
      standing: 'unproven',
      protocol: { isBusy: () => false, renew: () => undefined, close: () => this.#destroy(connection) },
      openedMs: nowMs,
      usedMs: nowMs,
      renewalMs: this.#nextRenewalMs(nowMs),
    };
    this.#open.set(key, connection);
    socket.once('close', () => this.#remove(connection));
  }

  /** Reports the end of the handshake. `socket` can be a wrapper of the accepted one, as those of TLS and HTTP/2 are. */
  attach(socket: Socket, protocol: ConnectionProtocol): NoteCaller {
    const connection = this.#open.get(keyOf(socket));
    if (connection === undefined) return () => undefined;
    connection.protocol = protocol;
    return (name, isProven) => this.#note(connection, name, isProven);
  }

  figures(): Figures {
    const { grpc, http, metrics } = this.#evicted;
    return {
      client_connections: this.#open.size,
      client_connections_max: this.limit,
      client_connections_evicted_total: grpc + http + metrics,
      client_connections_aged_total: this.#renewals,
      http_connections_refused_total: http,
    };
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #note(connection: Connection, name: string, isProven: boolean): void {
    connection.usedMs = performance.now();
    if (!isProven && this.#options.hasTls) return;
    if (connection.standing === 'unproven') connection.standing = 'client';
    if (!isProven || name === connection.caller.name || this.#open.get(connection.key) !== connection) return;
    this.#countDown(connection.caller);
    connection.caller = this.#countUp(name);
    connection.standing = name.startsWith('member:') ? 'member' : 'client';
  }

  #evict(): void {
    const nowMs = performance.now();
    const connection = chooseToClose([...this.#open.values()], nowMs);
    this.#remove(connection);
    this.#evicted[connection.port]++;
    this.#closing.set(connection, nowMs + closingMsMax);
    connection.protocol.close();
    if (this.#closing.size <= closingMax) return;
    const closing = [...this.#closing.keys()];
    this.#destroy(closing.find(({ protocol }) => !protocol.isBusy()) ?? closing[0]!);
  }

  #check(): void {
    const nowMs = performance.now();
    for (const [connection, endMs] of this.#closing) if (nowMs >= endMs) this.#destroy(connection);
    this.#checkMemory();
    // A new mirror or leadership can lower the limit.
    for (let excess = Math.min(closingMax, this.#open.size - this.limit); excess > 0; excess--) this.#evict();
    for (const connection of this.#open.values()) {
      if (nowMs < connection.renewalMs) continue;
      // Also without readers, so that the first reader does not make all clients connect at once.
      connection.renewalMs = this.#nextRenewalMs(nowMs);
      // Voters do it too. Otherwise, they would collect all clients that can reach both voters and readers.
      if (connection.standing === 'member' || !this.#options.hasReaders()) continue;
      this.#renewals++;
      connection.protocol.renew();
    }
  }

  #checkMemory(): void {
    const { capacity, usedBytes } = this.#options;
    const isScarce = this.#open.size >= connectionsMin.memoryBytes && usedBytes() > capacity.memoryBytes * memoryShareMax;
    if (!isScarce) this.#countAtShortage = Infinity;
    else if (this.#countAtShortage === Infinity) this.#countAtShortage = this.#open.size;
  }

  #nextRenewalMs(nowMs: number): number {
    const { ageMsMax } = this.#options;
    return ageMsMax === 0 ? Infinity : nowMs + ageMsMax * (1 - Math.random() / 2);
  }

  #destroy(connection: Connection): void {
    this.#remove(connection);
    connection.socket.destroy();
  }

  #remove(connection: Connection): void {
    this.#closing.delete(connection);
    if (this.#open.get(connection.key) !== connection) return;
    this.#open.delete(connection.key);
    this.#countDown(connection.caller);
  }

  #countUp(name: string): CallerCount {
    const caller = this.#callers.get(name) ?? { name, count: 0, creator: this.#creatorCount(this.#creatorOf(name)) };
    if (caller.count++ === 0) this.#callers.set(name, caller);
    if (caller.creator.count++ === 0) this.#creators.set(caller.creator.name, caller.creator);
    return caller;
  }

  #creatorCount(name: string): Count {
    return this.#creators.get(name) ?? { name, count: 0 };
  }

  #countDown(caller: CallerCount): void {
    if (--caller.count === 0) this.#callers.delete(caller.name);
    if (--caller.creator.count === 0) this.#creators.delete(caller.creator.name);
  }
}

/** Node.js has no public way from a TLS socket or an HTTP/2 session to its TCP socket, but their addresses are equal. */
function keyOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}
