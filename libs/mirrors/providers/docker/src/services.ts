import type { ReadCalls, WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile } from '@env-cli/provider-common';

import { type ApiResponse, type EngineApi, listOf, rejected } from './engine-api.ts';
import type { Labels, SwarmObject } from './swarm-object.ts';

/** The use of a secret or config by a container. */
type Reference = Readonly<Record<string, unknown>>;

interface ContainerSpec {
  readonly Secrets?: readonly Reference[] | null;
  readonly Configs?: readonly Reference[] | null;
}

/** The fields of a service that a mirror reads. All others are sent back unchanged. */
export interface ServiceSpec {
  readonly Name: string;
  readonly Labels?: Labels | null;
  readonly Mode?: { readonly ReplicatedJob?: object; readonly GlobalJob?: object };
  readonly TaskTemplate: {
    readonly ContainerSpec?: ContainerSpec;
    readonly RestartPolicy?: { readonly Condition?: string };
  };
}

/** Whether the tasks of a service end by themselves and are not started again. */
export function endsByItself({ Mode, TaskTemplate }: ServiceSpec): boolean {
  const isJob = Mode?.ReplicatedJob !== undefined || Mode?.GlobalJob !== undefined;
  return isJob || TaskTemplate.RestartPolicy?.Condition === 'none';
}

export interface Service {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: ServiceSpec;
  /** The specification before the last update. The engine restores it in a rollback. */
  readonly PreviousSpec?: ServiceSpec | null;
  /** Absent if nothing was updated since the last change of the specification. */
  readonly UpdateStatus?: {
    readonly State?: 'updating' | 'paused' | 'completed' | 'rollback_started' | 'rollback_paused' | 'rollback_completed';
  };
  readonly ServiceStatus?: { readonly RunningTasks: number; readonly DesiredTasks: number };
}

const fields = {
  secret: { list: 'Secrets', id: 'SecretID', name: 'SecretName' },
  config: { list: 'Configs', id: 'ConfigID', name: 'ConfigName' },
} as const;

/** The services of a Swarm, and the secrets or configs that they use. */
export class Services {
  readonly #fields: (typeof fields)['secret' | 'config'];
  readonly #api: EngineApi;

  constructor(kind: 'secret' | 'config', api: EngineApi) {
    this.#fields = fields[kind];
    this.#api = api;
  }

  async list(calls: ReadCalls): Promise<readonly Service[]> {
    const doing = 'listing services';
    const response = await calls.read((signal) =>
      this.#api.send({ method: 'GET', path: '/services?status=true', doing }, signal),
    );
    return listOf(response, doing) as readonly Service[];
  }

  /** The IDs of the objects that a service uses. */
  usedBy({ TaskTemplate }: ServiceSpec): readonly string[] {
    const references = TaskTemplate.ContainerSpec?.[this.#fields.list] ?? [];
    return references.map((reference) => String(reference[this.#fields.id]));
  }

  /** Changes only labels of the service, which restarts no task. The value null removes a label. Returns the changed service. */
  async relabel(service: Service, labels: Readonly<Record<string, string | null>>, calls: WriteCalls): Promise<Service> {
    const { Spec } = service;
    const all = Object.entries({ ...Spec.Labels, ...labels }).filter(([, value]) => value !== null);
    await this.#update(service, { ...Spec, Labels: Object.fromEntries(all) as Labels }, '', calls);
    const doing = `reading the service ${Spec.Name}`;
    const path = `/services/${service.ID}`;
    const response = await calls.read((signal) => this.#api.send({ method: 'GET', path, doing }, signal));
    if (response.status === 404) throw changedMeanwhile(Spec.Name);
    if (response.status !== 200 || response.body === null) throw rejected(response, doing);
    return response.body as Service;
  }

  /** Gives the service other objects, by the IDs of those that it uses. Their paths and permissions in the containers stay. */
  async replace(service: Service, objects: ReadonlyMap<string, SwarmObject>, calls: WriteCalls): Promise<void> {
    const { list, id, name } = this.#fields;
    const { TaskTemplate } = service.Spec;
    const references = (TaskTemplate.ContainerSpec?.[list] ?? []).map((reference) => {
      const next = objects.get(String(reference[id]));
      return next === undefined ? reference : { ...reference, [id]: next.id, [name]: next.name };
    });
    const ContainerSpec = { ...TaskTemplate.ContainerSpec, [list]: references };
    await this.#update(service, { ...service.Spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } }, '', calls);
  }

  /** Lets the engine restore the specification before the last update. */
  async rollBack(service: Service, calls: WriteCalls): Promise<void> {
    await this.#update(service, service.Spec, '&rollback=previous', calls);
  }

  /** Changes exactly the version that was read, so that a late call of a previous leader fails. */
  async #update({ ID, Version }: Service, spec: ServiceSpec, query: string, calls: WriteCalls): Promise<void> {
    const doing = `updating the service ${spec.Name}`;
    const path = `/services/${ID}/update?version=${Version.Index}${query}`;
    const response: ApiResponse = await calls.write((signal) =>
      this.#api.send({ method: 'POST', path, body: spec, doing }, signal),
    );
    if (response.status === 404 || response.status === 409) throw changedMeanwhile(spec.Name);
    if (response.status >= 300) throw rejected(response, doing);
  }
}
