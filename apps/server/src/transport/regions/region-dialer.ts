import { setMaxListeners } from 'node:events';
import {
  type Destination,
  memberFailed,
  type Received,
  RegionError,
  type RegionErrorCode,
  type RegionNetwork,
} from '@env-cli/federation';
import { isInside, regionLimits } from '@env-cli/regions';
import { frameOf } from './frames.ts';
import { type Dial, RegionConnection } from './region-connection.ts';

/** After these failures, another member of the region can succeed. */
const memberFailures: ReadonlySet<RegionErrorCode> = new Set(['unreached', 'unavailable', 'certificate', 'rejected']);

export interface DialerParts extends Pick<Dial, 'tls' | 'checkMs'> {
  /** Replaces the addresses of these regions. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
}

interface Dialed {
  readonly opening: Promise<RegionConnection>;
  opened?: RegionConnection;
}

interface Route {
  readonly connection: RegionConnection;
  readonly address: string;
  readonly turn: number;
}

/** A member has one connection for each purpose to another region. */
type Purpose = 'calls' | 'feeds' | 'confirmations';

/** Chooses an address and a connection for each call. It never sends a request twice. */
export class RegionDialer implements RegionNetwork {
  readonly #parts: DialerParts;
  readonly #connections = new Map<string, Dialed>();
  /** For each region, a counter that selects the preferred address. */
  readonly #turns = new Map<string, number>();
  readonly #closed = new AbortController();

  constructor(parts: DialerParts) {
    this.#parts = parts;
    setMaxListeners(0, this.#closed.signal);
  }

  async *call(to: Destination, method: string, request: unknown, signal: AbortSignal): AsyncGenerator<Received> {
    const frame = frameOf(request);
    // Feeds have their own connection, so that no other call waits behind their backlog.
    const purpose = method === 'feed' || method === 'shared' ? 'feeds' : 'calls';
    const { connection: common, address, turn } = await unlessAborted(this.#connect(to, purpose), to, signal);
    const connection = (method === 'confirm' ? this.#forConfirmations(to, address) : null) ?? common;
    // The next confirmation needs this connection to find its address.
    common.markUsed();
    let hasFailed = false;
    try {
      yield* connection.call(method, frame, signal, to.isRepeatable ?? false);
    } catch (error) {
      hasFailed = !signal.aborted && error instanceof RegionError && memberFailures.has(error.code);
      throw error;
    } finally {
      if (hasFailed || signal.reason === memberFailed) {
        this.#failed(to, turn);
        // Behind a load balancer, only a new connection can reach another member.
        connection.retire();
        common.retire();
      }
    }
  }

  close(): void {
    this.#closed.abort();
  }

  /**
   * Tries each address once, and takes the first connection. A silent address delays the next one by half a check. It continues after
   * the caller has given up, so that the next call finds a connection.
   */
  async #connect(to: Destination, purpose: Purpose): Promise<Route> {
    const { name } = to;
    const addresses = this.#addressesOf(to);
    const first = this.#turns.get(name) ?? 0;
    const found = Promise.withResolvers<Route>();
    const attempts: Promise<void>[] = [];
    let failure = RegionError.withNextStep('invalid', `the address of the region ${name} is unknown. Name it as HOST:PORT`);
    let route: Route | void = undefined;
    const onFailure = (error: unknown): void => {
      if (!(error instanceof RegionError)) found.reject(error);
      else if (failure.code !== 'certificate') failure = error;
    };
    for (let turn = first; route === undefined && turn < first + addresses.length; turn++) {
      const attempt = this.#routeAt({ ...to, addresses }, turn, purpose).then(found.resolve, onFailure);
      attempts.push(attempt);
      route = await waitAtMost(Promise.race([found.promise, attempt]), this.#parts.checkMs / 2);
    }
    route ??= await Promise.race([found.promise, Promise.all(attempts).then(() => undefined)]);
    if (route === undefined)
      throw new RegionError(failure.code, failure.message, { isUnsent: true, namesNextStep: failure.namesNextStep });
    if (route.turn > first) this.#failed(to, route.turn - 1);
    return route;
  }

  async #routeAt(to: Destination, turn: number, purpose: Purpose): Promise<Route> {
    const address = to.addresses[turn % to.addresses.length]!;
    const connection = await this.#connectionTo(to, address, purpose).opening;
    if (isInside(to, connection.peer)) return { connection, address, turn };
    throw new RegionError(
      'certificate',
      `the certificate of the region ${to.name} does not have the jurisdiction ${to.stay.join(' or ')}`,
    );
  }

  /**
   * A lost packet delays all calls of its connection, so strong reads and writes use different ones. Returns null until the connection
   * would report a silent member. No read waits for its handshake.
   */
  #forConfirmations(to: Destination, address: string): RegionConnection | null {
    const { opened } = this.#connectionTo({ ...to, addresses: this.#addressesOf(to) }, address, 'confirmations');
    return opened?.reportsSilence() === true && isInside(to, opened.peer) ? opened : null;
  }

  #addressesOf({ name, addresses }: Destination): readonly string[] {
    return this.#parts.addresses.get(name) ?? addresses;
  }

  #connectionTo(to: Destination, address: string, purpose: Purpose): Dialed {
    const { name, addresses } = to;
    const key = `${name} ${address} ${purpose}`;
    const known = this.#connections.get(key);
    if (known !== undefined && known.opened?.takesCalls !== false) return known;
    const onSilent = (connection: RegionConnection): void => {
      const turn = this.#turns.get(name) ?? 0;
      if (addresses[turn % addresses.length] === address) this.#failed(to, turn);
      // A feed continues at any member. Other running calls can be writes, whose outcome would become unknown.
      if (purpose === 'feeds') connection.destroy();
      else connection.retire();
    };
    const entry: Dialed = {
      opening: RegionConnection.open({ ...this.#parts, name, address, signal: this.#closed.signal, onSilent }),
    };
    const forget = (): boolean => this.#connections.get(key) === entry && this.#connections.delete(key);
    this.#connections.set(key, entry);
    entry.opening.then((connection) => (entry.opened = connection).closed).then(forget, forget);
    return entry;
  }

  /** Calls that fail together advance the counter once. */
  #failed({ name }: Destination, turn: number): void {
    if (this.#turns.size > regionLimits.knownRegionsMax) this.#turns.clear();
    this.#turns.set(name, Math.max(turn + 1, this.#turns.get(name) ?? 0));
  }
}

function waitAtMost<T>(work: Promise<T>, ms: number): Promise<T | void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, ms);
    void work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

function unlessAborted<T>(work: Promise<T>, { name }: Destination, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void =>
      reject(new RegionError('unreached', `there is no connection to the region ${name} yet`, { isUnsent: true }));
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
