import type { ObservedKey, Step } from '@env-cli/mirroring';
import { type ProviderContext, type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import { decodeUtf8 } from '@env-cli/support';

import { rolloutInProgress, type Workload } from '../rollout.ts';
import { changedMeanwhile, type StepOf } from '../steps.ts';
import { keysOf, workloadContentOf } from './render-workloads.ts';
import { markedContentOf, markerOf, markerPrefix, markerText, type WorkloadMarker } from './workload-marker.ts';
import type { PlatformWorkload, VariableChanges, WorkloadPlatform } from './workload-platform.ts';
import type { WorkloadTarget } from './workload-target.ts';
import { contentOf, isContentOf, markersIn, variablesIn, WorkloadView } from './workload-view.ts';

/** Time between two checks of a rollout, in milliseconds. */
const checkIntervalMs = 5_000;

/** The parts of a marker that depend on the reason of a write. */
type Write = Pick<WorkloadMarker, 'stamp' | 'attributes' | 'before' | 'failed'>;

/**
 * Changes one workload, follows its restart, and restores the earlier variables after a failure. Everything that it knows is in the marker, so that a
 * new leader continues a restart and starts no second one.
 */
export class WorkloadDelivery<Described extends PlatformWorkload> {
  readonly #target: WorkloadTarget;
  readonly #context: ProviderContext;
  readonly #platform: WorkloadPlatform<Described>;
  readonly #nowMs: () => number;

  constructor(target: WorkloadTarget, context: ProviderContext, platform: WorkloadPlatform<Described>, nowMs: () => number) {
    this.#target = target;
    this.#context = context;
    this.#platform = platform;
    this.#nowMs = nowMs;
  }

  viewOf(workload: Described, environment: string): WorkloadView<Described> {
    return new WorkloadView(workload, this.#context.owner, environment, this.#context.hash);
  }

  /** A view for a delivery, which can take variables from environments that need fewer approvals. */
  async writerViewOf(workload: Described, environment: string): Promise<WorkloadView<Described>> {
    const { owner, hash, outranks } = this.#context;
    const { markerName } = this.viewOf(workload, environment);
    const yielding = new Map<string, WorkloadMarker>();
    for (const [name, value] of workload.variables) {
      const marker = name.startsWith(markerPrefix) && name !== markerName ? markerOf(value) : null;
      if (marker !== null && (await outranks?.(environment, marker.stamp))) yielding.set(name, marker);
    }
    return new WorkloadView(workload, owner, environment, hash, yielding);
  }

  rolloutOf(view: WorkloadView): PlatformWorkload['rollout'] {
    return view.rolloutAt(this.#nowMs(), this.#target.rollout.timeoutMs);
  }

  reported(key: string, view: WorkloadView): Workload {
    const { marker } = view;
    const content = marker === null ? null : { revision: marker.stamp.revision, hash: marker.stamp.valueHash };
    const { state, progress, warning, uncheckedReason } = this.rolloutOf(view);
    const warnings = [uncheckedReason && `health not checked: ${uncheckedReason}`, warning].filter(Boolean);
    return { name: `${this.#platform.noun} ${key}`, content, isRestarting: true, state, progress, warning: warnings.join('; ') };
  }

  /** Why the mirror must not write the wanted variables; null if it can. */
  conflictOf(view: WorkloadView, wanted: ReadonlyMap<string, string>): string | null {
    const { noun } = this.#platform;
    const shared = view.sharedWith(wanted);
    if (shared !== null) {
      const { names, environment, mirror } = shared;
      return `the ${noun} already has ${names.join(', ')} from the environment ${environment} (mirror ${mirror}): remove them from one of the two environments`;
    }
    const conflicts =
      this.#target.existing === 'refuse' ? view.conflictsWith(wanted).filter((name) => !view.isYielded(name)) : [];
    if (conflicts.length === 0) return null;
    return `the ${noun} already has ${conflicts.join(', ')} with other values: remove them there, or use a mirror with --existing-variables replace`;
  }

  /** The variables of the mirror in a workload that was found. Null: the platform hides them, and the history no longer contains them. */
  async variablesOf(key: string, found: ObservedKey, calls: ReadCalls): Promise<ReadonlyMap<string, string> | null> {
    const workload = await this.#described(key, found, calls);
    return this.#deliveredOf(this.viewOf(workload, found.stamps.at(-1)?.environment ?? ''));
  }

  /** Executes a step. Returns the version of the workload. Rejects while it restarts, and if it does not become healthy. */
  execute(step: Step, calls: WriteCalls): Promise<string> {
    if (step.kind === 'release') throw new TargetError('refused', 'a workload cannot be released without a restart');
    return step.kind === 'delete' ? this.#withdraw(step, calls) : this.#deliver(step, calls);
  }

  async #deliver(step: StepOf<'write'> | StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, stamp, found } = step;
    const workload = await this.#described(key, found, calls);
    const view = await this.writerViewOf(workload, stamp.environment);
    const { marker } = view;
    if (marker !== null && view.valueHash === marker.stamp.valueHash && stamp.valueHash === marker.stamp.valueHash) {
      const version = await this.#advance(key, view, calls);
      if (found?.landed === false) await this.#reportWarning(key, stamp.environment, calls);
      return version;
    }
    const wanted =
      step.kind === 'write'
        ? variablesIn(step.bytes)
        : new Map(step.variables.map((name) => [name, workload.variables.get(name) ?? '']));
    // The workload did not exist or had no variable of the environment when it was read.
    if (found === null && this.conflictOf(view, wanted) !== null) throw changedMeanwhile(key);
    await this.#checkEarlier(step, calls);
    if (step.kind === 'write') await this.#checkReferences(key, view, step, wanted);
    const rollout = this.rolloutOf(view);
    if (marker !== null) await this.#refuseFailed(key, view, step, calls);
    this.#waitForOthers(key, view);
    const writtenMs = Math.max(...markersIn(workload.variables).map((each) => each.writtenMs), -Infinity);
    const restMs = writtenMs + this.#target.rollout.restartIntervalMs - this.#nowMs();
    // After a failure, the workload gets new content at once.
    if (restMs > 0 && rollout.state !== 'failed') throw rolloutInProgress([this.reported(key, view)], restMs);
    // An unfinished rollout has not proved its content. The content before it stays the one to restore.
    const before = marker === null ? null : rollout.state === 'healthy' ? markedContentOf(marker.stamp) : marker.before;
    const attributes = step.kind === 'write' ? step.attributes : '';
    await this.#write(key, view, wanted, { stamp, attributes, before, failed: null }, step.variables, calls);
    // The next read confirms the restart.
    throw new TargetError('in-progress', `${this.#platform.noun} ${key} restarts with revision ${stamp.revision}`, 0);
  }

  /** The mirror has written the wanted variables. Returns the version if the workload is healthy with them, and otherwise rejects. */
  async #advance(key: string, view: WorkloadView<Described>, calls: WriteCalls): Promise<string> {
    const { state, progress } = await this.#continued(key, view, calls);
    if (state === 'healthy') return view.workload.version;
    const workloads = [this.reported(key, view)];
    if (state === 'progressing') throw rolloutInProgress(workloads, checkIntervalMs);
    const { stamp } = view.marker!;
    const problem = `${this.#platform.noun} ${key} does not become healthy with revision ${stamp.revision} (${progress})`;
    if (this.#target.rollout.onFailure === 'leave' || view.isLastChangeOurs === null) throw new TargetError('refused', problem);
    await this.#restore(key, view, problem, calls);
    throw rolloutInProgress(workloads, 0);
  }

  /** Only a read adds a warning to the status. If a rollout has ended with one during a step, this rejects, so that another read follows. */
  async #reportWarning(key: string, environment: string, calls: ReadCalls): Promise<void> {
    const workload = await this.#platform.describe(key, calls);
    const reported = workload === null ? null : this.reported(key, this.viewOf(workload, environment));
    if (reported?.state === 'healthy' && reported.warning) throw rolloutInProgress([reported], 0);
  }

  /** What became of the mirror's write, after the platform has continued it. */
  async #continued(key: string, view: WorkloadView<Described>, calls: WriteCalls): Promise<PlatformWorkload['rollout']> {
    const rollout = this.rolloutOf(view);
    const isUnfinished = view.workload.rollout.state === 'progressing' && this.#platform.advance !== undefined;
    if (!isUnfinished || rollout.state === 'healthy') return rollout;
    // A change does not continue without a leader. It must get the chance before its timeout counts.
    const continued = await this.#platform.advance!(key, view.workload, calls);
    return continued.state === 'progressing' ? rollout : continued;
  }

  /** Writes the variables before the last write again. */
  async #restore(key: string, view: WorkloadView<Described>, problem: string, calls: WriteCalls): Promise<void> {
    const { stamp, before, kept, overwritten, failed } = view.marker!;
    if (failed !== null)
      throw new TargetError('refused', `${problem}, which the mirror restored after revision ${failed.revision} failed`);
    const rolledBack = markedContentOf(stamp);
    // The content of revision 0 is that of the workload before the mirror.
    if (before === null || before.revision === 0) {
      const delivered = kept.length === 0 ? null : await this.#deliveredOf(view);
      const own = new Map([...(delivered ?? [])].filter(([name]) => kept.includes(name)));
      const empty = { ...stamp, revision: 0, valueHash: view.hashOf(contentOf(own), '') };
      await this.#write(key, view, own, { stamp: empty, attributes: '', before: null, failed: rolledBack }, overwritten, calls);
      return;
    }
    const earlier = await this.#context.earlier?.(stamp.environment, before.revision);
    const { bytes, attributes } = workloadContentOf(this.#target, this.#context.hash, earlier ?? []);
    const restored = { ...stamp, revision: before.revision, valueHash: view.hashOf(bytes, attributes) };
    if (!isContentOf(restored, before)) {
      const cause = 'it is no longer in the history of the cluster, or the options of the mirror have changed';
      const reason = `revision ${before.revision} cannot be restored: ${cause}`;
      throw new TargetError('refused', `${problem}, and ${reason}. Change the environment`);
    }
    const variables = variablesIn(bytes);
    if (isSame(variables, view.delivered)) {
      const { secretsFrom } = this.#target;
      const reason =
        secretsFrom === null
          ? `revision ${before.revision} has the same variables`
          : `only secrets changed, which the mirror ${secretsFrom} writes`;
      throw new TargetError('refused', `${problem}, and a rollback would not help: ${reason}. Change the environment`);
    }
    const names = [...(earlier ?? []).map(({ name }) => name), ...overwritten];
    await this.#write(key, view, variables, { stamp: restored, attributes, before: null, failed: rolledBack }, names, calls);
  }

  /** Rejects if the workload has no reference to a secret, or if the other mirror has not delivered the secrets yet. */
  async #checkReferences(
    key: string,
    view: WorkloadView,
    { stamp: { environment }, variables: names }: StepOf<'write'>,
    written: ReadonlyMap<string, string>,
  ): Promise<void> {
    const { secretsFrom, secretsProblem } = this.#target;
    if (secretsFrom === null) return;
    const secrets = names.filter((name) => !written.has(name));
    const own = await this.#valuesAmong(view, secrets);
    const missing = secrets.filter((name) => !view.workload.variables.has(name) || own.includes(name));
    if (missing.length > 0) {
      const other = (await this.#context.definitionOf?.(secretsFrom)) ?? null;
      const obstacle = other === null ? null : (secretsProblem?.(other) ?? null);
      if (obstacle !== null) throw new TargetError('refused', `the mirror ${secretsFrom} ${obstacle}`);
      const isExposed = own.length > 0 && !view.workload.hidesValues;
      const exposure = isExposed ? `. Until then, the plain value of ${own.join(', ')} is still exposed there` : '';
      const problem = `the ${this.#platform.noun} ${key} has no reference to the secret ${missing.join(', ')}`;
      throw new TargetError('refused', `${problem}: add it. The mirror ${secretsFrom} writes the secrets${exposure}`);
    }
    const delivery = (await this.#context.deliveryOf?.(secretsFrom, environment)) ?? 'delivered';
    if (delivery === 'delivered') return;
    if (delivery === 'pending') {
      throw new TargetError('in-progress', `it waits until the mirror ${secretsFrom} has delivered the secrets`, checkIntervalMs);
    }
    const problem =
      delivery === 'failed'
        ? 'could not deliver the secrets: see its status'
        : 'does not exist, or does not select this environment';
    throw new TargetError('refused', `the mirror ${secretsFrom} ${problem}`);
  }

  /** The variables that still have a value of this mirror, from the time before the option `secrets_from` or before the variable became a secret. */
  async #valuesAmong(view: WorkloadView, names: readonly string[]): Promise<readonly string[]> {
    const { marker, workload } = view;
    const { variables, references, hidesValues = false } = workload;
    const isReference = (name: string) => references?.has(name) ?? (!hidesValues && variables.get(name) === null);
    const own = names.filter((name) => marker?.names.includes(name) === true && !isReference(name));
    if (own.length === 0) return own;
    const earlier = (await this.#context.earlier?.(marker!.stamp.environment, marker!.stamp.revision)) ?? null;
    const values = new Map(earlier?.map(({ name, value }) => [name, decodeUtf8(value)]));
    // Some platforms keep references as normal values. Another value than that of the mirror is one.
    return own.filter((name) => earlier === null || variables.get(name) === null || variables.get(name) === values.get(name));
  }

  /** Rejects if a workload that restarts earlier does not have the new content, for example because of a conflict. */
  async #checkEarlier({ key, stamp }: StepOf<'write'> | StepOf<'mark'>, calls: ReadCalls): Promise<void> {
    const keys = keysOf(this.#target, stamp.environment);
    for (const earlier of keys.slice(0, Math.max(0, keys.indexOf(key)))) {
      const workload = await this.#platform.describe(earlier, calls);
      const marker = workload === null ? null : this.viewOf(workload, stamp.environment).marker;
      if (marker?.stamp.valueHash === stamp.valueHash) continue;
      throw new TargetError('refused', `it is not changed, because ${earlier} comes first and does not have the new variables`);
    }
  }

  /** Rejects while the workload restarts for another environment, so that its health shows the effect of one change. */
  #waitForOthers(key: string, { workload, otherMarkers }: WorkloadView): void {
    const { replaced, rollout } = workload;
    const last = otherMarkers.find((marker) => marker.replaced === replaced);
    if (last === undefined || rollout.state === 'healthy') return;
    if (this.#nowMs() - last.writtenMs > this.#target.rollout.timeoutMs + (rollout.plannedWaitMs ?? 0)) return;
    const { noun } = this.#platform;
    const problem = `it waits until the ${noun} ${key} has restarted for the environment ${last.stamp.environment}`;
    throw new TargetError('in-progress', problem, checkIntervalMs);
  }

  /** Rejects if the wanted content was rolled back, until the environment or the workload changes. */
  async #refuseFailed(
    key: string,
    view: WorkloadView<Described>,
    { stamp }: StepOf<'write'> | StepOf<'mark'>,
    calls: WriteCalls,
  ): Promise<void> {
    const { failed, stamp: restored } = view.marker!;
    if (failed === null || !isContentOf(stamp, failed) || view.isLastChangeOurs === false) return;
    const workloads = [this.reported(key, view)];
    const { state } = await this.#continued(key, view, calls);
    if (state === 'progressing') throw rolloutInProgress(workloads, checkIntervalMs);
    const { noun } = this.#platform;
    const earlier = restored.revision === 0 ? 'its earlier variables' : `revision ${restored.revision}`;
    const helps = state === 'healthy' ? '' : ', but it is still not healthy';
    throw new TargetError(
      'refused',
      `${noun} ${key} did not become healthy with revision ${failed.revision}, and the mirror restored ${earlier}${helps}. To try it again, change the environment or the ${noun}`,
    );
  }

  async #withdraw({ key, found }: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const workload = await this.#described(key, found, calls);
    const view = this.viewOf(workload, found.stamps.at(-1)?.environment ?? '');
    const { names, kept } = view.marker!;
    const remove = new Set([...names.filter((name) => !kept.includes(name)), view.markerName]);
    // A platform that hides values needs them again.
    const hidden = kept.filter((name) => workload.variables.get(name) === null);
    const delivered = hidden.length === 0 ? null : await this.#deliveredOf(view);
    const set = new Map([...(delivered ?? [])].filter(([name]) => hidden.includes(name)));
    await this.#platform.change(key, workload, { set, remove }, calls);
    return '';
  }

  /** The variables of the mirror in a workload. Hidden values are those of the cluster's history. Null: it no longer contains them. */
  async #deliveredOf(view: WorkloadView): Promise<ReadonlyMap<string, string> | null> {
    if (view.delivered !== null) return view.delivered;
    const { stamp, names } = view.marker!;
    const earlier = (await this.#context.earlier?.(stamp.environment, stamp.revision)) ?? [];
    const { bytes, attributes } = workloadContentOf(this.#target, this.#context.hash, earlier);
    if (view.hashOf(bytes, attributes) !== stamp.valueHash) return null;
    const written = variablesIn(bytes);
    const { variables } = view.workload;
    const present = names.filter((name) => variables.has(name));
    return new Map(present.map((name) => [name, variables.get(name) ?? written.get(name)!]));
  }

  /** `environmentNames` are the variables of the environment, also those that the mirror does not write. They are never removed. */
  async #write(
    key: string,
    view: WorkloadView<Described>,
    wanted: ReadonlyMap<string, string>,
    write: Write,
    environmentNames: readonly string[],
    calls: WriteCalls,
  ): Promise<void> {
    const { workload, marker, markerName } = view;
    const names = [...wanted.keys()].toSorted();
    // A rollback must not remove a variable that the program had from a yielding environment.
    const overwritten = [
      ...new Set([...view.conflictsWith(wanted), ...view.othersIn(wanted).filter((name) => view.isYielded(name))]),
    ].toSorted();
    const equal = view.othersIn(wanted).filter((name) => !overwritten.includes(name));
    const kept = [...(marker?.kept ?? []), ...equal].filter((name) => wanted.has(name)).toSorted();
    const text = markerText({ ...write, names, kept, overwritten, replaced: workload.version, writtenMs: this.#nowMs() });
    const changes: VariableChanges = {
      set: new Map([...wanted, ...view.markersWithout(wanted), [markerName, text]]),
      remove: new Set((marker?.names ?? []).filter((name) => !wanted.has(name) && !environmentNames.includes(name))),
    };
    await this.#platform.change(key, workload, changes, calls);
  }

  /** Reads a workload again. Rejects as `conflict` if it is no longer the one that was found. */
  async #described(key: string, found: ObservedKey | null, calls: ReadCalls): Promise<Described> {
    const workload = await this.#platform.describe(key, calls);
    const { noun } = this.#platform;
    if (workload === null && found === null) {
      const next = 'create it, then run `env-cli mirror retry`. To write to another one, use --name-template';
      throw new TargetError('refused', `the ${noun} ${key} does not exist: ${next}`);
    }
    if (workload === null || (found !== null && workload.version !== found.version)) throw changedMeanwhile(key);
    return workload;
  }
}

function isSame(a: ReadonlyMap<string, string>, b: ReadonlyMap<string, string> | null): boolean {
  return b !== null && a.size === b.size && [...a].every(([name, value]) => b.get(name) === value);
}
