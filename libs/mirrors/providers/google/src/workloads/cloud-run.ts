import type { ReadCalls, WriteCalls } from '@env-cli/outbox';
import { changedList, type PlatformWorkload, type VariableChanges, type WorkloadPlatform } from '@env-cli/provider-common';

import { notFound } from '../failure.ts';
import type { GoogleSettings } from '../google-settings.ts';
import { RestApi } from '../rest-api.ts';
import type { GoogleWorkloadTarget } from './google-workloads.ts';
import { type Operation, requireAll, requireStarted } from './operation.ts';
import {
  containerIndexOf,
  lastPartOf,
  requiredContainerOf,
  runRolloutOf,
  type RunService,
  type RunVariable,
} from './run-service.ts';

/** Number of services that the mirror asks for in a page. */
const pageSize = 100;

interface DescribedService extends PlatformWorkload {
  readonly service: RunService;
}

interface ServicePage {
  readonly services?: readonly RunService[];
  readonly nextPageToken?: string;
  readonly unreachable?: readonly string[];
}

/** The services of Cloud Run in a project and region. */
export class CloudRun implements WorkloadPlatform<DescribedService> {
  readonly noun = 'service';
  readonly #target: GoogleWorkloadTarget;
  readonly #api: RestApi;

  constructor(target: GoogleWorkloadTarget, settings: GoogleSettings) {
    this.#target = target;
    this.#api = new RestApi('run', target, settings);
  }

  async describe(name: string, calls: ReadCalls): Promise<DescribedService | null> {
    const call = {
      method: 'GET',
      path: `${this.#parent}/${name}`,
      doing: `reading the service ${name}`,
      expected: [notFound],
    } as const;
    const { response: service } = await calls.read((signal) => this.#api.attempt<RunService>(call, signal));
    if (service === null) return null;
    const entries = service.template!.containers![requiredContainerOf(service, this.#target.container)]!.env ?? [];
    const { generation = '0' } = service;
    return {
      service,
      variables: variablesOf(entries),
      references: new Set(entries.filter(isReference).map((entry) => entry.name)),
      version: generation,
      // Every change of the definition adds 1.
      replaced: String(Number(generation) - 1),
      rollout: runRolloutOf(service),
    };
  }

  async change(name: string, { service }: DescribedService, changes: VariableChanges, calls: WriteCalls): Promise<void> {
    const { name: fullName, etag, template } = service;
    const index = requiredContainerOf(service, this.#target.container);
    const containers = template!.containers!.map((container, place) =>
      place === index ? { ...container, env: changedList(container.env ?? [], changes, variable) } : container,
    );
    // A revision cannot be changed, so the new one needs a name of its own.
    const { revision: _revision, ...rest } = template!;
    const call = {
      method: 'PATCH',
      path: `${this.#parent}/${name}`,
      // Traffic, scaling and all other settings of the service stay as they are.
      query: { updateMask: 'template' },
      body: { name: fullName, etag, template: { ...rest, containers } },
      doing: `changing the service ${name}`,
    } as const;
    const { response } = await calls.write((signal) => this.#api.attempt<Operation>(call, signal), 'write');
    requireStarted(response!, call.doing);
  }

  async *list(calls: ReadCalls): AsyncGenerator<{ readonly name: string; readonly variables: PlatformWorkload['variables'] }> {
    let pageToken = '';
    do {
      const query = { pageSize: String(pageSize), ...(pageToken === '' ? {} : { pageToken }) };
      const call = { method: 'GET', path: this.#parent, query, doing: 'listing the services' } as const;
      const { response } = await calls.read((signal) => this.#api.attempt<ServicePage>(call, signal));
      requireAll(response!);
      for (const service of response!.services ?? []) {
        const index = containerIndexOf(service, this.#target.container);
        if (index === null) continue;
        yield { name: lastPartOf(service.name), variables: variablesOf(service.template!.containers![index]!.env ?? []) };
      }
      pageToken = response!.nextPageToken ?? '';
    } while (pageToken !== '');
  }

  async close(): Promise<void> {}

  get #parent(): string {
    const { project, location } = this.#target;
    return `v2/projects/${project}/locations/${location}/services`;
  }
}

function variable(name: string, value: string): RunVariable {
  return { name, value };
}

function isReference({ valueSource }: RunVariable): boolean {
  return valueSource !== undefined;
}

function variablesOf(entries: readonly RunVariable[]): ReadonlyMap<string, string | null> {
  return new Map(entries.map((entry) => [entry.name, isReference(entry) ? null : (entry.value ?? '')]));
}
