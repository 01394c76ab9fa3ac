import {
  isOwn,
  type ObservedKey,
  type ObservedTarget,
  type Stamp,
  type Step,
  type StepResult,
  type WantedKey,
} from '@env-cli/mirroring';
import {
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetDenial,
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import { encodeUtf8 } from '@env-cli/support';

import type { StoreCalls } from '../lazy-store.ts';
import { describeWorkloads } from '../rollout.ts';
import { keysOf } from './render-workloads.ts';
import { markerPrefix, type WorkloadMarker } from './workload-marker.ts';
import type { ListedWorkload, PlatformWorkload, WorkloadPlatform } from './workload-platform.ts';
import type { WorkloadTarget } from './workload-target.ts';
import { WorkloadDelivery } from './workload-delivery.ts';
import { markersIn, variablesIn, type WorkloadView } from './workload-view.ts';

/**
 * The environment variables of workloads. Each workload of an environment is a key with all variables of the environment. Variables of other owners
 * stay. One more variable contains the stamp of the mirror, so that variables and stamp change together.
 *
 * Each write restarts the workload. The workloads of an environment restart one after the other, and none after a failure. The cluster has the
 * content before the write in its history, and the mirror writes it again after a failure.
 */
export class WorkloadStore<Described extends PlatformWorkload> implements StoreCalls {
  readonly #target: WorkloadTarget;
  readonly #context: ProviderContext;
  readonly #platform: WorkloadPlatform<Described>;
  readonly #delivery: WorkloadDelivery<Described>;

  constructor(
    target: WorkloadTarget,
    context: ProviderContext,
    platform: WorkloadPlatform<Described>,
    nowMs: () => number = () => Date.now(),
  ) {
    this.#target = target;
    this.#context = context;
    this.#platform = platform;
    this.#delivery = new WorkloadDelivery(target, context, platform, nowMs);
  }

  async read(
    environment: string,
    keys: readonly string[],
    calls: ReadCalls,
    wanted: readonly WantedKey[] = [],
  ): Promise<ObservedTarget> {
    const observed: ObservedKey[] = [];
    const missingWorkloads: string[] = [];
    const sharers: Stamp[] = [];
    let takesVariables = false;
    for (const key of new Set([...keys, ...keysOf(this.#target, environment)])) {
      const workload = await this.#platform.describe(key, calls);
      if (workload === null) {
        missingWorkloads.push(key);
        continue;
      }
      const content = wanted.find((each) => each.key === key)?.content;
      const view = await this.#delivery.writerViewOf(workload, environment);
      sharers.push(...view.otherMarkers.map(({ stamp }) => stamp));
      takesVariables ||= content?.kind === 'value' && view.takesVariablesFor(content.bytes);
      const found = this.#observe(key, view, content?.kind === 'value' ? content : null);
      if (found !== null) observed.push(found);
    }
    return {
      keys: observed,
      ...(missingWorkloads.length > 0 && { missingWorkloads }),
      ...(sharers.length > 0 && { sharers }),
      ...(takesVariables && { takesVariables }),
    };
  }

  /** Executes the steps in the order of the workloads. After a failure, and during a restart, the others wait. */
  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const results: StepResult[] = [];
    let stop: { readonly key: string; readonly error: TargetError } | null = null;
    for (const step of steps.toSorted((a, b) => this.#positionOf(a) - this.#positionOf(b))) {
      const { key } = step;
      if (stop !== null) {
        const { class: failureClass, retryAfterMs } = stop.error;
        const message = `not changed yet: it waits until ${stop.key} is healthy with the new variables`;
        results.push({ key, failure: { class: failureClass, message, retryAfterMs }, version: '' });
        continue;
      }
      try {
        results.push({ key, failure: null, version: await this.#delivery.execute(step, calls) });
      } catch (error) {
        if (!(error instanceof TargetError)) throw error;
        results.push({ key, failure: error.failure, version: '' });
        stop = { key, error };
      }
    }
    return results;
  }

  async imported(
    key: string,
    found: ObservedKey,
    _variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const delivered = await this.#delivery.variablesOf(key, found, calls);
    return delivered === null ? null : [...delivered].map(([name, value]) => ({ name, value: encodeUtf8(value) }));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const { length } of this.#ownMarkers(calls)) count += length;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const seen = new Set<string>();
    for await (const markers of this.#ownMarkers(calls)) {
      for (const { stamp } of markers) {
        if (!seen.has(stamp.environment)) yield stamp.environment;
        seen.add(stamp.environment);
      }
    }
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const wanted = environment === null ? null : keysOf(this.#target, environment);
    for await (const listed of this.#list(calls)) {
      const key = listed.name;
      if (wanted !== null && !wanted.includes(key)) continue;
      if ('error' in listed) {
        if (wanted !== null) throw listed.error;
        const problem = `cannot be read (${listed.error.message})`;
        yield { key, environment: null, changedMs: null, secret: true, variables: null, problem, stamps: async () => [] };
        continue;
      }
      const { variables } = listed;
      const own = [...variables].filter(([name]) => !name.startsWith(markerPrefix));
      // A workload without variables has no environment.
      if (own.length === 0) continue;
      const isVisible = own.every(([, value]) => value !== null);
      yield {
        key,
        environment: environment ?? markersIn(variables)[0]?.stamp.environment ?? this.#environmentOf(key),
        changedMs: null,
        secret: true,
        variables: withValues && isVisible ? own.map(([name, value]) => ({ name, value: encodeUtf8(value!) })) : null,
        mirroredNames: markersIn(variables).flatMap(({ stamp, names }) => (stamp.environment === environment ? names : [])),
        stamps: async () => markersIn(variables).map(({ stamp }) => stamp),
      };
    }
  }

  close(): Promise<void> {
    return this.#platform.close();
  }

  /** A workload that refuses to be read does not fail the list. Its own deliveries read it by name, and fail. */
  async *#list(calls: ReadCalls): AsyncGenerator<ListedWorkload> {
    let denial: TargetDenial | null = null;
    let hasReadOne = false;
    for await (const listed of this.#platform.list(calls)) {
      if (!('error' in listed)) hasReadOne = true;
      else if (listed.error instanceof TargetDenial) denial ??= listed.error;
      else if (listed.error.class !== 'refused') throw listed.error;
      yield listed;
    }
    // The cause is then the role of the mirror, and not a single workload.
    if (denial !== null && !hasReadOne) throw denial;
  }

  /** The markers of this mirror in each workload. */
  async *#ownMarkers(calls: ReadCalls): AsyncGenerator<readonly WorkloadMarker[]> {
    for await (const listed of this.#list(calls)) {
      if ('variables' in listed) yield markersIn(listed.variables).filter(({ stamp }) => isOwn(stamp, this.#context.owner));
    }
  }

  #observe(
    key: string,
    view: WorkloadView,
    wanted: { readonly bytes: Uint8Array; readonly attributes: string; readonly hash: string } | null,
  ): ObservedKey | null {
    const { version } = view.workload;
    const variables = wanted === null ? new Map<string, string>() : variablesIn(wanted.bytes);
    const remark = this.#delivery.conflictOf(view, variables);
    if (remark !== null) return { key, stamps: [], landed: true, valueHash: '', version, remark };
    if (view.marker === null) {
      // If a variable is missing, the write adds it. If all have the wanted values, the mirror takes them over.
      const isEqual =
        wanted?.attributes === '' && [...variables].every(([name, value]) => view.workload.variables.get(name) === value);
      return isEqual && variables.size > 0 ? { key, stamps: [], landed: true, valueHash: wanted.hash, version } : null;
    }
    const { stamp } = view.marker;
    const { valueHash } = view;
    const landed = valueHash !== stamp.valueHash || this.#delivery.rolloutOf(view).state === 'healthy';
    // The withdrawal from a workload keeps the variables that it had before, so the mirror never has to release it.
    return {
      key,
      stamps: [{ ...stamp, origin: 'created' }],
      landed,
      valueHash,
      version,
      note: describeWorkloads([this.#delivery.reported(key, view)]),
      ...(this.#target.blocksSecrets && { readable: view.marker.names }),
    };
  }

  #positionOf(step: Step): number {
    return step.kind === 'delete' || step.kind === 'release' ? 0 : keysOf(this.#target, step.stamp.environment).indexOf(step.key);
  }

  #environmentOf(key: string): string | null {
    return this.#target.names.map((names) => names.environmentOf(key)).find((environment) => environment !== null) ?? null;
  }
}
