import { create } from '@bufbuild/protobuf';
import { type Duration, durationFromMs, durationMs } from '@bufbuild/protobuf/wkt';
import {
  Clouds as Service,
  CloudsCompareRequestSchema,
  CloudsCostsRequestSchema,
  CloudsCreateRequestSchema,
  CloudsDeleteRequestSchema,
  CloudsGetRequestSchema,
  CloudsImportRequestSchema,
  CloudsListRequestSchema,
  CloudsUpdateRequestSchema,
  CloudsUsageRequestSchema,
  type CloudEnvironment as WireEnvironment,
  View as WireView,
} from '@env-cli/wire';

import type { Calls } from '../calls/calls.ts';
import { type Header, headerOf } from '../calls/header.ts';
import { Listing, type Page } from '../calls/listing.ts';
import type { CallOptions, View } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';
import type { Environments } from '../environments/environments.ts';
import { EnvCliError } from '../errors/error.ts';
import type { MirrorTarget } from '../mirrors/mirror-target.ts';
import { Mirrors } from '../mirrors/mirrors.ts';
import { adopt, type CloudAdoption, type CloudAdoptOptions } from './adoption.ts';
import {
  type CloudEnvironment,
  cloudEnvironmentOf,
  type CloudPlace,
  type CloudVariable,
  type CloudVariableDifference,
  cloudVariableOf,
  differenceOf,
  type SkippedObject,
  skippedObjectOf,
  wirePlace,
} from './cloud.ts';
import { type CloudCostsAnswer, type CloudCostsOptions, costsOf } from './costs.ts';
import { type CloudOverview, overview } from './overview.ts';
import { type CloudSyncAnswer, type CloudSyncOptions, type CloudSyncStrategy, sync } from './sync.ts';

/** Options of reads that can return an earlier result. */
export interface CloudReadOptions extends CallOptions {
  /**
   * The age of an earlier result that you accept, in milliseconds. Defaults to 0: the leader reads the store for this call. The leader keeps
   * results for at most 5 minutes.
   */
  readonly maxAgeMs?: number;
}

export interface CloudListOptions extends CloudReadOptions {
  /** Maximum number of environments in a page, up to 1,000. Defaults to 100. */
  readonly pageSize?: number;
}

export interface CloudListPage extends Page<CloudEnvironment> {
  readonly header: Header;
  /** Number of objects at the place whose names do not match the name template. */
  readonly otherObjectCount: number;
  /** The first 100 of these objects. Absent if there are none. */
  readonly otherObjects?: readonly SkippedObject[];
  /** How long ago the leader has read the store, in milliseconds; 0 if it has read it for this page. */
  readonly ageMs: number;
}

export interface CloudGetAnswer {
  readonly header: Header;
  readonly environment: CloudEnvironment;
  /** Sorted by name. */
  readonly variables: readonly CloudVariable[];
  /** Objects that do not contain variables, such as binary secrets. */
  readonly unreadableKeys: readonly string[];
  /** The version of all variables, for `update` and `delete`. */
  readonly version: string;
}

/** A value, or a value that the store may keep unencrypted. */
export type CloudUpdates = Readonly<Record<string, string | { readonly value: string; readonly plain?: boolean }>>;

export interface CloudUsageAnswer {
  readonly header: Header;
  /** Number of calls in `measuredMs`. */
  readonly callCount: number;
  /** Time since the leader started to count; null if it does not deliver the mirror. */
  readonly measuredMs: number | null;
  /** Average duration of a completed call; null if there was none. */
  readonly callMs: number | null;
  /** Number of calls that ended in the last hour. */
  readonly recentCallCount: number;
  /** Number of those calls that failed. Conflicts with other programs do not count. */
  readonly recentFailureCount: number;
  /**
   * The share of the calls allowed in an hour that were not made in the last hour, from 0 to 1. Mirrors with the same quota share it. Null if
   * the leader does not deliver the mirror.
   */
  readonly freeQuotaShare: number | null;
}

export interface CloudUpdateOptions extends CallOptions {
  /** The `version` of an earlier `get`. If the environment has changed since, the call fails with STORED_ENVIRONMENT_CHANGED. */
  readonly version: string;
}

export interface CloudCompareOptions extends CloudReadOptions {
  /** The environment of the cluster. Defaults to the name in the store. */
  readonly environment?: string;
}

export interface CloudCompareAnswer {
  readonly header: Header;
  /** Sorted by name. */
  readonly variables: readonly CloudVariableDifference[];
  /** Objects that do not contain variables. They are not compared. */
  readonly unreadableKeys: readonly string[];
  /** How long ago the leader has read the store, in milliseconds; 0 if it has read it for this call. */
  readonly ageMs: number;
  /** The version of the environment in the store at that time, for `update` and `delete`. */
  readonly version: string;
}

export interface CloudImportOptions extends CallOptions {
  /** The environment of the cluster. Defaults to the name in the store. */
  readonly environment?: string;
  /** Whether to write. Defaults to false: the answer contains the changes, and nothing is written. */
  readonly apply?: boolean;
  /** Whether to replace other values of the cluster. Defaults to false: such a value lets the import fail with IMPORT_OVERWRITES. */
  readonly overwrite?: boolean;
  /** With `overwrite`: whether an empty value or a placeholder may replace a secret. Defaults to false. */
  readonly allowEmpty?: boolean;
  /** Whether to skip objects that the cluster cannot store. Defaults to false: they let the import fail with STORED_ENVIRONMENT_UNFIT. */
  readonly skipUnfit?: boolean;
  /** Whether to import only what a mirror wrote after the backup from which the cluster was restored. */
  readonly onlyLost?: boolean;
  /** The reason for the change, shown in the history. */
  readonly reason?: string;
}

export interface CloudImportAnswer {
  readonly header: Header;
  /** The differences before the import, sorted by name. */
  readonly variables: readonly CloudVariableDifference[];
  /** Whether the import has written anything. */
  readonly written: boolean;
  /** Whether the environment did not exist in the cluster. */
  readonly created: boolean;
  /** Objects that refer to a secret in another store. An import skips them. */
  readonly skippedKeys: readonly string[];
  /** The objects that `skipUnfit` has skipped, or that the mirror of the place has not adopted or has yet to change. Absent if there are none. */
  readonly unfitObjects?: readonly SkippedObject[];
  /** What to check after an import of lost values, such as added secret marks. Absent if there is nothing. */
  readonly notes?: readonly string[];
}

const read = { repeatable: 'repeatable', began: -1 } as const;
const once = { repeatable: 'once', began: null } as const;

/**
 * Reads and changes environments as they exist in cloud stores, whether a mirror wrote them or not. The leader calls the store with its own
 * credentials. Every method rejects only with {@link EnvCliError}.
 */
export class Clouds {
  readonly #calls: Calls;
  readonly #environments: Environments;

  /** @internal */
  constructor(calls: Calls, environments: Environments) {
    this.#environments = environments;
    this.#calls = calls;
  }

  /**
   * Returns the place, state, last drift and monthly cost of each mirror, and calls no store. Rejects only if the mirrors cannot be listed:
   * a failing store, or a missing right for costs, is a part of the result.
   */
  async overview(options: CallOptions = {}): Promise<CloudOverview> {
    return await overview(this.#calls, () => this.costs(options), options);
  }

  /** Lists the environments of a store, sorted by name. Reads no values. */
  list(place: CloudPlace, options: CloudListOptions = {}): Listing<CloudEnvironment, CloudListPage> {
    const { pageSize = 0 } = options;
    return new Listing(() => async (pageToken) => {
      const fields = { pageSize, pageToken, ...maxAgeOf(options) };
      const request = create(CloudsListRequestSchema, { ...this.#placeOf(place, options), ...fields });
      const response = await this.#calls.unary(Service.method.list, request, this.#calls.bounds(options), read);
      return {
        header: headerOf(response.header),
        items: response.environments.map(cloudEnvironmentOf),
        nextPageToken: response.nextPageToken,
        otherObjectCount: numberOf(response.otherObjectCount),
        ...(response.otherObjects.length > 0 && { otherObjects: response.otherObjects.map(skippedObjectOf) }),
        ageMs: ageMsOf(response),
      };
    });
  }

  /** Returns an environment of a store. The view `full` includes the values of secrets. */
  async get(place: CloudPlace, name: string, options: CallOptions & { readonly view?: View } = {}): Promise<CloudGetAnswer> {
    const view = options.view === 'full' ? WireView.FULL : WireView.MASKED;
    const request = create(CloudsGetRequestSchema, { ...this.#placeOf(place, options), name, view });
    const response = await this.#calls.unary(Service.method.get, request, this.#calls.bounds(options), read);
    return {
      header: headerOf(response.header),
      environment: cloudEnvironmentOf(requireEnvironment(response.environment)),
      variables: response.variables.map(cloudVariableOf),
      unreadableKeys: response.unreadableKeys,
      version: response.version,
    };
  }

  /** Compares an environment of a store with one of the cluster, which has the same name by default. */
  async compare(place: CloudPlace, name: string, options: CloudCompareOptions = {}): Promise<CloudCompareAnswer> {
    const fields = { name, environment: options.environment ?? '', ...maxAgeOf(options) };
    const request = create(CloudsCompareRequestSchema, { ...this.#placeOf(place, options), ...fields });
    const response = await this.#calls.unary(Service.method.compare, request, this.#calls.bounds(options), read);
    return {
      header: headerOf(response.header),
      variables: response.variables.map(differenceOf),
      unreadableKeys: response.unreadableKeys,
      ageMs: ageMsOf(response),
      version: response.version,
    };
  }

  /** Copies an environment of a store into the cluster with `apply`. Without it, returns the changes and writes nothing. */
  async import(place: CloudPlace, name: string, options: CloudImportOptions = {}): Promise<CloudImportAnswer> {
    const { environment = '', apply = false, overwrite = false, reason = '', skipUnfit = false, allowEmpty = false } = options;
    const fields = { name, environment, apply, overwrite, reason, skipUnfit, allowEmpty, onlyLost: options.onlyLost ?? false };
    const request = create(CloudsImportRequestSchema, { ...this.#placeOf(place, options), ...fields });
    const how = apply ? once : read;
    const response = await this.#calls.unary(Service.method.import, request, this.#calls.bounds(options), how);
    const { written, created, skippedKeys } = response;
    return {
      header: headerOf(response.header),
      variables: response.variables.map(differenceOf),
      written,
      created,
      skippedKeys,
      ...(response.unfitObjects.length > 0 && { unfitObjects: response.unfitObjects.map(skippedObjectOf) }),
      ...(response.notes.length > 0 && { notes: response.notes }),
    };
  }

  /**
   * Plans how the mirror `name` takes over a store that is in use. With `apply`, and if the plan has no problems, imports the values and
   * creates the mirror. The mirror then stamps the objects: use `mirrors.wait`. Repeat the call after an interruption, or for new objects.
   */
  async adopt(name: string, target: MirrorTarget, options: CloudAdoptOptions = {}): Promise<CloudAdoption> {
    return await adopt(
      { calls: this.#calls, mirrors: new Mirrors(this.#calls), environments: this.#environments },
      { name, target },
      options,
    );
  }

  /**
   * Synchronises several environments with several stores: `push` delivers through mirrors, `pull` imports, and `check` compares. The answer
   * contains every environment with its outcome. Rejects only if the options are not valid, or if the mirrors cannot be listed.
   */
  async sync(strategy: CloudSyncStrategy, options: CloudSyncOptions = {}): Promise<CloudSyncAnswer> {
    const calls = { clouds: this, mirrors: new Mirrors(this.#calls) };
    return await sync(calls, strategy, { timeoutMs: this.#calls.defaults.timeoutMs, ...options });
  }

  /** Returns how often a mirror has called its store since the leader started to deliver. */
  async usage(mirror: string, options: CallOptions = {}): Promise<CloudUsageAnswer> {
    const request = create(CloudsUsageRequestSchema, { namespace: this.#calls.namespace(options), mirror });
    const response = await this.#calls.unary(Service.method.usage, request, this.#calls.bounds(options), read);
    const { measuredTime, callTime } = response;
    return {
      header: headerOf(response.header),
      callCount: numberOf(response.callCount),
      measuredMs: measuredTime === undefined ? null : durationMs(measuredTime),
      callMs: callTime === undefined ? null : durationMs(callTime),
      recentCallCount: numberOf(response.recentCallCount),
      recentFailureCount: numberOf(response.recentFailureCount),
      freeQuotaShare: response.freeQuotaShare ?? null,
    };
  }

  /** Returns the monthly cost of all mirrors of the namespace, or of one place, with advice. */
  async costs(options: CloudCostsOptions = {}): Promise<CloudCostsAnswer> {
    const { place, refresh = false } = options;
    const fields = { namespace: this.#calls.namespace(options), refresh, ...(place && { place: wirePlace(place) }) };
    const request = create(CloudsCostsRequestSchema, fields);
    return costsOf(await this.#calls.unary(Service.method.costs, request, this.#calls.bounds(options), read));
  }

  /** Creates an environment in a store. Rejects with STORED_ENVIRONMENT_EXISTS if the store has an object of it. */
  async create(
    place: CloudPlace,
    name: string,
    variables: CloudUpdates,
    options: CallOptions = {},
  ): Promise<{ readonly header: Header }> {
    const request = create(CloudsCreateRequestSchema, {
      ...this.#placeOf(place, options),
      name,
      variables: wireUpdates(variables),
    });
    const response = await this.#calls.unary(Service.method.create, request, this.#calls.bounds(options), once);
    return { header: headerOf(response.header) };
  }

  /** Sets and removes variables of an environment that no mirror owns. Other variables stay. */
  async update(
    place: CloudPlace,
    name: string,
    changes: { readonly set?: CloudUpdates; readonly unset?: readonly string[] },
    options: CloudUpdateOptions,
  ): Promise<{ readonly header: Header }> {
    const { set = {}, unset = [] } = changes;
    const fields = { name, version: options.version, set: wireUpdates(set), unset: [...unset] };
    const request = create(CloudsUpdateRequestSchema, { ...this.#placeOf(place, options), ...fields });
    const response = await this.#calls.unary(Service.method.update, request, this.#calls.bounds(options), once);
    return { header: headerOf(response.header) };
  }

  /** Deletes an environment that no mirror owns. */
  async delete(place: CloudPlace, name: string, options: CloudUpdateOptions): Promise<{ readonly header: Header }> {
    const request = create(CloudsDeleteRequestSchema, { ...this.#placeOf(place, options), name, version: options.version });
    const response = await this.#calls.unary(Service.method.delete, request, this.#calls.bounds(options), once);
    return { header: headerOf(response.header) };
  }

  #placeOf(place: CloudPlace, options: CallOptions) {
    return { namespace: this.#calls.namespace(options), place: wirePlace(place) };
  }
}

function maxAgeOf({ maxAgeMs = 0 }: CloudReadOptions): { maxAge?: Duration } {
  return maxAgeMs === 0 ? {} : { maxAge: durationFromMs(Math.round(maxAgeMs)) };
}

function ageMsOf({ age }: { readonly age?: Duration | undefined }): number {
  return age === undefined ? 0 : durationMs(age);
}

function requireEnvironment(environment: WireEnvironment | undefined): WireEnvironment {
  if (environment !== undefined) return environment;
  throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the response contains no environment' });
}

function wireUpdates(updates: CloudUpdates): { name: string; value: string; plain: boolean }[] {
  return Object.entries(updates).map(([name, update]) =>
    typeof update === 'string'
      ? { name, value: update, plain: false }
      : { name, value: update.value, plain: update.plain ?? false },
  );
}
