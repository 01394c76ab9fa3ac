import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

const host = '127.0.0.1';
/** Bytes on the way in one direction of a connection. */
const heldBytesMax = 8 * 2 ** 20;

/** Relays on this machine that delay and cut the connections between regions. */
export class RegionLinks {
  readonly #delayMs: () => number;
  readonly #servers: Server[] = [];
  /** With the regions at both ends. */
  readonly #sockets = new Map<Socket, readonly string[]>();
  readonly #cut = new Set<string>();

  /** `delayMs` returns the time that the next chunk needs in one direction. Chunks keep their order. */
  constructor(delayMs: () => number) {
    this.#delayMs = delayMs;
  }

  /** Returns the address at which the region `from` reaches a port of the region `to`. Each connection reads the port again. */
  async open(link: { readonly from: string; readonly to: string; readonly port: number }): Promise<string> {
    const { from, to } = link;
    const server = createServer({ noDelay: true }, (inward) => {
      if (this.#cut.has(from) || this.#cut.has(to)) inward.destroy();
      else this.#join(inward, connect({ host, port: link.port, noDelay: true }), [from, to]);
    });
    this.#servers.push(server);
    await once(server.listen(0, host), 'listening');
    return `${host}:${(server.address() as AddressInfo).port}`;
  }

  /** Closes and refuses all connections of a region. The data on their way is lost. */
  cut(region: string): void {
    this.#cut.add(region);
    for (const [socket, regions] of this.#sockets) if (regions.includes(region)) socket.destroy();
  }

  heal(): void {
    this.#cut.clear();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  #join(inward: Socket, outward: Socket, regions: readonly string[]): void {
    for (const socket of [inward, outward]) {
      this.#sockets.set(socket, regions);
      socket.on('error', () => undefined).once('close', () => this.#sockets.delete(socket));
      relay(socket, socket === inward ? outward : inward, this.#delayMs);
    }
  }
}

function relay(from: Socket, to: Socket, delayMs: () => number): void {
  /** Null stands for the end of the connection. */
  const held: { readonly dueMs: number; readonly bytes: Buffer | null }[] = [];
  let heldBytes = 0;
  const flush = (): void => {
    while (held.length > 0 && held[0]!.dueMs <= performance.now()) {
      const { bytes } = held.shift()!;
      if (bytes === null) to.destroySoon();
      else to.write(bytes, () => (heldBytes -= bytes.length) <= heldBytesMax && from.resume());
    }
    if (held.length > 0) setTimeout(flush, Math.max(1, held[0]!.dueMs - performance.now())).unref();
  };
  const hold = (bytes: Buffer | null): void => {
    heldBytes += bytes?.length ?? 0;
    if (heldBytes > heldBytesMax) from.pause();
    if (held.push({ dueMs: performance.now() + delayMs(), bytes }) === 1) flush();
  };
  from.on('data', hold).once('close', () => hold(null));
}
