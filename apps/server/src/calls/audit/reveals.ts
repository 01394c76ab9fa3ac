import type { CallContext } from '../admission/call-context.ts';
import type { RevocationLag } from '../rights/revocation-lag.ts';
import type { Audit } from './audit.ts';
import { callerIn } from './caller.ts';

/** Receives each environment whose secrets a response shows. */
export interface Reveals {
  /**
   * Called before a secret is written into a response. Throws `Refused` if it must not be revealed without a record, or if the member
   * may not know revoked rights. `variables` are the secrets, if the caller selected some.
   */
  add(namespace: string, environment: string, revision: number, variables?: readonly string[]): void;
  /** Called after `add` for each environment that defines the secret or one of its parts. */
  addOrigin(origin: string): void;
}

/** Records the secrets that a client receives. */
export class ClientReveals implements Reveals {
  readonly #audit: Audit;
  readonly #context: CallContext;
  readonly #lag: RevocationLag;
  #caller: ReturnType<typeof callerIn> | null = null;
  #namespace = '';
  #environment = '';
  #revision = 0;
  #variables: readonly string[] | undefined;
  /** The recorded origins of the last environment. */
  #origins: string[] | null = null;

  constructor(audit: Audit, context: CallContext, lag: RevocationLag) {
    this.#lag = lag;
    this.#audit = audit;
    this.#context = context;
  }

  add(namespace: string, environment: string, revision: number, variables?: readonly string[]): void {
    // Most environments contain several secrets.
    if (
      environment === this.#environment &&
      revision === this.#revision &&
      namespace === this.#namespace &&
      variables === this.#variables
    )
      return;
    this.#lag.require();
    this.#audit.require();
    this.#caller ??= callerIn(this.#context);
    const { principal, proof, address, method } = this.#caller;
    const environments = [environment];
    this.#audit.record({
      principal,
      proof,
      address,
      method,
      verb: 'reveal',
      namespace,
      environments,
      variables,
      revision,
      outcome: 'allowed',
    });
    this.#namespace = namespace;
    this.#environment = environment;
    this.#revision = revision;
    this.#variables = variables;
    this.#origins = null;
  }

  /** Starts the next response of a stream, which has its own records. */
  restart(): this {
    this.#environment = '';
    return this;
  }

  addOrigin(origin: string): void {
    if (origin === this.#environment || this.#origins?.includes(origin)) return;
    (this.#origins ??= []).push(origin);
    const { principal, proof, address, method } = this.#caller!;
    this.#audit.record({
      principal,
      proof,
      address,
      method,
      verb: 'reveal',
      namespace: this.#namespace,
      environments: [origin],
      object: `through ${this.#environment}`,
      outcome: 'allowed',
    });
  }
}
