import {
  isOwn,
  isOwnFor,
  type ObservedKey,
  type ObservedTarget,
  type Stamp,
  type Step,
  type StepResult,
  type WantedKey,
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
  formOf,
  managerOfTags,
  needsWriteAfterRestore,
  reclaimedStampOf,
  reusableTagsOf,
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';

import type { GoogleSettings } from './google-settings.ts';
import type { GoogleTarget } from './google-target.ts';
import { labelsProblem, type Problem, problemOf } from './obstacles.ts';
import {
  adoptedLabelsOf,
  fitsLabel,
  foreignLabelsOf,
  hasAdopted,
  isMirrorVersion,
  isOwnVersion,
  labelledVersionOf,
  liveLabel,
  ownerLabelsOf,
  parameterFilterOf,
  repeatedVersionIdOf,
  stampLabelsMax,
  stampOf,
  versionIdOf,
} from './parameter-labels.ts';
import { destroysSurplus, surplusOf } from './old-versions.ts';
import {
  fingerprintOf,
  hasRemoval,
  isRecorded,
  isRemoved,
  labelsBeforeRemoval,
  removableParameter,
} from './parameter-removal.ts';
import { idOf, type Parameter, Parameters, stateOf, type Version } from './parameters.ts';
import { isUndo, removedValueOf, withRemovedTypes } from './removed-value.ts';
import { isFinal, rehearseRemoval, type Removable, removeReversibly, undoRemoval } from './reversible-removal.ts';
import { labelRules } from './target-options.ts';

type WriteStep = StepOf<'write'>;

/** Maximum number of old versions that an update deletes, so that it does not take long. */
const deletedMax = 5;

/** Stand for the hash of a value that cannot be read. No real hash is equal to them. */
const unreadable = {
  disabled: { valueHash: 'disabled', remark: 'a parameter whose version is disabled', isDisabled: true },
  none: { valueHash: 'no-value', remark: 'a parameter without a version' },
} as const;

/** The parameters of one project and location below a prefix. Each holds an environment as JSON. */
export class ParameterCalls implements StoreCalls {
  readonly #target: GoogleTarget;
  readonly #context: ProviderContext;
  readonly #parameters: Parameters;
  /** False after Google has refused to delete an old version. Scans do not repeat the call. */
  #mayDelete = true;
  /** The results of reads whose removal a write must end first, with the fingerprints of their values. */
  readonly #removed = new WeakMap<ObservedKey, string | undefined>();

  constructor(target: GoogleTarget, context: ProviderContext, settings: GoogleSettings) {
    this.#target = target;
    this.#context = context;
    this.#parameters = new Parameters(target, settings);
  }

  async read(
    environment: string,
    keys: readonly string[],
    calls: ReadCalls,
    wanted?: readonly WantedKey[],
  ): Promise<ObservedTarget> {
    const observed: ObservedKey[] = [];
    const own = this.#target.names.key(environment, '');
    await forEachConcurrently([...new Set([...keys, own])], async (key) => {
      const parameter = await this.#parameters.get(key, calls);
      const content = wanted?.find((each) => each.key === key)?.content;
      const isWanted = wanted === undefined ? keys.includes(key) : content !== undefined;
      if (parameter === null || (isRemoved(parameter) && !isWanted)) return;
      const found = await this.#observe(parameter, environment, content?.kind === 'value' ? content.hash : null, calls);
      if (hasRemoval(parameter) && found.stamps.length > 0) this.#removed.set(found, fingerprintOf(parameter));
      const newest = found.stamps.at(-1);
      const isOurs = isOwnFor(newest, this.#context.owner, environment);
      if (isOurs || keys.includes(key)) observed.push(found);
    });
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: async (step) => {
        if (step.found === null || !this.#removed.has(step.found)) return this.#write(step, calls);
        const enables = isUndo(step, this.#removed.get(step.found));
        const found = await this.#restore(step.found, calls, enables);
        if (!enables) return this.#write({ ...withRemovedTypes(step, this.#context.hash), found }, calls);
        return needsWriteAfterRestore(this.#target, step, found.isDisabled ? null : found.valueHash)
          ? this.#write({ ...step, found }, calls)
          : this.#mark({ ...step, kind: 'mark', found }, calls);
      },
      mark: async (step) =>
        this.#mark(this.#removed.has(step.found) ? { ...step, found: await this.#restore(step.found, calls) } : step, calls),
      delete: (step) => this.#delete(step, calls),
      release: async ({ key, found }) => {
        await this.#parameters.label(key, await this.#unchanged(key, found, calls), {}, calls);
        return '';
      },
    });
  }

  /** Mirrors never delete an adopted version while they own its parameter, so it is older than all of theirs. */
  async wasCreated({ key }: ObservedKey, _sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const parameter = await this.#parameters.get(key, calls);
    if (parameter === null || hasAdopted(parameter.labels ?? {})) return false;
    return (await this.#parameters.versionIds(key, calls)).slice(-1).every(isMirrorVersion);
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const parameter = await this.#unchanged(key, found, calls);
    const version = await this.#parameters.version(key, await this.#liveOf(key, parameter, calls), calls);
    return version === null || version.disabled === true ? null : variablesOf(this.#target, variables, bytesOf(version));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    return (await this.#owned(calls)).length;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* new Set((await this.#owned(calls)).map(({ environment }) => environment));
  }

  async *objects({ environment, withValues, keys, billing }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names, optionValues } = this.#target;
    const wanted = environment === null ? null : names.key(environment, '');
    const found: AsyncIterable<Parameter & Partial<Problem>> =
      keys === undefined ? this.#parameters.listed('', calls) : this.#named(keys, calls);
    for await (const { problem, ...parameter } of found) {
      const key = idOf(parameter.name);
      if (!key.startsWith(optionValues['prefix']!) || (wanted !== null && key !== wanted)) continue;
      // A removed parameter still has a price, and a person can have enabled it again.
      if (!billing && isRemoved(parameter) && (await this.#parameters.versions(key, calls))[0]?.disabled !== false) continue;
      const stamp = stampOf(billing ? labelsBeforeRemoval(parameter) : (parameter.labels ?? {}), this.#context.owner, null);
      const isShared = wanted !== null && names.environmentPart(wanted) === '';
      if (isShared && (stamp?.environment ?? environment) !== environment) continue;
      // The labels contain only a hash of the mirror.
      if (billing?.mirror != null && stamp === null) continue;
      const manager = managerOfTags(parameter.labels);
      yield {
        key,
        ...(billing && {
          billing: { isAdopted: stamp?.origin === 'adopted', versions: (await this.#parameters.versionIds(key, calls)).length },
        }),
        environment: stamp?.environment ?? names.environmentOf(key),
        changedMs: null,
        secret: true,
        variables: null,
        ...(problem === undefined ? withValues && (await this.#valueOf(key, parameter, calls).catch(problemOf)) : { problem }),
        stamps: async () => (stamp === null ? [] : [stamp]),
        settings: async () => ({ tags: reusableTagsOf(parameter.labels, labelRules), kmsKeyId: '' }),
        obstacle: async () =>
          labelsProblem(foreignLabelsOf(parameter.labels ?? {}), stampLabelsMax) ?? (manager === undefined ? null : { manager }),
      };
    }
  }

  async close(): Promise<void> {
    await this.#parameters.close();
  }

  async *#named(keys: readonly string[], calls: ReadCalls): AsyncGenerator<Parameter & Partial<Problem>> {
    for (const name of keys) {
      const parameter = await this.#parameters.get(name, calls).catch(problemOf);
      if (parameter !== null) yield { ...parameter, name };
    }
  }

  async #valueOf(key: string, parameter: Parameter, calls: ReadCalls): Promise<Partial<StoredObject>> {
    const version = await this.#parameters.version(key, await this.#liveOf(key, parameter, calls), calls);
    if (version === null) return { problem: 'has no version' };
    return version.disabled === true
      ? { problem: 'has a newest version that is disabled', isDisabled: true }
      : storedValueOf(this.#target, key, bytesOf(version));
  }

  /** The stamps of this mirror's parameters. */
  async #owned(calls: ReadCalls): Promise<readonly Stamp[]> {
    const { owner } = this.#context;
    const stamps: Stamp[] = [];
    for await (const { name, labels } of this.#parameters.listed(parameterFilterOf(owner), calls)) {
      const stamp = stampOf(labels ?? {}, owner, null);
      if (stamp !== null && isOwn(stamp, owner) && idOf(name).startsWith(this.#target.optionValues['prefix']!))
        stamps.push(stamp);
    }
    return stamps;
  }

  async #liveOf(key: string, parameter: Parameter, calls: ReadCalls): Promise<string> {
    return liveOf(parameter, await this.#parameters.versionIds(key, calls));
  }

  #removable(parameter: Parameter, found: ObservedKey, calls: WriteCalls): Promise<Removable<string>> {
    return removableParameter(this.#parameters, parameter, removedValueOf(found, this.#context.hash), calls);
  }

  /** Ends the removal of a parameter and reads it again. */
  async #restore(found: ObservedKey, calls: WriteCalls, enables = true): Promise<ObservedKey> {
    const { key } = found;
    const stamp = found.stamps.at(-1)!;
    const removable = await this.#removable(await this.#unchanged(key, found, calls), found, calls);
    await (enables ? undoRemoval(removable) : removable.record([], 'owned'));
    const parameter = await this.#parameters.get(key, calls);
    if (parameter === null) throw changedMeanwhile(key);
    return this.#observe(parameter, stamp.environment, null, calls);
  }

  /** `wantedHash` completes the hash in the stamp of a disabled value. */
  async #observe(parameter: Parameter, environment: string, wantedHash: string | null, calls: ReadCalls): Promise<ObservedKey> {
    const { owner } = this.#context;
    const key = idOf(parameter.name);
    const labels = parameter.labels ?? {};
    const ids = await this.#parameters.versionIds(key, calls);
    const live = liveOf(parameter, ids);
    const found = await this.#parameters.version(key, live, calls);
    const isReadable = found !== null && found.disabled !== true;
    const valueHash = isReadable ? contentHash(this.#context.hash, bytesOf(found), '') : null;
    const written = stampOf(isReadable ? labels : labelsBeforeRemoval(parameter), owner, valueHash ?? wantedHash);
    const stamp = isRemoved(parameter) ? reclaimedStampOf(written, owner, environment) : written;
    const ours = stamp !== null && isOwn(stamp, owner);
    const manager = managerOfTags(labels);
    const base = { key, stamps: stamp === null ? [] : [stamp], version: stateOf(parameter), ...(manager && { manager }) };
    const remark = stamp?.mirror === '' ? { remark: 'another mirror wrote it' } : {};
    // The mirror did not finish a write if there is no label, or if a version without the label follows its value.
    const isFinished = labelledVersionOf(labels, ids) !== undefined && (live === ids[0] || valueHash !== stamp?.valueHash);
    const landed = !ours || (isFinished && !hasRemoval(parameter)) || stamp.environment !== environment;
    const hasUpkeep = ours && live === ids[0] && this.#mayDelete && destroysSurplus(this.#target);
    const surplusVersions = hasUpkeep ? this.#surplusOf(ids.slice(1)).length : 0;
    const upkeep = surplusVersions > 0 && { needsUpkeep: true as const, surplusVersions };
    if (isReadable)
      return { ...base, ...remark, ...upkeep, landed, valueHash, ...formOf(this.#target, this.#context.hash, bytesOf(found)) };
    if (found !== null && !(ours && isRecorded(parameter, live))) return { ...base, landed: true, ...unreadable.disabled };
    return ours ? { ...base, landed, valueHash: null } : { ...base, landed, ...unreadable.none, ...remark };
  }

  /** Writes a value. `adopted` is the ID of a version that the mirror takes over with this write; empty if there is none. */
  async #write(step: WriteStep, calls: WriteCalls, adopted = ''): Promise<string> {
    const { key, found, stamp } = step;
    const parameter =
      found === null ? await this.#parameters.create(key, stamp, calls) : await this.#unchanged(key, found, calls);
    const ids = found === null ? [] : await this.#parameters.versionIds(key, calls);
    // Readers of `latest` get the value only if its version is the newest one.
    const id = ids.indexOf(versionIdOf(stamp)) > 0 ? repeatedVersionIdOf(stamp, ids[0]!) : versionIdOf(stamp);
    await this.#parameters.addVersion(step, id, parameter, calls);
    const labels = { ...adoptedLabelsOf(parameter.labels ?? {}, adopted), ...ownerLabelsOf(stamp, id) };
    const written = await this.#parameters.label(key, parameter, labels, calls);
    await this.#deleteOld(key, this.#surplusOf(ids.filter((each) => each !== id)).slice(0, deletedMax), calls);
    return stateOf(written);
  }

  async #mark(step: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, found, stamp } = step;
    const parameter = await this.#unchanged(key, found, calls);
    const ids = await this.#parameters.versionIds(key, calls);
    const live = liveOf(parameter, ids);
    if (step.isUpkeep) {
      if (live === ids[0]) await this.#deleteOld(key, this.#surplusOf(ids.slice(1)), calls);
      return found.version;
    }
    // Readers can depend on an existing label. They get a copy if it cannot name the version.
    if (live === ids[0] && (fitsLabel(live) || parameter.labels?.[liveLabel] === undefined)) {
      const labels = { ...adoptedLabelsOf(parameter.labels ?? {}, live), ...ownerLabelsOf(stamp, fitsLabel(live) ? live : null) };
      return stateOf(await this.#parameters.label(key, parameter, labels, calls));
    }
    const version = await this.#parameters.version(key, live, calls);
    if (version === null || version.disabled === true) throw changedMeanwhile(key);
    return this.#write({ ...step, kind: 'write', bytes: bytesOf(version), attributes: '' }, calls, live);
  }

  /** Deletes a parameter. If it has versions of other programs, a mirror deletes only its own versions and labels. */
  async #delete(step: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    if ((await this.#parameters.get(key, calls)) === null) return '';
    const parameter = await this.#unchanged(key, found, calls);
    if (!isFinal(step, this.#context.owner)) {
      await removeReversibly(await this.#removable(parameter, found, calls));
      return '';
    }
    await rehearseRemoval(found, () => this.#removable(parameter, found, calls));
    const ids = await this.#parameters.versionIds(key, calls);
    // A user deletes the whole parameter.
    const isUser = this.#context.owner.mirror === userOwner;
    const own = ids.filter((id) => isUser || isOwnVersion(id, parameter.labels ?? {}));
    // A parameter with versions cannot be deleted. If a call fails, the next attempt deletes the rest.
    for (const id of own) await this.#parameters.deleteVersion(key, id, calls);
    if (own.length < ids.length) {
      await this.#parameters.label(key, parameter, {}, calls);
      return '';
    }
    await this.#parameters.delete(key, calls);
    return '';
  }

  /** The versions of mirrors beyond those that this mirror keeps, the oldest first. `older` has those before the live one, the newest first. */
  #surplusOf(older: readonly string[]): readonly string[] {
    return surplusOf(older.filter(isMirrorVersion).toReversed(), Number(this.#target.optionValues['keep_versions']));
  }

  /** Failures do not matter, because the value is written. The next update or scan repeats the calls. */
  async #deleteOld(key: string, ids: readonly string[], calls: WriteCalls): Promise<void> {
    try {
      for (const id of ids) await this.#parameters.deleteVersion(key, id, calls);
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      this.#mayDelete &&= error.class !== 'refused';
    }
  }

  /** Reads a found parameter again. Rejects as `conflict` if it changed. */
  async #unchanged(key: string, found: ObservedKey, calls: ReadCalls): Promise<Parameter> {
    const parameter = await this.#parameters.get(key, calls);
    if (parameter === null || stateOf(parameter) !== found.version) throw changedMeanwhile(key);
    return parameter;
  }
}

/**
 * The ID of the version that the mirror compares with its value. `ids` starts with the newest version. That one counts if another program
 * added it, because readers of `latest` get it. Otherwise the label decides.
 */
function liveOf({ labels }: Parameter, ids: readonly string[]): string {
  const [newest = ''] = ids;
  const labelled = labelledVersionOf(labels ?? {}, ids);
  if (labelled === undefined) return newest;
  return ids.includes(labelled) && !isMirrorVersion(newest) ? newest : labelled;
}

function bytesOf({ payload }: Version): Uint8Array {
  const data = payload?.data;
  return typeof data === 'string' ? Buffer.from(data, 'base64') : (data ?? new Uint8Array());
}
