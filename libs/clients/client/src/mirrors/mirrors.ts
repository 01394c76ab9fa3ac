import { create } from '@bufbuild/protobuf';
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import {
  Mirrors as Service,
  MirrorsCreateRequestSchema,
  MirrorsDeleteRequestSchema,
  MirrorsForecastRequestSchema,
  MirrorsKindsRequestSchema,
  MirrorsListRequestSchema,
  MirrorsPauseRequestSchema,
  MirrorsPlanRequestSchema,
  MirrorsPreviewRequestSchema,
  MirrorsRepairRequestSchema,
  MirrorsResumeRequestSchema,
  MirrorsRetryRequestSchema,
  MirrorsStatusRequestSchema,
  MirrorsTestRequestSchema,
  MirrorsUpdateRequestSchema,
  MirrorsWaitRequestSchema,
  type Mirror as WireMirror,
} from '@env-cli/wire';

import { boundsFrom } from '../calls/bounds.ts';
import { wireReadOptions, type Calls } from '../calls/calls.ts';
import { EnvCliError } from '../errors/error.ts';
import { headerOf, type Header } from '../calls/header.ts';
import { Listing, type Page } from '../calls/listing.ts';
import {
  deliveryOf,
  mirrorOf,
  planItemOf,
  stuckMirrorOf,
  wireMirror,
  wireStatesOf,
  type DeliveryFilter,
  type EnvironmentDelivery,
  type Mirror,
  type MirrorDefinition,
  type PlanItem,
  type StuckMirror,
} from './mirror.ts';
import { dateOf } from './mirror-drift.ts';
import { kindOf, type MirrorKind } from './mirror-kind.ts';
import {
  forecastOf,
  type MirrorChange,
  type MirrorForecast,
  type MirrorRepair,
  type MirrorRepairOptions,
  progressOf,
  responsesOfRun,
} from './mirror-run.ts';
import { type MirrorTestAnswer, mirrorTestOf } from './mirror-test.ts';
import type { CallOptions, ReadOptions } from '../calls/options.ts';
import { numberOf, wireNumber } from '../encoding/numbers.ts';
import { activeTraceparent } from '../calls/trace-context.ts';
import { type Warning, warningOf } from '../calls/warning.ts';

export interface MirrorAnswer {
  readonly header: Header;
  readonly mirror: Mirror;
}

export interface MirrorPreview extends MirrorAnswer {
  /** The existing mirror with this name, or null. */
  readonly current: Mirror | null;
  /** What the definition shows or destroys at the target. */
  readonly warnings: readonly Warning[];
}

export interface MirrorStatusOptions extends CallOptions {
  /** Maximum number of environments in a page, up to 1,000. Defaults to 100. */
  readonly pageSize?: number;
  /** Only environments in one of these states. Pages before the last one can then be empty. Defaults to all environments. */
  readonly states?: readonly DeliveryFilter[];
}

export interface MirrorStatusPage extends Page<EnvironmentDelivery> {
  readonly header: Header;
  readonly mirror: Mirror;
  /** Number of environments that the mirror still has to deliver. */
  readonly pendingCount: number;
  /** All selected environments are delivered up to this revision. */
  readonly deliveredRevision: number;
  /** The estimated cost of a month in US dollars. Absent if it is not known. */
  readonly monthlyCostUsd?: number;
  /** Number of delivered environments whose comparison or repair needs another attempt. Absent for 0. */
  readonly repairingCount?: number;
  /** Number of environments whose last attempt failed, and that get another one. Absent for 0. */
  readonly retryingCount?: number;
  /** Set if the last scan failed. */
  readonly scanFailure?: { readonly error: string; readonly time: Date };
  /** When the present leader last found drift. Absent without the right to read all that the mirror can select. */
  readonly lastDriftTime?: Date;
  /** Set if the leader has compared the whole target, and has found no drift since this time. Without both times, the last drift is unknown. */
  readonly noDriftSinceTime?: Date;
  /** Sentences about the target, such as when a delivered change takes effect. Absent if there are none. */
  readonly notes?: readonly string[];
}

export interface MirrorPlanAnswer {
  readonly header: Header;
  /** Sorted by environment and key. */
  readonly items: readonly PlanItem[];
  /** Whether the plan covers only the first 100 environments. */
  readonly truncated: boolean;
}

export interface MirrorWaitOptions extends CallOptions {
  /** Defaults to all mirrors of the namespace. */
  readonly names?: readonly string[];
  /** The revision to wait for. Defaults to 0: the newest. */
  readonly revision?: number;
}

export interface MirrorWaitAnswer {
  readonly header: Header;
  /** The mirrors that have not delivered the revision, sorted by name. Empty if all have. */
  readonly behind: readonly string[];
  /** The mirrors of `behind` that need an operator. They ended the wait at once. */
  readonly stuck: readonly StuckMirror[];
  /** The mirrors that follow a home in another region. The wait says nothing about their targets. Absent if there are none. */
  readonly standby?: readonly string[];
}

/** Additional time for the response after the wait, in milliseconds. */
const waitMarginMs = 2000;

/** The leader ends a test after two minutes. */
const testMsDefault = 130_000;

const idempotent = { repeatable: 'repeatable', began: null } as const;

/** Manages mirrors and reports their deliveries. Every method rejects only with {@link EnvCliError}. */
export class Mirrors {
  readonly #calls: Calls;

  /** @internal */
  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Creates a mirror. Rejects with MIRROR_OVERLAPS if another mirror writes to the same target. */
  async create(definition: MirrorDefinition, options: CallOptions = {}): Promise<MirrorAnswer> {
    const request = create(MirrorsCreateRequestSchema, { mirror: wireMirror(this.#calls.namespace(options), definition) });
    const response = await this.#calls.unary(Service.method.create, request, this.#calls.bounds(options), {
      repeatable: 'once',
      began: null,
    });
    return { header: headerOf(response.header), mirror: mirrorOf(requireMirror(response.mirror)) };
  }

  /** Replaces the definition of a mirror. Omitted options get their default. The target cannot be changed. */
  async update(definition: MirrorDefinition, options: CallOptions = {}): Promise<MirrorAnswer> {
    const request = create(MirrorsUpdateRequestSchema, { mirror: wireMirror(this.#calls.namespace(options), definition) });
    const how = { repeatable: 'repeatable', began: null } as const;
    const response = await this.#calls.unary(Service.method.update, request, this.#calls.bounds(options), how);
    return { header: headerOf(response.header), mirror: mirrorOf(requireMirror(response.mirror)) };
  }

  /** Returns a definition with its defaults, as `create` or `update` would store it. Needs the same rights, and changes nothing. */
  async preview(definition: MirrorDefinition, options: CallOptions = {}): Promise<MirrorPreview> {
    const request = create(MirrorsPreviewRequestSchema, { mirror: wireMirror(this.#calls.namespace(options), definition) });
    const how = { repeatable: 'repeatable', began: null } as const;
    const { header, mirror, current, warnings } = await this.#calls.unary(
      Service.method.preview,
      request,
      this.#calls.bounds(options),
      how,
    );
    return {
      header: headerOf(header),
      mirror: mirrorOf(requireMirror(mirror)),
      current: current === undefined ? null : mirrorOf(current),
      warnings: warnings.map(warningOf),
    };
  }

  /**
   * Deletes a mirror. Its withdrawal policy decides whether the keys that it created are deleted. Adopted keys stay. With `release`, all
   * keys stay and lose their stamps. With `abandon`, the mirror disappears at once and changes no key. Both also end a deletion in progress.
   */
  async delete(
    name: string,
    options: CallOptions & { readonly abandon?: boolean; readonly release?: boolean } = {},
  ): Promise<{ readonly header: Header }> {
    const { abandon = false, release = false } = options;
    const request = create(MirrorsDeleteRequestSchema, { namespace: this.#calls.namespace(options), name, abandon, release });
    const response = await this.#calls.unary(Service.method.delete, request, this.#calls.bounds(options), {
      repeatable: 'once',
      began: null,
    });
    return { header: headerOf(response.header) };
  }

  /** Lists the mirrors of the namespace, sorted by name. */
  async list(options: ReadOptions = {}): Promise<{ readonly header: Header; readonly mirrors: readonly Mirror[] }> {
    const bounds = this.#calls.bounds(options);
    return await this.#calls.read(options, async (read) => {
      const request = create(MirrorsListRequestSchema, {
        namespace: this.#calls.namespace(options),
        options: wireReadOptions(read.options),
      });
      const response = await this.#calls.unary(Service.method.list, request, bounds, {
        repeatable: 'repeatable',
        began: read.began,
      });
      return { header: headerOf(response.header), mirrors: response.mirrors.map(mirrorOf) };
    });
  }

  /** Describes the kinds of targets that the member supports. */
  async kinds(options: CallOptions = {}): Promise<{ readonly header: Header; readonly kinds: readonly MirrorKind[] }> {
    const request = create(MirrorsKindsRequestSchema);
    const response = await this.#calls.unary(Service.method.kinds, request, this.#calls.bounds(options), idempotent);
    return { header: headerOf(response.header), kinds: response.kinds.map(kindOf) };
  }

  /** Returns the delivery status of each environment and variable. */
  status(name: string, options: MirrorStatusOptions = {}): Listing<EnvironmentDelivery, MirrorStatusPage> {
    const { pageSize = 0, states = [] } = options;
    const filter = wireStatesOf(states);
    return new Listing(() => async (pageToken) => {
      const request = create(MirrorsStatusRequestSchema, {
        namespace: this.#calls.namespace(options),
        name,
        pageSize,
        pageToken,
        ...filter,
      });
      const how = { repeatable: 'repeatable', began: -1 } as const;
      const response = await this.#calls.unary(Service.method.status, request, this.#calls.bounds(options), how);
      return {
        header: headerOf(response.header),
        items: response.environments.map(deliveryOf),
        nextPageToken: response.nextPageToken,
        mirror: mirrorOf(requireMirror(response.mirror)),
        pendingCount: numberOf(response.pendingCount),
        deliveredRevision: numberOf(response.deliveredRevision),
        ...(response.monthlyCostUsd !== undefined && { monthlyCostUsd: response.monthlyCostUsd }),
        ...(response.repairingCount > 0n && { repairingCount: numberOf(response.repairingCount) }),
        ...(response.retryingCount > 0n && { retryingCount: numberOf(response.retryingCount) }),
        ...(response.scanError !== '' && { scanFailure: { error: response.scanError, time: dateOf(response.scanErrorTime) } }),
        ...(response.lastDriftTime && { lastDriftTime: dateOf(response.lastDriftTime) }),
        ...(response.noDriftSinceTime && { noDriftSinceTime: dateOf(response.noDriftSinceTime) }),
        ...(response.notes.length > 0 && { notes: response.notes }),
      };
    });
  }

  /** Returns what a delivery would do, for one environment or for the first 100. Reads the target and writes nothing. */
  async plan(name: string, options: CallOptions & { readonly environment?: string } = {}): Promise<MirrorPlanAnswer> {
    const { environment = '' } = options;
    const request = create(MirrorsPlanRequestSchema, { namespace: this.#calls.namespace(options), name, environment });
    const how = { repeatable: 'repeatable', began: -1 } as const;
    const response = await this.#calls.unary(Service.method.plan, request, this.#calls.bounds(options), how);
    return { header: headerOf(response.header), items: response.items.map(planItemOf), truncated: response.truncated };
  }

  /**
   * Counts what a change would do at the target, and yields the sums about once a second. Needs the rights of the change, and writes
   * nothing. `timeoutMs` limits the time without progress.
   */
  async *forecast(change: MirrorChange, options: CallOptions = {}): AsyncGenerator<MirrorForecast, void, void> {
    const namespace = this.#calls.namespace(options);
    const request = create(MirrorsForecastRequestSchema, {
      change:
        change.kind === 'delete'
          ? { case: 'delete', value: { namespace, name: change.name, release: change.release ?? false } }
          : { case: change.kind, value: { mirror: wireMirror(namespace, change.definition) } },
    });
    const call = (runId: string) =>
      this.#calls.unary(Service.method.forecast, { ...request, runId }, this.#calls.bounds(options), idempotent);
    for await (const [run, response] of responsesOfRun(call, options.timeoutMs ?? this.#calls.defaults.timeoutMs))
      yield forecastOf(run, response);
  }

  /**
   * Compares the target now, handles drift as a scan does, and yields the progress about once a second. `status` has the results, and
   * `clouds.sync('push')` combines both. `timeoutMs` limits the time without progress.
   */
  async *repair(name: string, options: MirrorRepairOptions = {}): AsyncGenerator<MirrorRepair, void, void> {
    const { environments, overwrite = false, timeoutMs = this.#calls.defaults.timeoutMs } = options;
    // In the API, an empty list means all.
    if (environments?.length === 0) return;
    const namespace = this.#calls.namespace(options);
    const request = create(MirrorsRepairRequestSchema, { namespace, name, environments: [...(environments ?? [])], overwrite });
    const call = (runId: string) =>
      this.#calls.unary(Service.method.repair, { ...request, runId }, this.#calls.bounds(options), idempotent);
    for await (const [run, response] of responsesOfRun(call, timeoutMs)) {
      const deleted = response.deleted.map(({ environment, key }) => ({ environment, key }));
      yield { ...progressOf(run), startTime: dateOf(run.startTime), ...(deleted.length > 0 && { deleted }) };
    }
  }

  /**
   * Lets the leader create, read, change and remove one probe at the target. Workloads are only read. A failed step does not
   * reject: check `passed`. `timeoutMs` defaults to 130 seconds. With a definition of a store, the mirror does not have to exist.
   */
  async test(mirror: string | MirrorDefinition, options: CallOptions = {}): Promise<MirrorTestAnswer> {
    const namespace = this.#calls.namespace(options);
    const fields =
      typeof mirror === 'string' ? { name: mirror } : { name: mirror.name, definition: wireMirror(namespace, mirror) };
    const request = create(MirrorsTestRequestSchema, { namespace, ...fields });
    const bounds = this.#calls.bounds(options, options.timeoutMs ?? testMsDefault);
    return mirrorTestOf(await this.#calls.unary(Service.method.test, request, bounds, idempotent));
  }

  /** Tries the failed deliveries of one environment or of the whole mirror at once. `changed` is false if there were none. */
  async retry(
    name: string,
    options: CallOptions & { readonly environment?: string } = {},
  ): Promise<{ readonly header: Header; readonly changed: boolean }> {
    const { environment = '' } = options;
    return await this.#retry({ name, environment }, options);
  }

  /** Takes the target back from a cluster that was restored from a backup of this one, and delivers all environments again. */
  async takeBack(name: string, options: CallOptions = {}): Promise<{ readonly header: Header; readonly changed: boolean }> {
    return await this.#retry({ name, takeBack: true }, options);
  }

  /**
   * Gives a target whose names contain no environment, such as a repository, to an environment. It takes over the objects of the one that has
   * left the mirror. Needs feature level 9.
   */
  async bind(
    name: string,
    environment: string,
    options: CallOptions = {},
  ): Promise<{ readonly header: Header; readonly changed: boolean }> {
    return await this.#retry({ name, environment, bind: true }, options);
  }

  /** Stops reporting abandoned environments. Their objects stay at the target. `changed` is false if there were none. */
  async forget(name: string, options: CallOptions = {}): Promise<{ readonly header: Header; readonly changed: boolean }> {
    return await this.#retry({ name, forgetAbandoned: true }, options);
  }

  async #retry(
    fields: { readonly name: string; readonly environment?: string } & Partial<
      Record<'takeBack' | 'forgetAbandoned' | 'bind', true>
    >,
    options: CallOptions,
  ): Promise<{ readonly header: Header; readonly changed: boolean }> {
    const request = create(MirrorsRetryRequestSchema, { namespace: this.#calls.namespace(options), ...fields });
    const response = await this.#calls.unary(Service.method.retry, request, this.#calls.bounds(options), idempotent);
    return { header: headerOf(response.header), changed: response.changed };
  }

  /** Pauses deliveries until `resume`. Pending deliveries are kept. */
  async pause(name: string, options: CallOptions = {}): Promise<MirrorAnswer> {
    const request = create(MirrorsPauseRequestSchema, { namespace: this.#calls.namespace(options), name });
    const response = await this.#calls.unary(Service.method.pause, request, this.#calls.bounds(options), idempotent);
    return { header: headerOf(response.header), mirror: mirrorOf(requireMirror(response.mirror)) };
  }

  /** Resumes deliveries, including those that became pending during the pause. */
  async resume(name: string, options: CallOptions = {}): Promise<MirrorAnswer> {
    const request = create(MirrorsResumeRequestSchema, { namespace: this.#calls.namespace(options), name });
    const response = await this.#calls.unary(Service.method.resume, request, this.#calls.bounds(options), idempotent);
    return { header: headerOf(response.header), mirror: mirrorOf(requireMirror(response.mirror)) };
  }

  /**
   * Waits until mirrors have delivered a revision, for at most `timeoutMs`. Returns the mirrors that have not. A mirror that
   * needs an operator (its delivery failed permanently, or it is paused) ends the wait at once.
   *
   * Without a timeout, the default of the cluster applies.
   */
  async wait(options: MirrorWaitOptions = {}): Promise<MirrorWaitAnswer> {
    const { names = [], revision = 0, timeoutMs = this.#calls.defaults.timeoutMs } = options;
    const request = create(MirrorsWaitRequestSchema, {
      namespace: this.#calls.namespace(options),
      names: [...names],
      revision: wireNumber(revision, 'revision'),
      ...(Number.isFinite(timeoutMs) ? { timeout: durationFromMs(timeoutMs) } : {}),
    });
    const bounds = boundsFrom(timeoutMs + waitMarginMs, options.signal, activeTraceparent());
    const response = await this.#calls.unary(Service.method.wait, request, bounds, { repeatable: 'repeatable', began: -1 });
    return {
      header: headerOf(response.header),
      behind: response.behind,
      stuck: response.stuck.map(stuckMirrorOf),
      ...(response.standby.length > 0 && { standby: response.standby }),
    };
  }
}

function requireMirror(mirror: WireMirror | undefined): WireMirror {
  if (mirror === undefined) throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the response contains no mirror' });
  return mirror;
}
