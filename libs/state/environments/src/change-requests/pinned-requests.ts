import type { ChangeRequest } from './change-request.ts';

/** What decides whether a request is outdated. */
export type PinnedRequest = Pick<
  ChangeRequest,
  'number' | 'namespace' | 'targets' | 'pins' | 'protectionsHash' | 'federationVersion'
>;

/** The open requests that are not outdated. The state machine keeps them in memory, so that a write reads no row to find its requests. */
export class PinnedRequests {
  readonly #byNumber = new Map<number, PinnedRequest>();
  readonly #byEnvironment = new Map<string, Set<PinnedRequest>>();

  get isEmpty(): boolean {
    return this.#byNumber.size === 0;
  }

  all(): Iterable<PinnedRequest> {
    return this.#byNumber.values();
  }

  /** Undefined if no request has a pin on the environment. */
  on(namespace: string, environment: string): Iterable<PinnedRequest> | undefined {
    return this.#byEnvironment.get(`${namespace} ${environment}`);
  }

  add({ number, namespace, targets, pins, protectionsHash, federationVersion }: PinnedRequest): void {
    // The arrays are views that are valid only during their transaction.
    const request = {
      number,
      namespace,
      targets,
      pins: pins.map((pin) => (pin.kind === 'variable-has-text' ? { ...pin, hash: Uint8Array.from(pin.hash) } : pin)),
      protectionsHash: Uint8Array.from(protectionsHash),
      federationVersion,
    };
    this.#byNumber.set(number, request);
    for (const key of keysOf(request)) this.#byEnvironment.set(key, (this.#byEnvironment.get(key) ?? new Set()).add(request));
  }

  remove(number: number): void {
    const request = this.#byNumber.get(number);
    if (request === undefined) return;
    this.#byNumber.delete(number);
    for (const key of keysOf(request)) {
      const others = this.#byEnvironment.get(key)!;
      others.delete(request);
      if (others.size === 0) this.#byEnvironment.delete(key);
    }
  }
}

function keysOf({ namespace, pins }: PinnedRequest): Set<string> {
  return new Set(pins.map(({ environment }) => `${namespace} ${environment}`));
}
