import { Agent, type AgentOptions } from 'node:http';

import { diagnosisOf, type FailedCall } from './diagnosis.ts';
import { Exchange } from './exchange.ts';
import type { HttpError, TlsSettingNames } from './http-error.ts';
import type { HttpRequest, HttpResponse } from './messages.ts';
import { destinationOf, type Proxy, type ProxyEnvironment, proxyFor } from './proxy.ts';
import { TunnelAgent } from './tunnel-agent.ts';

export interface HttpClientOptions {
  /** The variables that name the proxies, usually `process.env`. With `{}`, no call uses a proxy. */
  readonly env: ProxyEnvironment;
  /** Connections to one server. Further calls wait. Defaults to no limit, for callers that limit their calls. */
  readonly connectionsMax?: number;
  /** Time after which an unused connection is closed. Defaults to 4 seconds, because most servers close theirs later. */
  readonly idleMsMax?: number;
  readonly names?: TlsSettingNames;
}

/** The client for all outgoing HTTP calls. It follows no redirect and repeats no call. Unused connections do not keep a process alive. */
export class HttpClient {
  readonly #env: ProxyEnvironment;
  readonly #names: TlsSettingNames;
  readonly #agentOptions: AgentOptions;
  /** By `https`, `http`, or the URL of a proxy for calls without TLS. */
  readonly #agents = new Map<string, Agent>();

  constructor({ env, connectionsMax = Infinity, idleMsMax = 4_000, names = {} }: HttpClientOptions) {
    this.#env = env;
    this.#names = names;
    this.#agentOptions = { keepAlive: true, maxSockets: connectionsMax, timeout: idleMsMax };
  }

  /** Returns the response, with any status. Rejects with an {@link HttpError} if there is no complete response. */
  async send(request: HttpRequest): Promise<HttpResponse> {
    return await this.#exchangeOf(request).complete();
  }

  /** Like {@link send}, but returns when the headers have arrived. The caller must iterate over the body; leaving the loop ends the call. */
  async open(request: HttpRequest): Promise<HttpResponse<AsyncIterable<Buffer>>> {
    return await this.#exchangeOf(request).start();
  }

  /** The agent with which the SDK of a vendor reaches a URL. The agent of one `https://` URL is right for all of them. */
  agentFor(url: string | URL): Agent {
    const target = urlOf(url);
    return this.#agentOf(target, target.protocol === 'https:' ? null : proxyFor(target, this.#env));
  }

  /** Explains an error of Node.js that an SDK got with {@link agentFor}. */
  explain(error: unknown, url: string | URL): HttpError {
    const target = urlOf(url);
    try {
      return diagnosisOf(error, this.#callOf(target, proxyFor(target, this.#env), false));
    } catch (invalidProxy) {
      return invalidProxy as HttpError;
    }
  }

  /** Closes all connections, which ends running calls. */
  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }

  #exchangeOf(request: HttpRequest): Exchange {
    const url = urlOf(request.url);
    const proxy = request.socketPath === undefined ? proxyFor(url, this.#env) : null;
    return new Exchange(request, url, this.#callOf(url, proxy, Boolean(request.tls?.cert)), this.#agentOf(url, proxy));
  }

  #callOf(url: URL, proxy: Proxy | null, hasClientCertificate: boolean): FailedCall {
    return { host: destinationOf(url).host, proxy, hasClientCertificate, names: this.#names };
  }

  #agentOf({ protocol }: URL, proxy: Proxy | null): Agent {
    const isSecure = protocol === 'https:';
    const key = isSecure ? 'https' : (proxy?.url.href ?? 'http');
    const agent =
      this.#agents.get(key) ??
      (isSecure
        ? new TunnelAgent(this.#env, this.#agentOptions)
        : new Agent({ ...this.#agentOptions, ...(proxy !== null && { proxyEnv: { http_proxy: proxy.url.href } }) }));
    this.#agents.set(key, agent);
    return agent;
  }
}

function urlOf(url: string | URL): URL {
  return typeof url === 'string' ? new URL(url) : url;
}
