import { numberOf } from '../encoding/numbers.ts';

/** The freshness fields of a response header. */
interface HeaderToken {
  readonly revision: bigint;
  readonly token: string;
}

/**
 * Stores the newest read token that a client has received.
 *
 * A token is opaque, but its header also has the revision of the state: a higher revision is a later state. Two states with the
 * same revision can still differ, because mirrors and sessions do not create revisions. In that case, the store takes the token
 * of a change. It takes the token of a read only if the read started after the stored token was received.
 */
export class TokenStore {
  #token: string;
  #revision = -1;
  #generation = 0;

  /** `token`: the initial token; empty for none. */
  constructor(token = '') {
    this.#token = token;
  }

  /** The newest token; empty if there is none yet. */
  get token(): string {
    return this.#token;
  }

  /** Increases with each stored token. Pass the value from before a read to {@link TokenStore.observe}. */
  get generation(): number {
    return this.#generation;
  }

  /** Stores the token of a response if it is newer. `began`: the generation when the read was sent; null for a change. */
  observe(header: HeaderToken, began: number | null): void {
    const revision = numberOf(header.revision);
    if (header.token === '' || header.token === this.#token || revision < this.#revision) return;
    if (revision === this.#revision && began !== null && began < this.#generation) return;
    this.#token = header.token;
    this.#revision = revision;
    this.#generation++;
  }

  /** Removes a token that the cluster rejected. Has no effect if a newer token is stored. */
  drop(token: string): void {
    if (token !== this.#token) return;
    this.#token = '';
    this.#revision = -1;
    this.#generation++;
  }
}
