import { isOwn, type StampOwner } from '@env-cli/mirroring';
import type { ReadCalls, WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile } from '@env-cli/provider-common';

import { type EngineApi, listOf, rejected } from './engine-api.ts';
import { labelPrefix, type Labels, type RawObject, type StampedObject, type SwarmObject, swarmObjectOf } from './swarm-object.ts';

/** The secrets or configs of a Swarm, with the calls that a mirror needs. */
export class SwarmObjects {
  readonly kind: 'secret' | 'config';
  readonly #api: EngineApi;
  readonly #owner: StampOwner;

  constructor(kind: 'secret' | 'config', api: EngineApi, owner: StampOwner) {
    this.kind = kind;
    this.#api = api;
    this.#owner = owner;
  }

  /** The objects whose names start with `prefix`, without regard to case. */
  async startingWith(prefix: string, calls: ReadCalls): Promise<readonly SwarmObject[]> {
    const found = await this.#list(prefix === '' ? {} : { name: [prefix] }, calls);
    return found.filter(({ name }) => name.toLowerCase().startsWith(prefix));
  }

  /** All objects of the mirror. */
  async owned(calls: ReadCalls): Promise<readonly StampedObject[]> {
    const { clusterId, mirror } = this.#owner;
    const found = await this.#list({ label: [`${labelPrefix}cluster=${clusterId}`, `${labelPrefix}mirror=${mirror}`] }, calls);
    return found.filter((object): object is StampedObject => object.stamp !== undefined && isOwn(object.stamp, this.#owner));
  }

  /** Returns the ID of the new object. Rejects as `conflict` if the name exists. */
  async create(
    { name, labels, templating }: Pick<SwarmObject, 'name' | 'labels' | 'templating'>,
    value: Uint8Array,
    calls: WriteCalls,
  ): Promise<string> {
    const doing = `creating the ${this.kind} ${name}`;
    const body = { Name: name, Labels: labels, Templating: templating, Data: Buffer.from(value).toString('base64') };
    const path = `/${this.kind}s/create`;
    const response = await calls.write((signal) => this.#api.send({ method: 'POST', path, body, doing }, signal));
    if (response.status === 409) throw changedMeanwhile(name);
    const { ID } = (response.body ?? {}) as { readonly ID?: string };
    if (response.status >= 300 || ID === undefined) throw rejected(response, doing);
    return ID;
  }

  /** Replaces the labels of exactly the version that was read. */
  async relabel({ id, version, name }: SwarmObject, labels: Labels, calls: WriteCalls): Promise<void> {
    const doing = `changing the labels of the ${this.kind} ${name}`;
    const path = `/${this.kind}s/${id}/update?version=${version}`;
    const body = { Name: name, Labels: labels };
    const response = await calls.write((signal) => this.#api.send({ method: 'POST', path, body, doing }, signal));
    if (response.status === 404 || response.status === 409) throw changedMeanwhile(name);
    if (response.status >= 300) throw rejected(response, doing);
  }

  /** Returns false if a service uses the object. The engine then keeps it. */
  async delete({ id, name }: SwarmObject, calls: WriteCalls): Promise<boolean> {
    const doing = `deleting the ${this.kind} ${name}`;
    const response = await calls.write((signal) =>
      this.#api.send({ method: 'DELETE', path: `/${this.kind}s/${id}`, doing }, signal),
    );
    if (response.status === 400) return false;
    if (response.status !== 404 && response.status >= 300) throw rejected(response, doing);
    return true;
  }

  async #list(filters: Readonly<Record<string, readonly string[]>>, calls: ReadCalls): Promise<readonly SwarmObject[]> {
    const doing = `listing ${this.kind}s`;
    const path = `/${this.kind}s?${new URLSearchParams({ filters: JSON.stringify(filters) }).toString()}`;
    const response = await calls.read((signal) => this.#api.send({ method: 'GET', path, doing }, signal));
    return (listOf(response, doing) as readonly RawObject[]).map(swarmObjectOf);
  }
}
