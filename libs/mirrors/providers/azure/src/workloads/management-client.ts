import type { ReadCalls } from '@env-cli/outbox';

import { reasonOf } from '../failure.ts';
import type { AzureIdentityOptions } from '../identity.ts';
import { JsonClient } from '../json-client.ts';
import { unreadable } from '../pipeline.ts';
import { readCall } from '../sdk-call.ts';
import type { AzureSettings } from '../settings.ts';
import { managementHostOf } from './management-host.ts';

/** A request to Azure Resource Manager. */
export interface ManagementRequest {
  readonly method: 'GET' | 'POST' | 'PUT';
  /** The path below the resource group, such as `Microsoft.Web/sites/shop`. */
  readonly path: string;
  /** The version of the API, which each resource provider has for itself. */
  readonly version: string;
  readonly body?: object;
  readonly signal: AbortSignal;
}

/** Calls Azure Resource Manager for the resources of one resource group. The responses are plain JSON, so that no field of a resource gets lost. */
export class ManagementClient {
  readonly #host: string;
  readonly #scope: string;
  readonly #client: JsonClient;

  constructor(identity: AzureIdentityOptions, resourceGroup: string, settings: AzureSettings) {
    this.#host = managementHostOf(settings);
    this.#scope = `/subscriptions/${identity.subscriptionId}/resourceGroups/${encodeURIComponent(resourceGroup)}/providers/`;
    this.#client = new JsonClient(`https://${this.#host}`, identity, settings);
  }

  /** Returns the JSON object of the response. */
  send<T extends object>({ path, version, ...request }: ManagementRequest): Promise<T> {
    return this.#client.send(`https://${this.#host}${this.#scope}${path}?api-version=${version}`, request);
  }

  /** As {@link send}. Null: the resource does not exist. A missing resource group or subscription is an error. */
  async find<T extends object>(request: ManagementRequest): Promise<T | null> {
    try {
      return await this.send<T>(request);
    } catch (error) {
      if (['ResourceNotFound', 'NotFound'].includes(reasonOf(error))) return null;
      throw error;
    }
  }

  /** All resources of a kind in the resource group. Each page is a call. */
  async *list<T>(path: string, version: string, calls: ReadCalls): AsyncGenerator<T> {
    let url: string | undefined = `https://${this.#host}${this.#scope}${path}?api-version=${version}`;
    while (url !== undefined) {
      const at: string = url;
      const page: Page<T> = await readCall(calls, `listing ${path}`, (signal) => this.#page(at, signal));
      yield* page.value;
      url = page.nextLink;
    }
  }

  async #page<T>(url: string, signal: AbortSignal): Promise<Page<T>> {
    const { value, nextLink } = await this.#client.send<Partial<Page<T>>>(url, { method: 'GET', signal });
    // An incomplete list would look like deleted workloads. The token belongs to this host.
    if (!Array.isArray(value) || (nextLink && new URL(nextLink).host !== this.#host)) throw unreadable();
    return { value, ...(nextLink ? { nextLink } : {}) };
  }
}

interface Page<T> {
  readonly value: readonly T[];
  readonly nextLink?: string;
}
