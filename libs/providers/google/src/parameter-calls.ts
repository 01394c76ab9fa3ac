import type { protos } from '@google-cloud/parametermanager';
// The index of the package also loads message classes that this client does not use.
import { ParameterManagerClient } from '@google-cloud/parametermanager/build/src/v1/index.js';
import {
  isOwn,
  isOwnFor,
  type ObservedKey,
  type ObservedTarget,
  type Stamp,
  type Step,
  type StepResult,
} from '@env-cli/mirroring';
import {
  contentHash,
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetError,
  userOwner,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  changedMeanwhile,
  executeSteps,
  forEachConcurrently,
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';

import { Connection, type GoogleCall, type Outcome } from './connection.ts';
import { alreadyExists, creationRefused, notFound, versionRefused } from './failure.ts';
import type { GoogleSettings } from './google-settings.ts';
import type { GoogleTarget } from './google-target.ts';
import {
  adoptedLabelsOf,
  fitsLabel,
  foreignLabelsOf,
  isMirrorVersion,
  isOwnVersion,
  type Labels,
  liveLabel,
  ownerLabelsOf,
  parameterFilterOf,
  repeatedVersionIdOf,
  stampOf,
  versionIdOf,
} from './parameter-labels.ts';
import { requestIdOf } from './request-id.ts';

type Parameter = protos.google.cloud.parametermanager.v1.IParameter;
type Version = protos.google.cloud.parametermanager.v1.IParameterVersion;
type ParameterPage = protos.google.cloud.parametermanager.v1.IListParametersResponse;
type VersionPage = protos.google.cloud.parametermanager.v1.IListParameterVersionsResponse;
type WriteStep = StepOf<'write'>;

/** Number of entries that the mirror asks for in a page. */
const pageSize = 1_000;
/** Maximum number of old versions that an update deletes, so that it does not take long. */
const deletedMax = 5;

/** Stand for the hash of a value that cannot be read. No real hash is equal to them. */
const unreadable = {
  disabled: { valueHash: 'disabled', remark: 'a parameter whose version is disabled' },
  none: { valueHash: 'no-value', remark: 'a parameter without a version' },
} as const;

/** The parameters of one project and location below a prefix. Each holds an environment as JSON. */
export class ParameterCalls implements StoreCalls {
  readonly #target: GoogleTarget;
  readonly #context: ProviderContext;
  readonly #connection: Connection;

  constructor(target: GoogleTarget, context: ProviderContext, settings: GoogleSettings) {
    this.#target = target;
    this.#context = context;
    this.#connection = new Connection({ service: 'parametermanager', place: target, settings, client: ParameterManagerClient });
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const observed: ObservedKey[] = [];
    const own = this.#target.names.key(environment, '');
    await forEachConcurrently([...new Set([...keys, own])], async (key) => {
      const parameter = await this.#parameter(key, calls);
      if (parameter === null) return;
      const found = await this.#observe(key, parameter, environment, calls);
      const newest = found.stamps.at(-1);
      const isOurs = isOwnFor(newest, this.#context.owner, environment);
      if (isOurs || keys.includes(key)) observed.push(found);
    });
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: (step) => this.#write(step, calls),
      mark: (step) => this.#mark(step, calls),
      delete: (step) => this.#delete(step, calls),
    });
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const parameter = await this.#unchanged(key, found, calls);
    const version = await this.#version(key, await this.#liveOf(key, parameter, calls), calls);
    return version === null || version.disabled === true ? null : variablesOf(this.#target, variables, bytesOf(version));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    return (await this.#owned(calls)).length;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* new Set((await this.#owned(calls)).map(({ environment }) => environment));
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names, optionValues } = this.#target;
    const wanted = environment === null ? null : names.key(environment, '');
    for await (const parameter of this.#listed('', calls)) {
      const key = idOf(parameter.name);
      if (!key.startsWith(optionValues['prefix']!) || (wanted !== null && key !== wanted)) continue;
      const stamp = stampOf(parameter.labels ?? {}, this.#context.owner, null);
      const isShared = wanted !== null && names.environmentPart(wanted) === '';
      if (isShared && (stamp?.environment ?? environment) !== environment) continue;
      const version = withValues ? await this.#version(key, await this.#liveOf(key, parameter, calls), calls) : null;
      const isReadable = version !== null && version.disabled !== true;
      yield {
        key,
        environment: stamp?.environment ?? names.environmentOf(key),
        changedMs: null,
        secret: true,
        ...storedValueOf(this.#target, key, isReadable ? bytesOf(version) : null),
        stamps: async () => (stamp === null ? [] : [stamp]),
      };
    }
  }

  async close(): Promise<void> {
    await this.#connection.close();
  }

  /** The stamps of this mirror's parameters. */
  async #owned(calls: ReadCalls): Promise<readonly Stamp[]> {
    const { owner } = this.#context;
    const stamps: Stamp[] = [];
    for await (const { name, labels } of this.#listed(parameterFilterOf(owner), calls)) {
      const stamp = stampOf(labels ?? {}, owner, null);
      if (stamp !== null && isOwn(stamp, owner) && idOf(name).startsWith(this.#target.optionValues['prefix']!))
        stamps.push(stamp);
    }
    return stamps;
  }

  /** The parameters of the location that match a filter. An empty filter matches all. */
  async *#listed(filter: string, calls: ReadCalls): AsyncGenerator<Parameter> {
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

  async #parameter(key: string, calls: ReadCalls): Promise<Parameter | null> {
    const name = this.#nameOf(key);
    const call = { method: 'getParameter', request: { name }, routing: { name }, doing: `reading ${key}`, expected: [notFound] };
    return (await this.#read<Parameter>(call, calls)).response;
  }

  /** A version with its value; null if it does not exist. */
  async #version(key: string, id: string, calls: ReadCalls): Promise<Version | null> {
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
  async #versionIds(key: string, calls: ReadCalls): Promise<readonly string[]> {
    const parent = this.#nameOf(key);
    const call = {
      method: 'listParameterVersions',
      request: { parent },
      routing: { parent },
      doing: `listing the versions of ${key}`,
    };
    const versions: Version[] = [];
    for await (const page of this.#pages<VersionPage>(call, calls)) versions.push(...(page.parameterVersions ?? []));
    return versions.toSorted((a, b) => secondsOf(b.createTime) - secondsOf(a.createTime)).map(({ name }) => idOf(name));
  }

  async #liveOf(key: string, parameter: Parameter, calls: ReadCalls): Promise<string> {
    return liveOf(parameter, await this.#versionIds(key, calls));
  }

  async #observe(key: string, parameter: Parameter, environment: string, calls: ReadCalls): Promise<ObservedKey> {
    const labels = parameter.labels ?? {};
    const ids = await this.#versionIds(key, calls);
    const live = liveOf(parameter, ids);
    const found = await this.#version(key, live, calls);
    const isReadable = found !== null && found.disabled !== true;
    const valueHash = isReadable ? contentHash(this.#context.hash, bytesOf(found), '') : null;
    const stamp = stampOf(labels, this.#context.owner, valueHash);
    const ours = stamp !== null && isOwn(stamp, this.#context.owner);
    const base = { key, stamps: stamp === null ? [] : [stamp], version: stateOf(parameter) };
    const remark = stamp === null || ours ? {} : { remark: 'another mirror wrote it' };
    // The mirror did not finish a write if there is no label, or if a version without the label follows its value.
    const isFinished = labels[liveLabel] !== undefined && (live === ids[0] || valueHash !== stamp?.valueHash);
    const landed = !ours || isFinished || stamp.environment !== environment;
    if (isReadable) return { ...base, ...remark, landed, valueHash };
    if (found !== null) return { ...base, landed: true, ...unreadable.disabled };
    return ours ? { ...base, landed, valueHash: null } : { ...base, landed, ...unreadable.none, ...remark };
  }

  /** Writes a value. `adopted` is the ID of a version that the mirror takes over with this write; empty if there is none. */
  async #write(step: WriteStep, calls: WriteCalls, adopted = ''): Promise<string> {
    const { key, found, stamp } = step;
    const parameter = found === null ? await this.#create(key, stamp, calls) : await this.#unchanged(key, found, calls);
    const ids = found === null ? [] : await this.#versionIds(key, calls);
    // Readers of `latest` get the value only if its version is the newest one.
    const id = ids.indexOf(versionIdOf(stamp)) > 0 ? repeatedVersionIdOf(stamp, ids[0]!) : versionIdOf(stamp);
    await this.#addVersion(step, id, parameter, calls);
    const labels = { ...adoptedLabelsOf(parameter.labels ?? {}, adopted), ...ownerLabelsOf(stamp, id) };
    const written = await this.#label(key, parameter, labels, calls);
    await this.#deleteOld(
      key,
      ids.filter((each) => each !== id),
      calls,
    );
    return stateOf(written);
  }

  async #create(key: string, stamp: Stamp, calls: WriteCalls): Promise<Parameter> {
    const { kmsKey } = this.#target;
    const parent = this.#parent;
    const parameter = { format: 'JSON', labels: ownerLabelsOf(stamp, null), ...(kmsKey === '' ? {} : { kmsKey }) };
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
  async #addVersion(
    { key, bytes }: WriteStep,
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
    const name = `${parent}/versions/${parameterVersionId}`;
    const enable = {
      method: 'updateParameterVersion',
      request: { parameterVersion: { name, disabled: false }, updateMask: { paths: ['disabled'] } },
      routing: { 'parameter_version.name': name },
      doing: `writing ${key}`,
    };
    await this.#change(enable, calls);
  }

  async #mark(step: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, found, stamp } = step;
    const parameter = await this.#unchanged(key, found, calls);
    const ids = await this.#versionIds(key, calls);
    const live = liveOf(parameter, ids);
    if (fitsLabel(live) && live === ids[0]) {
      const labels = { ...adoptedLabelsOf(parameter.labels ?? {}, live), ...ownerLabelsOf(stamp, live) };
      return stateOf(await this.#label(key, parameter, labels, calls));
    }
    const version = await this.#version(key, live, calls);
    if (version === null || version.disabled === true) throw changedMeanwhile(key);
    return this.#write({ ...step, kind: 'write', bytes: bytesOf(version), attributes: '' }, calls, live);
  }

  /** Deletes a parameter. If it has versions of other programs, a mirror deletes only its own versions and labels. */
  async #delete({ key, found }: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    if ((await this.#parameter(key, calls)) === null) return '';
    const parameter = await this.#unchanged(key, found, calls);
    const ids = await this.#versionIds(key, calls);
    // A user deletes the whole parameter.
    const isUser = this.#context.owner.mirror === userOwner;
    const own = ids.filter((id) => isUser || isOwnVersion(id, parameter.labels ?? {}));
    // A parameter with versions cannot be deleted. If a call fails, the next attempt deletes the rest.
    for (const id of own) await this.#deleteVersion(key, id, calls);
    if (own.length < ids.length) {
      await this.#label(key, parameter, {}, calls);
      return '';
    }
    const name = this.#nameOf(key);
    const call = {
      method: 'deleteParameter',
      request: { name },
      routing: { name },
      doing: `deleting ${key}`,
      expected: [notFound],
    };
    await this.#change(call, calls);
    return '';
  }

  async #deleteVersion(key: string, id: string, calls: WriteCalls): Promise<void> {
    const name = `${this.#nameOf(key)}/versions/${id}`;
    const doing = `deleting version ${id} of ${key}`;
    await this.#change(
      { method: 'deleteParameterVersion', request: { name }, routing: { name }, doing, expected: [notFound] },
      calls,
    );
  }

  /**
   * Deletes versions of mirrors beyond those that this mirror keeps. `older` contains the versions before the live one, the newest first.
   * Failures do not matter, because the value is written. The next update repeats the calls.
   */
  async #deleteOld(key: string, older: readonly string[], calls: WriteCalls): Promise<void> {
    const kept = Number(this.#target.optionValues['keep_versions']) - 1;
    try {
      const old = older.filter(isMirrorVersion);
      for (const id of old.slice(kept).slice(-deletedMax)) await this.#deleteVersion(key, id, calls);
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
    }
  }

  /** Replaces the labels of mirrors, and keeps those of other programs. Google has no condition for this call. */
  async #label(key: string, { labels }: Parameter, owner: Labels, calls: WriteCalls): Promise<Parameter> {
    const name = this.#nameOf(key);
    const call = {
      method: 'updateParameter',
      request: { parameter: { name, labels: { ...foreignLabelsOf(labels ?? {}), ...owner } }, updateMask: { paths: ['labels'] } },
      routing: { 'parameter.name': name },
      doing: `marking ${key}`,
    };
    return (await this.#change<Parameter>(call, calls)).response!;
  }

  /** Reads a found parameter again. Rejects as `conflict` if it changed. */
  async #unchanged(key: string, found: ObservedKey, calls: ReadCalls): Promise<Parameter> {
    const parameter = await this.#parameter(key, calls);
    if (parameter === null || stateOf(parameter) !== found.version) throw changedMeanwhile(key);
    return parameter;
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

/**
 * The ID of the version that the mirror compares with its value. `ids` starts with the newest version. That one counts if another program
 * added it, because readers of `latest` get it. Otherwise the label decides.
 */
function liveOf({ labels }: Parameter, ids: readonly string[]): string {
  const [newest = ''] = ids;
  const labelled = labels?.[liveLabel];
  if (labelled === undefined) return newest;
  return ids.includes(labelled) && !isMirrorVersion(newest) ? newest : labelled;
}

/** The state of a parameter in place of an etag: its creation and the labels of mirrors. */
function stateOf({ createTime, labels }: Parameter): string {
  const own = Object.entries(labels ?? {}).filter(([name]) => name.startsWith('env-cli-'));
  return requestIdOf([String(secondsOf(createTime)), ...own.map((each) => each.join('=')).toSorted()]);
}

/** The last part of a full name. */
function idOf(name: string | null | undefined): string {
  return (name ?? '').slice((name ?? '').lastIndexOf('/') + 1);
}

/** Seconds since 1970. */
function secondsOf(time: Version['createTime'] | undefined): number {
  return Number(time?.seconds ?? 0) + (time?.nanos ?? 0) / 1e9;
}

function bytesOf({ payload }: Version): Uint8Array {
  const data = payload?.data;
  return typeof data === 'string' ? Buffer.from(data, 'base64') : (data ?? new Uint8Array());
}
