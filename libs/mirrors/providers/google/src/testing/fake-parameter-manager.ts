/**
 * Our own fake of Google Parameter Manager, for tests without access to Google Cloud. Sources of its rules:
 *
 * - [proto] comments in google/cloud/parametermanager/v1/service.proto of @google-cloud/parametermanager;
 * - [names] cloud.google.com/secret-manager/parameter-manager/docs/add-parameter-version;
 * - the alias `latest`: GoogleCloudPlatform/golang-samples#5520.
 */
import * as grpc from '@grpc/grpc-js';

import { checkLabels, FakeGoogle, matches, type Methods, pageOf, Refused, type Request } from './fake-google.ts';

interface Version {
  readonly name: string;
  readonly createTime: { readonly seconds: number };
  readonly payload: { readonly data: Buffer };
  disabled: boolean;
}
interface Parameter {
  readonly name: string;
  readonly createTime: { readonly seconds: number };
  readonly format: string;
  labels: Record<string, string>;
  readonly versions: Map<string, Version>;
}

export class FakeParameterManager extends FakeGoogle {
  /** Locations that lists cannot reach. */
  unreachable: readonly string[] = [];
  readonly #parameters = new Map<string, Parameter>();
  readonly #requestIds = new Set<string>();
  #seconds = 1_700_000_000;

  /** Starts a fake on a free port of this machine. */
  static async start(): Promise<FakeParameterManager> {
    const definition = '@google-cloud/parametermanager/build/protos/protos.json';
    const service = 'google.cloud.parametermanager.v1.ParameterManager';
    return new FakeParameterManager().listen(definition, service, grpc.ServerCredentials.createInsecure());
  }

  protected override get methods(): Methods {
    return {
      listParameters: ({ parent, filter, ...page }) => {
        const place = `${this.canonical(parent)}/parameters/`;
        const all = [...this.#parameters.values()].filter((each) => each.name.startsWith(place) && matches(each, filter));
        const { entries, nextPageToken } = pageOf(all, page);
        return { parameters: entries.map(metadataOf), nextPageToken, unreachable: this.unreachable };
      },
      getParameter: ({ name }) => metadataOf(this.#find(name)),
      createParameter: (request) => this.#create(request),
      updateParameter: ({ parameter, updateMask }) => {
        const found = this.#find(parameter.name);
        if (updateMask?.paths.join() !== 'labels') throw new Refused(grpc.status.INVALID_ARGUMENT, 'the fake knows only labels');
        checkLabels(parameter.labels);
        found.labels = parameter.labels;
        return metadataOf(found);
      },
      deleteParameter: ({ name }) => {
        const { versions } = this.#find(name);
        if (versions.size > 0) throw new Refused(grpc.status.FAILED_PRECONDITION, 'The parameter has versions.');
        this.#parameters.delete(this.canonical(name));
        return {};
      },
      listParameterVersions: ({ parent, ...page }) => {
        const { entries, nextPageToken } = pageOf([...this.#find(parent).versions.values()], page);
        const parameterVersions = entries.map(({ payload: _payload, ...metadata }) => metadata);
        return { parameterVersions, nextPageToken, unreachable: this.unreachable };
      },
      getParameterVersion: ({ name }) => {
        const { payload, ...metadata } = this.#version(name);
        // The payload of a disabled version is never returned [proto].
        return metadata.disabled ? metadata : { ...metadata, payload };
      },
      createParameterVersion: (request) => this.#createVersion(request),
      updateParameterVersion: ({ parameterVersion }) => {
        const version = this.#version(parameterVersion.name);
        version.disabled = parameterVersion.disabled;
        return version;
      },
      deleteParameterVersion: ({ name }) => {
        this.#version(name);
        const [parameter = '', id = ''] = name.split('/versions/');
        this.#find(parameter).versions.delete(id);
        return {};
      },
    };
  }

  /** Names of parameters have the ID of their project (recordings of GoogleCloudPlatform/k8s-config-connector). */
  protected override canonical(name: string): string {
    const [, number, ...rest] = super.canonical(name).split('/');
    return ['projects', [...this.projects].find(([, each]) => each === number)![0], ...rest].join('/');
  }

  #create({ parent, parameterId, parameter }: Request): object {
    checkId(parameterId);
    checkLabels(parameter.labels);
    const name = `${this.canonical(parent)}/parameters/${parameterId}`;
    if (this.#parameters.has(name)) throw new Refused(grpc.status.ALREADY_EXISTS, `${name} exists`);
    const { labels, format } = parameter;
    const created = { name, labels, format, createTime: { seconds: ++this.#seconds }, versions: new Map<string, Version>() };
    this.#parameters.set(name, created);
    return metadataOf(created);
  }

  #createVersion({ parent, parameterVersionId: id, parameterVersion, requestId }: Request): object {
    checkId(id);
    const { name, versions, format } = this.#find(parent);
    const version = {
      name: `${name}/versions/${id}`,
      createTime: { seconds: ++this.#seconds },
      payload: parameterVersion.payload,
      disabled: false,
    };
    if (requestId !== '') {
      if (!/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/.test(requestId)) {
        throw new Refused(grpc.status.INVALID_ARGUMENT, 'the request ID must be a UUID of version 4 [proto]');
      }
      // A repeated request is ignored [proto], also if its result was deleted since.
      if (this.#requestIds.has(requestId)) return version;
      this.#requestIds.add(requestId);
    }
    if (versions.has(id)) throw new Refused(grpc.status.ALREADY_EXISTS, `${id} exists`);
    if (format === 'JSON') JSON.parse(version.payload.data.toString());
    versions.set(id, version);
    return version;
  }

  #find(name: string): Parameter {
    const found = this.#parameters.get(this.canonical(name));
    if (found === undefined) throw new Refused(grpc.status.NOT_FOUND, `${name} not found`);
    return found;
  }

  #version(name: string): Version {
    const [parameter = '', id = ''] = name.split('/versions/');
    const { versions } = this.#find(parameter);
    const found = id === 'latest' ? [...versions.values()].at(-1) : versions.get(id);
    if (found === undefined) throw new Refused(grpc.status.NOT_FOUND, `${name} not found`);
    return found;
  }
}

function metadataOf({ versions: _versions, ...metadata }: Parameter): object {
  return metadata;
}

function checkId(id: string): void {
  if (!/^[A-Za-z0-9_][A-Za-z0-9_-]{0,62}$/.test(id)) throw new Refused(grpc.status.INVALID_ARGUMENT, `the ID ${id} [names]`);
}
