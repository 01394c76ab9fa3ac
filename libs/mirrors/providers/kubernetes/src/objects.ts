import { isOwn, type ObservedKey, type Stamp, type StampOwner } from '@env-cli/mirroring';
import { type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile } from '@env-cli/provider-common';

import type { ApiResponse, KubeApi } from './kube-api.ts';
import type { KubernetesTarget } from './kubernetes-target.ts';
import { queryOf, rejected } from './requests.ts';
import {
  annotationPrefix,
  annotationsOf,
  configMapCodec,
  type DataCodec,
  managedByLabel,
  mirrorIdOf,
  mirrorLabel,
  type ObjectData,
  type ObjectMetadata,
  ownDataOf,
  secretCodec,
  stampOf,
  type StoredObject,
} from './stamped-object.ts';

/** Number of objects in a page of a list. */
const pageSize = 500;
const kinds = {
  secret: { kind: 'Secret', resource: 'secrets', codec: secretCodec },
  'config-map': { kind: 'ConfigMap', resource: 'configmaps', codec: configMapCodec },
} as const;

/** The new content of an object. */
export interface WrittenContent {
  readonly data: ObjectData;
  readonly stamp: Stamp;
  /** Further annotations. Their names start with {@link annotationPrefix}. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** The version that the call replaces. Null: there is none. */
  readonly found: StoredObject | null;
  /** Whether lists of the mirror contain the object. Defaults to true. */
  readonly isListed?: boolean;
}

/** The fields of an object that a mirror writes. */
interface ObjectFields {
  readonly data: object;
  readonly annotations: object;
  readonly labels: object;
}

/** The Secrets or ConfigMaps of one namespace, with the calls that a mirror needs. */
export class Objects {
  readonly kind: string;
  readonly codec: DataCodec;
  readonly #namespace: string;
  readonly #api: KubeApi;
  readonly #owner: StampOwner;
  /** The path of the objects in the API. */
  readonly #path: string;
  readonly #fieldManager: string;

  constructor({ object, namespace }: KubernetesTarget, api: KubeApi, owner: StampOwner) {
    const { kind, resource, codec } = kinds[object];
    this.kind = kind;
    this.codec = codec;
    this.#namespace = namespace;
    this.#api = api;
    this.#owner = owner;
    this.#path = `/api/v1/namespaces/${namespace}/${resource}`;
    this.#fieldManager = `env-cli.${owner.mirror.split('/').at(-1)}`;
  }

  /** Null: the object does not exist. */
  async get(key: string, calls: ReadCalls): Promise<StoredObject | null> {
    const doing = `reading ${this.kind} ${key}`;
    const path = `${this.#path}/${key}`;
    const response = await calls.read((signal) => this.#api.send({ method: 'GET', path, doing }, signal));
    return response.status === 404 ? null : objectOf(response, doing);
  }

  /** Reads an object again. Rejects as `conflict` if it is no longer the one that was found. */
  async getFound(key: string, found: ObservedKey, calls: ReadCalls): Promise<StoredObject> {
    const object = await this.get(key, calls);
    if (object === null || object.metadata.resourceVersion !== found.version) throw changedMeanwhile(key);
    return object;
  }

  /** The stamps of all objects of the mirror, in pages. The list contains only metadata, so that no value leaves the cluster for it. */
  async *ownStamps(calls: ReadCalls): AsyncGenerator<readonly Stamp[]> {
    for await (const objects of this.list({ labelSelector: `${mirrorLabel}=${mirrorIdOf(this.#owner)}` }, calls)) {
      const stamps = objects.flatMap((metadata) => stampOf(metadata) ?? []);
      yield stamps.filter((stamp) => isOwn(stamp, this.#owner));
    }
  }

  /** The metadata of all objects that match the selectors, in pages. */
  async *list(
    selectors: { readonly labelSelector?: string; readonly fieldSelector?: string },
    calls: ReadCalls,
  ): AsyncGenerator<readonly ObjectMetadata[]> {
    const doing = `listing ${this.#path}`;
    const accept = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
    let next = '';
    do {
      const query = queryOf({ ...selectors, limit: String(pageSize), ...(next === '' ? {} : { continue: next }) });
      const path = `${this.#path}?${query}`;
      const { status, body } = await calls.read((signal) => this.#api.send({ method: 'GET', path, accept, doing }, signal));
      const { items, metadata } = body as {
        readonly items?: readonly { readonly metadata: ObjectMetadata }[] | null;
        readonly metadata?: { readonly continue?: string };
      };
      if (status !== 200 || metadata === undefined) throw rejected(status, doing);
      yield (items ?? []).map((item) => item.metadata);
      next = metadata.continue ?? '';
    } while (next !== '');
  }

  /**
   * Creates an object, or changes exactly the version that was read. Removes the variables that the mirror no longer has. Variables that another
   * program added stay unchanged. Rejects as `conflict` if the object was created or changed meanwhile.
   */
  async write(key: string, content: WrittenContent, calls: WriteCalls): Promise<ObjectMetadata> {
    const { data, stamp, found, isListed = true } = content;
    const own = found === null ? {} : ownDataOf(found);
    const isShared = (name: string) => Object.hasOwn(found?.data ?? {}, name) && !Object.hasOwn(own, name);
    const names = Object.keys(data);
    const ownNames = names.filter((name) => !isShared(name));
    const annotations = { ...annotationsOf(stamp, ownNames, names.filter(isShared)), ...content.annotations };
    const labels = isListed ? { [mirrorLabel]: mirrorIdOf(this.#owner) } : {};
    if (found === null) {
      return this.#create(
        key,
        { labels: { ...labels, ...(isListed && { [managedByLabel]: 'env-cli' }) }, annotations, data },
        calls,
      );
    }
    const removed = Object.keys(own).filter((name) => !Object.hasOwn(data, name));
    const changes = {
      labels,
      annotations: { ...nothingIn(mirrorAnnotationsOf(found.metadata)), ...annotations },
      data: { ...nothingIn(removed), ...Object.fromEntries(ownNames.map((name) => [name, data[name]])) },
    };
    return this.#change(key, found.metadata, changes, calls);
  }

  /** Deletes an object, or only the variables of the mirror if another program added others. */
  async delete(key: string, object: StoredObject, calls: WriteCalls): Promise<void> {
    const { metadata, data, binaryData } = object;
    const own = Object.keys(ownDataOf(object));
    if (Object.keys({ ...data, ...binaryData }).length > own.length) return this.release(metadata, own, calls);
    const doing = `deleting ${this.kind} ${key}`;
    const { uid, resourceVersion } = metadata;
    const request = {
      method: 'DELETE',
      path: `${this.#path}/${key}`,
      body: { preconditions: { uid, resourceVersion } },
      doing,
    } as const;
    const { status } = await calls.write((signal) => this.#api.send(request, signal));
    if (status === 409) throw changedMeanwhile(key);
    if (status !== 404 && status >= 300) throw rejected(status, doing);
  }

  /** Removes the labels and annotations of the mirror, and the variables in `removed`. */
  async release(metadata: ObjectMetadata, removed: readonly string[], calls: WriteCalls): Promise<void> {
    const annotations = nothingIn(mirrorAnnotationsOf(metadata));
    const labels = nothingIn([mirrorLabel, ...(metadata.labels?.[managedByLabel] === 'env-cli' ? [managedByLabel] : [])]);
    await this.#change(metadata.name, metadata, { data: nothingIn(removed), annotations, labels }, calls);
  }

  /** Whether this mirror created an object. Kubernetes records which client set the type of a Secret, and which one started each map. */
  isCreatorOf({ metadata, type }: StoredObject): boolean {
    const fields = metadata.managedFields?.find(({ manager }) => manager === this.#fieldManager)?.fieldsV1 ?? {};
    if (type !== undefined) return fields['f:type'] !== undefined;
    const maps = [fields['f:data'], fields['f:metadata']?.['f:labels'], fields['f:metadata']?.['f:annotations']];
    return maps.every((map) => map?.['.'] !== undefined);
  }

  close(): void {
    this.#api.close();
  }

  async #create(key: string, fields: ObjectFields, calls: WriteCalls): Promise<ObjectMetadata> {
    const doing = `creating ${this.kind} ${key}`;
    const path = `${this.#path}?${queryOf({ fieldManager: this.#fieldManager })}`;
    const { data, ...metadata } = fields;
    const body = { apiVersion: 'v1', kind: this.kind, metadata: { name: key, ...metadata }, data };
    const response = await calls.write((signal) => this.#api.send({ method: 'POST', path, body, doing }, signal));
    if (response.status === 409) throw changedMeanwhile(key);
    if (response.status === 404) throw new TargetError('refused', `${doing}: the namespace ${this.#namespace} does not exist`);
    return objectOf(response, doing).metadata;
  }

  /** Changes fields of exactly the given version. The value null removes a field. */
  async #change(
    key: string,
    { uid, resourceVersion }: ObjectMetadata,
    { data, ...metadata }: ObjectFields,
    calls: WriteCalls,
  ): Promise<ObjectMetadata> {
    const doing = `writing ${this.kind} ${key}`;
    const path = `${this.#path}/${key}?${queryOf({ fieldManager: this.#fieldManager })}`;
    const request = { method: 'PATCH', path, contentType: 'application/merge-patch+json', doing } as const;
    const body = { metadata: { uid, resourceVersion, ...metadata }, data };
    const response = await calls.write((signal) => this.#api.send({ ...request, body }, signal));
    const isOther = hasCause(response, 'FieldValueInvalid', 'metadata.uid');
    if (response.status === 404 || response.status === 409 || isOther) throw changedMeanwhile(key);
    if (hasCause(response, 'FieldValueForbidden', 'data')) {
      throw new TargetError('refused', `${doing}: it is immutable. Create it again without that field`);
    }
    return objectOf(response, doing).metadata;
  }
}

/** The part of a merge patch that removes fields. */
function nothingIn(names: readonly string[]): object {
  return Object.fromEntries(names.map((name) => [name, null]));
}

/** The object in a response. Throws {@link TargetError} if there is none. */
function objectOf({ status, body }: ApiResponse, doing: string): StoredObject {
  if (status >= 300 || (body as Partial<StoredObject>).metadata?.resourceVersion === undefined) throw rejected(status, doing);
  return body as StoredObject;
}

/** The names of all annotations that mirrors write. */
function mirrorAnnotationsOf({ annotations = {} }: ObjectMetadata): readonly string[] {
  return Object.keys(annotations).filter((name) => name.startsWith(annotationPrefix));
}

/** Whether the response of an error names a cause in a field. */
function hasCause({ body }: ApiResponse, reason: string, field: string): boolean {
  const { details } = body as { readonly details?: { readonly causes?: readonly { reason?: string; field?: string }[] } };
  return details?.causes?.some((cause) => cause.reason === reason && cause.field === field) ?? false;
}
