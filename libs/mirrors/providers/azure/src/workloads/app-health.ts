import { type ReadCalls, TargetDenial, TargetError } from '@env-cli/outbox';
import type { WorkloadRollout } from '@env-cli/provider-common';

import { readCall } from '../sdk-call.ts';
import type { ManagementClient } from './management-client.ts';
import { unchecked } from './rollout-watch.ts';

/** The version of `@azure/arm-appservice` 19, whose types describe the fields of sites, settings and instances. */
export const appServiceVersion = '2025-05-01';
/** The version with which the Azure CLI reads `siteStatus` (Azure/azure-cli#33673). */
const statusVersion = '2024-11-01';

/** The default of `WEBSITES_CONTAINER_START_TIME_LIMIT`, in milliseconds. */
export const startMsMax = 230_000;

/** The fields of the type `Site` that are needed here. */
export interface Site {
  readonly name: string;
  /** `reserved` is true for an app on Linux. */
  readonly properties?: { readonly state?: string; readonly reserved?: boolean };
}

/** The fields of the type `WebAppInstanceStatusCollection` that are needed here. */
interface Instances {
  readonly value?: readonly { readonly properties?: { readonly state?: 'READY' | 'STOPPED' | 'UNKNOWN' } }[];
}

/** An instance in `siteStatus`. The text of its error can quote a value. */
interface InstanceStart {
  readonly state?: string;
  readonly lastError?: string;
}

/** Reads whether one app or slot runs. Azure reports the start of a program only on Linux. */
export class AppHealth {
  readonly #client: ManagementClient;
  readonly #app: { readonly name: string; readonly path: string };
  readonly #calls: ReadCalls;

  constructor(client: ManagementClient, app: { readonly name: string; readonly path: string }, calls: ReadCalls) {
    this.#client = client;
    this.#app = app;
    this.#calls = calls;
  }

  /** `canWait`: an instance that shows neither a start nor a failure still has time for one. */
  async rolloutOf(site: Site | null, canWait: boolean): Promise<WorkloadRollout> {
    if (site?.properties?.state === 'Stopped') return unchecked('it is stopped');
    const starts = site?.properties?.reserved === true ? await this.#starts() : 'Azure reports the start of an app only on Linux';
    if (typeof starts === 'string') return this.#withoutStarts(starts);
    const started = starts.filter(({ state }) => state === 'Started').length;
    const progress = `${started} of ${starts.length} instances have started`;
    if (started === starts.length) return { state: 'healthy', progress };
    if (canWait || starts.some(isStartingOrFailed)) return { state: 'progressing', progress };
    return this.#withoutStarts(`${progress}, and Azure reports no failure`);
  }

  /** The instances of an app on Linux, or the reason why Azure shows none. */
  async #starts(): Promise<readonly InstanceStart[] | string> {
    try {
      const starts = (await this.#read<{ readonly properties?: unknown }>('siteStatus', statusVersion))?.properties;
      return Array.isArray(starts) && starts.length > 0 ? starts : 'Azure reports no start of an instance';
    } catch (error) {
      // Deliveries do not need this permission.
      if (error instanceof TargetDenial) return `the identity lacks ${error.permission}`;
      if (error instanceof TargetError && (error.class === 'refused' || error.class === 'conflict')) return error.message;
      throw error;
    }
  }

  /** A stopped instance shows a fault. No other state shows that the program has started. */
  async #withoutStarts(reason: string): Promise<WorkloadRollout> {
    const instances = (await this.#read<Instances>('instances', appServiceVersion))?.value ?? [];
    const stopped = instances.filter(({ properties }) => properties?.state === 'STOPPED').length;
    if (stopped === 0) return unchecked(reason);
    return { state: 'progressing', progress: `${instances.length - stopped} of ${instances.length} instances run` };
  }

  #read<T extends object>(part: string, version: string): Promise<T | null> {
    const { name, path } = this.#app;
    return readCall(this.#calls, `reading the ${part} of ${name}`, (signal) =>
      this.#client.find<T>({ method: 'GET', path: `${path}/${part}`, version, signal }),
    );
  }
}

/** An instance that is stopped without an error can be idle until the next request. */
function isStartingOrFailed({ state = 'Unknown', lastError }: InstanceStart): boolean {
  return state === 'Stopped' || state === 'Unknown' ? Boolean(lastError) : state !== 'Started';
}
