import { randomBytes, timingSafeEqual } from 'node:crypto';

import { refusal } from '../failure.ts';
import type { Exchange } from '../listener/exchange.ts';
import type { Login, LoginState } from './login.ts';

const randomKey = (): string => randomBytes(32).toString('base64url');

function isSame(given: string, expected: string): boolean {
  return Buffer.byteLength(given) === expected.length && timingSafeEqual(Buffer.from(given), Buffer.from(expected));
}

const next = "Open the last link that 'env-cli console' has printed";

/** The login of `env-cli console`. Other users of the machine reach its port, so each call needs a key, which a one-time code buys. */
export class CodeLogin implements Login {
  readonly actions: Login['actions'] = { code: (_exchange, field) => this.#redeem(field('code')) };
  readonly #onUsed: () => void;
  readonly #key = randomKey();
  #code = randomKey();

  /** `onUsed` is called when {@link code} has changed. */
  constructor(onUsed: () => void) {
    this.#onUsed = onUsed;
  }

  get code(): string {
    return this.#code;
  }

  stateOf(exchange: Exchange): LoginState {
    return { mode: 'local', loggedIn: isSame(exchange.header('x-env-cli') ?? '', this.#key), issuers: [] };
  }

  credentialsOf(exchange: Exchange): null {
    if (!this.stateOf(exchange).loggedIn) throw refusal('UNIDENTIFIED', `the request lacks the key of this console. ${next}`);
    return null;
  }

  #redeem(code: string): object {
    if (!isSame(code, this.#code)) throw refusal('LOGIN_FAILED', `the link was already used, or is from an earlier run. ${next}`);
    this.#code = randomKey();
    this.#onUsed();
    return { key: this.#key };
  }
}
