/**
 * A client of the SDK with its credentials. The SDK keeps a token until it expires, even if Azure rejects it. The next call after a rejection
 * therefore uses a new client.
 */
export class RenewedClient<Client> {
  readonly #open: (onRejected: () => void) => Client;
  #client: Client | null = null;

  constructor(open: (onRejected: () => void) => Client) {
    this.#open = open;
  }

  get current(): Client {
    this.#client ??= this.#open(() => (this.#client = null));
    return this.#client;
  }
}
