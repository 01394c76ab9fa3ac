import { type CancellablePromise, type ClientOptions, grpc } from 'google-gax';

import { abortable } from './abortable.ts';
import { credentialsOf, noCredentials } from './credentials.ts';
import { endpointOf, type GoogleService } from './endpoint.ts';
import { codeOf, credentialsError, type Precondition, targetErrorOf, unauthenticated, unknown } from './failure.ts';
import type { GoogleSettings } from './google-settings.ts';
import type { GooglePlace } from './google-target.ts';
import { callMsMax } from './stores.ts';

/** The parts of a client of the SDK that this module uses. */
interface SdkClient {
  initialize(): Promise<unknown>;
  readonly innerApiCalls: Readonly<Record<string, unknown>>;
  close(): Promise<void>;
}

/** A method of `innerApiCalls`. Its result is a list that starts with the response. */
type InnerCall = (request: object, options: object) => CancellablePromise<readonly unknown[]>;

export interface ConnectionOptions {
  readonly service: GoogleService;
  readonly place: GooglePlace;
  readonly settings: GoogleSettings;
  readonly client: new (options: ClientOptions) => SdkClient;
}

/** One call to Google. */
export interface GoogleCall {
  /** A method of the service, such as `getSecret`. */
  readonly method: string;
  readonly request: object;
  /** The field of the request that names its resource. Google routes calls by it. */
  readonly routing: Readonly<Record<string, string>>;
  /** Names the call in error messages. */
  readonly doing: string;
  /** Whether the response is one page of a list. */
  readonly isPage?: true;
  /** gRPC codes that the caller handles. */
  readonly expected?: readonly number[];
  /** The meaning of FAILED_PRECONDITION. Defaults to a change by another program. */
  readonly precondition?: Precondition;
}

/** The response of a call, or an expected code. */
export type Outcome<Response> =
  { readonly code: 0; readonly response: Response } | { readonly code: number; readonly response: null };

/**
 * A client of the SDK with the credentials of a mirror.
 *
 * It uses `innerApiCalls`, and not the public methods of the client, for these reasons:
 * - The public methods write requests, and therefore values, to the log if GOOGLE_SDK_NODE_LOGGING is set.
 * - They cause an unhandled rejection if there are no credentials, which would end the member.
 * - Their calls cannot be cancelled.
 */
export class Connection {
  readonly #options: ConnectionOptions;
  #client: Promise<SdkClient> | null = null;

  constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  /** Makes one attempt of a call. Rejects with a `TargetError`, except for expected codes. */
  async attempt<Response>(call: GoogleCall, signal: AbortSignal): Promise<Outcome<Response>> {
    try {
      return { code: 0, response: (await this.#call(call, signal)) as Response };
    } catch (error) {
      const code = codeOf(error);
      // The next attempt reads the credentials again, because they can have been replaced.
      if (code === unauthenticated || code === unknown) await this.close();
      if (code !== null && call.expected?.includes(code) === true) return { code, response: null };
      throw targetErrorOf(error, call.doing, call.precondition);
    }
  }

  async close(): Promise<void> {
    const client = this.#client;
    this.#client = null;
    // The call that opened the client has reported its failure. A client that cannot be closed is not used again.
    await client?.then((open) => open.close()).catch(() => {});
  }

  async #call({ method, request, routing, doing, isPage }: GoogleCall, signal: AbortSignal): Promise<unknown> {
    const client = await abortable(this.#connected(), signal, doing);
    const running = (client.innerApiCalls[method] as InnerCall)(request, {
      timeout: callMsMax,
      // The mirror worker decides about retries. `maxRetries: 0` is not enough: it hides the code of the first failure.
      retry: { retryCodes: [], backoffSettings: {} },
      otherArgs: { headers: { 'x-goog-request-params': new URLSearchParams(routing).toString() } },
      autoPaginate: false,
    });
    const cancel = () => running.cancel();
    signal.addEventListener('abort', cancel, { once: true });
    if (signal.aborted) cancel();
    try {
      // A page follows its entries and the request for the next page.
      return (await running)[isPage === true ? 2 : 0];
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  }

  #connected(): Promise<SdkClient> {
    this.#client ??= this.#connect().catch((error: unknown) => {
      this.#client = null;
      throw credentialsError(error, 'reading the credentials', this.#options.settings.credentialsFile);
    });
    return this.#client;
  }

  async #connect(): Promise<SdkClient> {
    const { client: Client, service, place, settings } = this.#options;
    const endpoint = endpointOf(service, place, settings.env);
    const isEmulator = endpoint?.isEmulator === true;
    const client = new Client({
      auth: isEmulator ? noCredentials() : await credentialsOf(place, settings),
      ...(endpoint === null ? {} : { apiEndpoint: endpoint.host, port: endpoint.port }),
      ...(isEmulator ? { sslCreds: grpc.credentials.createInsecure() } : {}),
    });
    await client.initialize();
    return client;
  }
}
