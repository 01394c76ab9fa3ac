import { create, type DescMethod, fromBinary, type MessageInitShape, type MessageShape, toBinary } from '@bufbuild/protobuf';
import { Consistency, type Environment, Environments, type GetResponse, type View } from '@env-cli/wire';

import type { Backend, Caller } from '../backend.ts';
import { Failure, followingOffers, refusal } from '../failure.ts';
import type { Exchange } from '../listener/exchange.ts';

/** Clients of Vault need some token. A program that is tricked into fetching a URL sends none. */
const trialToken = 'trial';

const emptyResponse = {
  request_id: '',
  lease_id: '',
  renewable: false,
  lease_duration: 0,
  data: null,
  warnings: null,
  auth: null,
};

/** A request of a client of Vault. It makes ordinary calls with the rights of its token. */
export class VaultRequest {
  readonly exchange: Exchange;
  readonly method: string | undefined;
  /** The part after `/v1/`, without a final slash. */
  readonly path: string;
  readonly namespace: string;
  /** A login replaces it with the token in its body. */
  token: string;
  /** The region that serves all further reads, because revisions and page tokens are valid only there. Undefined for this one. */
  #home: string | undefined;
  readonly #backend: Backend;
  readonly #isEncrypted: boolean;
  /** Size of the last binary response, which counts as buffered. */
  #bytes = 0;

  constructor(exchange: Exchange, backend: Backend, isEncrypted: boolean) {
    this.exchange = exchange;
    this.method = exchange.request.method;
    this.path = exchange.path.slice('/v1/'.length).replaceAll(/%2F/gi, '/').replace(/\/$/, '');
    this.namespace = exchange.header('x-vault-namespace')?.replaceAll(/^\/|\/$/g, '') ?? '';
    this.token = tokenOf(exchange);
    this.#backend = backend;
    this.#isEncrypted = isEncrypted;
  }

  async call<M extends DescMethod>(method: M, request: MessageInitShape<M['input']>): Promise<MessageShape<M['output']>> {
    const { exchange } = this;
    exchange.signal.throwIfAborted();
    const call = { method, caller: this.#caller(), deadlineMs: Infinity, signal: exchange.signal };
    const response = await this.#backend.unary(call, toBinary(method.input, create<M['input']>(method.input, request)));
    exchange.hold(-this.#bytes);
    this.#bytes = response.length;
    exchange.reserve(response.length);
    return exchange.convert(response.length, (step) => step(() => fromBinary<M['output']>(method.output, response)));
  }

  /** Like {@link call}, but reads at the home if this region has no copy and offers to forward the call. */
  read<M extends DescMethod>(
    method: M,
    requestFor: (home: string | undefined) => MessageInitShape<M['input']>,
  ): Promise<MessageShape<M['output']>> {
    return followingOffers((home) => this.call(method, requestFor((this.#home = home))), this.#home);
  }

  async environment(name: string, view: View, revision = 0n): Promise<Environment> {
    const { namespace } = this;
    const get = (consistency: Consistency): Promise<GetResponse> =>
      this.read(Environments.method.get, (home) => ({ namespace, name, options: { view, revision, home, consistency } }));
    try {
      return (await get(Consistency.UNSPECIFIED)).environment!;
    } catch (error) {
      if (!(error instanceof Failure) || error.info?.reason !== 'ENVIRONMENT_NOT_FOUND') throw error;
      // With eventual reads as its default, a member that is behind would report a new environment as absent.
      return (await get(Consistency.STRONG)).environment!;
    }
  }

  async respond(fields: { readonly data?: object; readonly auth?: object; readonly warnings?: string[] }): Promise<void> {
    const { exchange } = this;
    const body = await exchange.convert(this.#bytes, (step) => step(() => JSON.stringify({ ...emptyResponse, ...fields })));
    exchange.hold(Buffer.byteLength(body) - this.#bytes);
    exchange.respond(200, { 'content-type': 'application/json' }, body);
  }

  #caller(): Caller {
    const { token, exchange } = this;
    if (!this.#isEncrypted) {
      if (token === trialToken) return exchange.caller;
      throw refusal('TOKEN_UNENCRYPTED', `this member has no TLS, so it accepts no access tokens. Use the token "${trialToken}"`);
    }
    // The gate would ignore a malformed token, and use the certificate of the connection.
    if (token === '')
      throw refusal('UNIDENTIFIED', 'the request has no token. Send one of env-cli or of an issuer in X-Vault-Token');
    if (/[^!-~]/.test(token)) throw refusal('TOKEN_REJECTED', 'the token contains spaces or special characters. Copy it again');
    return { ...exchange.caller, authorization: `Bearer ${token}` };
  }
}

/** As in Vault, its own header has precedence. */
function tokenOf(exchange: Exchange): string {
  const own = exchange.header('x-vault-token') ?? '';
  return own === '' ? (/^Bearer +(.*)$/i.exec(exchange.caller.authorization ?? '')?.[1] ?? '') : own;
}
