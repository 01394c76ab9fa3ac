import type { protos } from '@google-cloud/parametermanager';
// The index of the package also loads message classes that this client does not use.
import { ParameterManagerClient } from '@google-cloud/parametermanager/build/src/v1/index.js';
import type { Stamp } from '@env-cli/mirroring';
import { type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import { type StepOf, tagsIn } from '@env-cli/provider-common';

import { Connection, type GoogleCall, type Outcome } from './connection.ts';
import { alreadyExists, creationRefused, notFound, versionRefused } from './failure.ts';
import type { GoogleSettings } from './google-settings.ts';
import type { GoogleTarget } from './google-target.ts';
import { type Labels, mergedLabelsOf, ownerLabelsOf } from './parameter-labels.ts';
import { requestIdOf } from './request-id.ts';

export type Parameter = protos.google.cloud.parametermanager.v1.IParameter;
export type Version = protos.google.cloud.parametermanager.v1.IParameterVersion;
type ParameterPage = protos.google.cloud.parametermanager.v1.IListParametersResponse;
type VersionPage = protos.google.cloud.parametermanager.v1.IListParameterVersionsResponse;

/** Number of entries that the mirror asks for in a page. */
const pageSize = 1_000;

/** The calls of Parameter Manager for one project and location. */
export class Parameters {
  readonly #target: GoogleTarget;
  readonly #connection: Connection;

  constructor(target: GoogleTarget, settings: GoogleSettings) {
    this.#target = target;
    this.#connection = new Connection({ service: 'parametermanager', place: target, settings, client: ParameterManagerClient });
  }

  /** The parameters of the location that match a filter. An empty filter matches all. */
  async *listed(filter: string, calls: ReadCalls): AsyncGenerator<Parameter> {
    const parent = this.#parent;
    const request = { method: 'listParameters', request: { parent, filter }, routing: { parent } };
    for await (const page of this.#pages<ParameterPage>({ ...request, doing: `listing the parameters of ${parent}` }, calls)) {
      yield* page.parameters ?? [];
    }
  }

  /** All pages of a list. Rejects if Google could not reach a location, because the list is then incomplete. */
  async *#pages<Page extends ParameterPage | VersionPage>(call: GoogleCall, calls: ReadCalls): AsyncGenerator<Page> {
    let pageToken = '';
    do {
      const next = { ...call, request: { ...call.request, pageSize, pageToken }, isPage: true } as const;
      const { response } = await this.#read<Page>(next, calls);
      const missing = response?.unreachable ?? [];
      if (missing.length > 0) throw new TargetError('unavailable', `${call.doing}: Google could not reach ${missing.join(', ')}`);
      yield response!;
      pageToken = response?.nextPageToken ?? '';
    } while (pageToken !== '');
  }

  async get(key: string, calls: ReadCalls): Promise<Parameter | null> {
    const name = this.#nameOf(key);
    const call = { method: 'getParameter', request: { name }, routing: { name }, doing: `reading ${key}`, expected: [notFound] };
    return (await this.#read<Parameter>(call, calls)).response;
  }

  /** A version with its value; null if it does not exist. */
  async version(key: string, id: string, calls: ReadCalls): Promise<Version | null> {
    if (id === '') return null;
    const name = `${this.#nameOf(key)}/versions/${id}`;
    const call = {
      method: 'getParameterVersion',
      request: { name },
      routing: { name },
      doing: `reading ${key}`,
      expected: [notFound],
    };
    return (await this.#read<Version>(call, calls)).response;
  }

  /** The IDs of all versions, the newest first. */
  async versionIds(key: string, calls: ReadCalls): Promise<readonly string[]> {
    return (await this.versions(key, calls)).map(({ name }) => idOf(name));
  }

  /** All versions without their values, the newest first. */
  async versions(key: string, calls: ReadCalls): Promise<readonly Version[]> {
    const parent = this.#nameOf(key);
    const call = {
      method: 'listParameterVersions',
      request: { parent },
      routing: { parent },
      doing: `listing the versions of ${key}`,
    };
    const versions: Version[] = [];
    for await (const page of this.#pages<VersionPage>(call, calls)) versions.push(...(page.parameterVersions ?? []));
    return versions.toSorted((a, b) => secondsOf(b.createTime) - secondsOf(a.createTime));
  }

  async create(key: string, stamp: Stamp, calls: WriteCalls): Promise<Parameter> {
    const { kmsKey } = this.#target;
    const parent = this.#parent;
    const labels = { ...tagsIn(this.#target.optionValues['tags']!), ...ownerLabelsOf(stamp, null) };
    const parameter = { format: 'JSON', labels, ...(kmsKey === '' ? {} : { kmsKey }) };
    const call = {
      method: 'createParameter',
      request: { parent, parameterId: key, parameter },
      routing: { parent },
      doing: `writing ${key}`,
      precondition: creationRefused,
    };
    return (await this.#change<Parameter>(call, calls)).response!;
  }

  /** Creates the version of a stamp. If it exists already, an earlier attempt created it with the same value. */
  async addVersion(
    { key, bytes }: StepOf<'write'>,
    parameterVersionId: string,
    parameter: Parameter,
    calls: WriteCalls,
  ): Promise<void> {
    const parent = this.#nameOf(key);
    const requestId = requestIdOf([parent, stateOf(parameter), parameterVersionId]);
    const call = {
      method: 'createParameterVersion',
      request: { parent, parameterVersionId, parameterVersion: { payload: { data: bytes } }, requestId },
      routing: { parent },
      doing: `writing ${key}`,
      expected: [alreadyExists],
      precondition: versionRefused,
    };
    if ((await this.#change(call, calls)).code !== alreadyExists) return;
    // Another program can have disabled it.
    await this.setEnabled(key, parameterVersionId, true, calls);
  }

  async setEnabled(key: string, id: string, isEnabled: boolean, calls: WriteCalls): Promise<void> {
    const name = `${this.#nameOf(key)}/versions/${id}`;
    const call = {
      method: 'updateParameterVersion',
      request: { parameterVersion: { name, disabled: !isEnabled }, updateMask: { paths: ['disabled'] } },
      routing: { 'parameter_version.name': name },
      doing: `${isEnabled ? 'enabling' : 'disabling'} version ${id} of ${key}`,
    };
    await this.#change(call, calls);
  }

  async deleteVersion(key: string, id: string, calls: WriteCalls): Promise<void> {
    const name = `${this.#nameOf(key)}/versions/${id}`;
    const doing = `deleting version ${id} of ${key}`;
    await this.#change(
      { method: 'deleteParameterVersion', request: { name }, routing: { name }, doing, expected: [notFound] },
      calls,
    );
  }

  /** Replaces the labels of mirrors, and keeps those of other programs. Google has no condition for this call. */
  async label(key: string, { labels }: Parameter, owner: Labels, calls: WriteCalls): Promise<Parameter> {
    const name = this.#nameOf(key);
    const call = {
      method: 'updateParameter',
      request: { parameter: { name, labels: mergedLabelsOf(labels ?? {}, owner) }, updateMask: { paths: ['labels'] } },
      routing: { 'parameter.name': name },
      doing: `marking ${key}`,
    };
    return (await this.#change<Parameter>(call, calls)).response!;
  }

  async delete(key: string, calls: WriteCalls): Promise<void> {
    const name = this.#nameOf(key);
    const call = {
      method: 'deleteParameter',
      request: { name },
      routing: { name },
      doing: `deleting ${key}`,
      expected: [notFound],
    };
    await this.#change(call, calls);
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  #read<Response>(call: GoogleCall, calls: ReadCalls): Promise<Outcome<Response>> {
    return calls.read((signal) => this.#connection.attempt<Response>(call, signal));
  }

  #change<Response>(call: GoogleCall, calls: WriteCalls): Promise<Outcome<Response>> {
    return calls.write((signal) => this.#connection.attempt<Response>(call, signal));
  }

  get #parent(): string {
    const { project, location } = this.#target;
    return `projects/${project}/locations/${location === '' ? 'global' : location}`;
  }

  #nameOf(key: string): string {
    return `${this.#parent}/parameters/${key}`;
  }
}

/** The state of a parameter in place of an etag: its creation and the labels of mirrors. */
export function stateOf({ createTime, labels }: Parameter): string {
  const own = Object.entries(labels ?? {}).filter(([name]) => name.startsWith('env-cli-'));
  return requestIdOf([String(secondsOf(createTime)), ...own.map((each) => each.join('=')).toSorted()]);
}

/** The last part of a full name. */
export function idOf(name: string | null | undefined): string {
  return (name ?? '').slice((name ?? '').lastIndexOf('/') + 1);
}

/** Seconds since 1970. */
function secondsOf(time: Version['createTime'] | undefined): number {
  return Number(time?.seconds ?? 0) + (time?.nanos ?? 0) / 1e9;
}
