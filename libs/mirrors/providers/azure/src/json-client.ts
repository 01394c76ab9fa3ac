import {
  bearerTokenAuthenticationPolicy,
  createHttpHeaders,
  createPipelineFromOptions,
  createPipelineRequest,
  type HttpClient,
  type Pipeline,
  RestError,
} from '@azure/core-rest-pipeline';

import { credentialOf } from './credentials.ts';
import type { AzureIdentityOptions } from './identity.ts';
import { clientOptionsOf, unreadable } from './pipeline.ts';
import { RenewedClient } from './renewed-client.ts';
import type { AzureSettings } from './settings.ts';
import { transportOf } from './transport.ts';

/** A request with its complete URL. */
export interface JsonRequest {
  readonly method: 'GET' | 'POST' | 'PUT';
  readonly body?: object;
  readonly signal: AbortSignal;
}

/** Calls a REST API of Azure. The responses are plain JSON, so that no field of a resource gets lost. */
export class JsonClient {
  readonly #pipelines: RenewedClient<Pipeline>;
  readonly #http: HttpClient;

  /** `resource` is the URL for which Azure issues the tokens. */
  constructor(resource: string, identity: AzureIdentityOptions, settings: AzureSettings) {
    this.#http = transportOf(settings).httpClient;
    this.#pipelines = new RenewedClient((onRejected) => {
      const { additionalPolicies, retryOptions, proxyOptions } = clientOptionsOf(settings, onRejected);
      const pipeline = createPipelineFromOptions({ retryOptions, proxyOptions });
      const scopes = `${resource}/.default`;
      pipeline.addPolicy(bearerTokenAuthenticationPolicy({ credential: credentialOf(identity, settings), scopes }));
      for (const { policy } of additionalPolicies) pipeline.addPolicy(policy, { afterPhase: 'Sign' });
      return pipeline;
    });
  }

  /** Returns the JSON object of the response. Rejects with an error of the SDK. */
  async send<T extends object>(url: string, { method, body, signal }: JsonRequest): Promise<T> {
    const request = createPipelineRequest({
      url,
      method,
      headers: createHttpHeaders({ accept: 'application/json', 'content-type': 'application/json' }),
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      abortSignal: signal,
    });
    const response = await this.#pipelines.current.sendRequest(this.#http, request);
    const { status, bodyAsText } = response;
    // The message of Azure can quote a value.
    if (status >= 300) throw new RestError(`HTTP ${status}`, { statusCode: status, request, response });
    const parsed: unknown = JSON.parse(bodyAsText || 'null');
    if (typeof parsed !== 'object' || parsed === null) throw unreadable();
    return parsed as T;
  }
}
