import { readdirSync, readlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, createConnection, createServer, type Server, type Socket } from 'node:net';

import type { FaultyNetwork, NetworkFault, Link } from './network.ts';

/**
 * Maximum number of bytes that a proxy buffers for one direction of a connection. Above this limit it stops reading from the
 * sender.
 */
const heldBytesMax = 1 << 20;

/** Minimum time after which TCP sends a lost packet again. All later data waits for it (RFC 6298; 200 ms on Linux). */
const retransmitMs = 200;

/** The kernel returns its table of sockets in pieces. A read can miss a row if other sockets close meanwhile. */
const socketTableReadsMax = 5;

/** The reason why proxies are not available on this machine, or null. */
export function proxiesMissing(): string | null {
  if (process.platform !== 'linux')
    return `the source of a connection is read from /proc, which needs Linux. This machine runs ${process.platform}`;
  return null;
}

/**
 * A proxy in front of each member, for machines without network namespaces. Unlike namespaces, proxies can also delay data. All
 * members use the same addresses. A proxy therefore identifies the sending member by the process that owns the other end of the
 * connection.
 *
 * Data on a cut link is buffered and continues once the link is restored. TCP has the same effect after packet loss.
 */
export class Proxies implements FaultyNetwork {
  readonly name = 'proxies';
  readonly kinds = ['cut', 'delay', 'loss'] as const;
  readonly #fraction: () => number;
  readonly #pids = new Map<number, number>();
  readonly #servers: Server[] = [];
  readonly #directions = new Set<ConnectionDirection>();
  readonly #receivedBytes = new Map<number, number>();
  #isClosed = false;
  #faults: readonly NetworkFault[] = [];

  /** `fraction` returns random numbers in [0, 1) that decide which data is lost. */
  constructor(fraction: () => number) {
    this.#fraction = fraction;
  }

  hostOf(): string {
    return '127.0.0.1';
  }

  launcherOf(): readonly string[] {
    return [];
  }

  async reachedBy(memberId: number, listen: string): Promise<string> {
    const [host, port] = [listen.slice(0, listen.lastIndexOf(':')), Number(listen.slice(listen.lastIndexOf(':') + 1))];
    const server = createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true }, (inward) => {
      void this.#accept(inward, memberId, { host, port });
    });
    this.#servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** The number of bytes that were sent to the listeners of a member. */
  bytesTo(memberId: number): number {
    return this.#receivedBytes.get(memberId) ?? 0;
  }

  started(memberId: number, pid: number): void {
    this.#pids.set(memberId, pid);
  }

  async set(faults: readonly NetworkFault[]): Promise<void> {
    this.#faults = faults;
    for (const direction of this.#directions) direction.changed();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const direction of this.#directions) direction.end();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  async #accept(inward: Socket, memberId: number, target: { readonly host: string; readonly port: number }): Promise<void> {
    const from = await this.#ownerOf(inward);
    if (this.#isClosed) return void inward.destroy();
    const outward = createConnection({ ...target, allowHalfOpen: true, noDelay: true });
    inward.on('data', ({ length }: Buffer) => this.#receivedBytes.set(memberId, this.bytesTo(memberId) + length));
    this.#join(inward, outward, { from, to: memberId });
    this.#join(outward, inward, { from: memberId, to: from });
    inward.resume();
  }

  #join(from: Socket, to: Socket, link: Link): void {
    const direction = new ConnectionDirection(from, to, {
      isCut: () => this.#faultsOn(link).some(({ kind }) => kind === 'cut'),
      delayMs: () => Math.max(0, ...this.#faultsOn(link).map((fault) => this.#delayOf(fault))),
    });
    this.#directions.add(direction);
    to.once('close', () => this.#directions.delete(direction));
  }

  #faultsOn(link: Link): NetworkFault[] {
    return this.#faults.filter(({ links }) => links.some(({ from, to }) => from === link.from && to === link.to));
  }

  #delayOf({ kind, delayMs = 0, lossPercent = 0 }: NetworkFault): number {
    if (kind === 'delay') return delayMs;
    return kind === 'loss' && this.#fraction() * 100 < lossPercent ? retransmitMs : 0;
  }

  /** The member whose process owns the other end of a connection. 0 if the process is a client. */
  async #ownerOf(inward: Socket): Promise<number> {
    const socket = `socket:[${await inodeOfSender(inward)}]`;
    for (const [id, pid] of this.#pids) if (holds(pid, socket)) return id;
    return 0;
  }
}

let tableRead: Promise<string> | null = null;

/** Connections share a read. It takes so long that members on a busy machine would otherwise time out and connect ever more often. */
function socketTable(): Promise<string> {
  return (tableRead ??= readFile('/proc/net/tcp', 'latin1').finally(() => (tableRead = null)));
}

/** The inode of the socket at the other end of a connection. Null if that end is closed. */
async function inodeOfSender({ remotePort = 0, localPort = 0 }: Socket): Promise<string | null> {
  // Connections to different addresses can have the same source port, so both ends must match.
  const [from, to] = [remotePort, localPort].map((port) => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`);
  for (let read = 0; read < socketTableReadsMax; read++) {
    const inode = new RegExp(`: ${from} ${to}(?: +\\S+){6} +([1-9]\\d*)`).exec(await socketTable())?.[1];
    if (inode !== undefined) return inode;
  }
  return null;
}

function holds(pid: number, link: string): boolean {
  try {
    return readdirSync(`/proc/${pid}/fd`).some((fd) => {
      try {
        return readlinkSync(`/proc/${pid}/fd/${fd}`) === link;
      } catch {
        // The file descriptor was closed while the directory was read.
        return false;
      }
    });
  } catch {
    // The process has exited.
    return false;
  }
}

interface Held {
  readonly dueMs: number;
  readonly bytes: Buffer | 'end';
}

/** One direction of a connection. All data arrives in order. */
class ConnectionDirection {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #link: { isCut(): boolean; delayMs(): number };
  #held: Held[] = [];
  #heldBytes = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(from: Socket, to: Socket, link: { isCut(): boolean; delayMs(): number }) {
    this.#from = from;
    this.#to = to;
    this.#link = link;
    from.on('data', (bytes: Buffer) => this.#receive(bytes));
    from.on('end', () => this.#receive('end'));
    // A real reset would not cross a cut link. The sender no longer exists in this case, so that its data is dropped.
    from.on('error', () => to.destroy());
    from.on('close', () => this.#flush());
    to.on('drain', () => this.#flush());
  }

  changed(): void {
    this.#flush();
  }

  end(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#from.destroy();
    this.#to.destroy();
  }

  #receive(bytes: Buffer | 'end'): void {
    const last = this.#held.at(-1);
    this.#held.push({ dueMs: Math.max(performance.now() + this.#link.delayMs(), last?.dueMs ?? 0), bytes });
    if (bytes !== 'end') this.#heldBytes += bytes.length;
    if (this.#heldBytes > heldBytesMax) this.#from.pause();
    this.#flush();
  }

  #flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    while (this.#held.length > 0 && !this.#link.isCut() && !this.#to.writableNeedDrain && !this.#to.destroyed) {
      const waitMs = this.#held[0]!.dueMs - performance.now();
      if (waitMs > 0) {
        this.#timer = setTimeout(() => this.#flush(), Math.ceil(waitMs));
        break;
      }
      const { bytes } = this.#held.shift()!;
      if (bytes === 'end') this.#to.end();
      else {
        this.#heldBytes -= bytes.length;
        this.#to.write(bytes);
      }
    }
    if (this.#heldBytes <= heldBytesMax && this.#from.isPaused()) this.#from.resume();
    if (this.#from.destroyed && this.#held.length === 0 && !this.#link.isCut()) this.#to.destroySoon();
  }
}
