import type { Stamp } from '@env-cli/mirroring';
import { type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import {
  changedMeanwhile,
  type DeliveredContent,
  describeWorkloads,
  nextRolloutStep,
  rolloutInProgress,
  type RolloutPolicy,
  type Workload,
} from '@env-cli/provider-common';

import type { Objects } from './objects.ts';
import { isCopyOf, previousKeyOf, RollbackCopies, type StampedKey } from './rollback-copies.ts';
import { annotationPrefix, deliveredDataOf, stampOf, type StoredObject } from './stamped-object.ts';
import type { AnnotatedWorkload, Workloads } from './workloads.ts';

/** Time between two checks of a rollout, in milliseconds. */
const checkIntervalMs = 5_000;
/** Time between two checks whether the rollout of another object has ended, in milliseconds. Many objects can wait for one rollout. */
const otherIntervalMs = 30_000;
/** The annotation of an object that was rolled back: the hash and the revision of the failed content, and the workload that failed. */
const failedAnnotation = `${annotationPrefix}failed`;

/** A workload from the point of view of one object. */
interface Reader extends Workload {
  readonly workload: AnnotatedWorkload;
}

interface Readers {
  readonly readers: readonly Reader[];
  /** A workload that restarts now, for any object. */
  readonly busy: Reader | null;
}

/**
 * Restarts the workloads that read an object after its content changed. Everything that it knows is in annotations, so that a new leader continues
 * a rollout and starts no second one. During a rollout, the object `NAME.previous` contains the content for a rollback.
 */
export class Rollouts {
  readonly #objects: Objects;
  readonly #copies: RollbackCopies;
  readonly #workloads: Workloads;
  readonly #policy: RolloutPolicy;
  /** One delivery at a time decides, so that two environments do not restart two workloads together. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(objects: Objects, workloads: Workloads, policy: RolloutPolicy) {
    this.#objects = objects;
    this.#copies = new RollbackCopies(objects);
    this.#workloads = workloads;
    this.#policy = policy;
  }

  /** Whether the rollout has ended, and which revision each workload runs. It ends when the content for a rollback is deleted. */
  async observe(object: StampedKey, calls: ReadCalls): Promise<{ readonly landed: boolean; readonly note: string }> {
    const { readers, busy } = await this.#readersOf(object, calls);
    const isComplete = nextRolloutStep(contentOf(object), readers, busy).kind === 'complete';
    const landed = isComplete && (await this.#copies.get(object, calls)) === null;
    return { landed, note: describeWorkloads(readers) };
  }

  /**
   * Prepares the replacement of the content of an object. It records which content unknown workloads run. Without this, a crash before the first
   * restart would make them look up to date.
   */
  async prepare(object: StampedKey, found: StoredObject, calls: WriteCalls): Promise<void> {
    const { readers, busy } = await this.#readersOf(object, calls);
    const running = contentOf(object);
    for (const { workload, content: known } of readers) {
      if (known === null) await this.#workloads.record(workload, this.#nameOf(object), running, calls);
    }
    if (readers.length === 0 || this.#policy.onFailure === 'leave') return;
    // The workloads have not proved the content of an unfinished rollout. The content before it stays.
    const kept = await this.#objects.get(previousKeyOf(object.key), calls);
    // Another program owns an object with this name. The mirror cannot roll back, and keeps that object.
    if (kept !== null && !isCopyOf(kept, object)) return;
    const { kind } = nextRolloutStep(running, readers, busy);
    if (kept !== null && kind !== 'complete' && kind !== 'record') return;
    const content = { data: deliveredDataOf(found), stamp: object.stamp, found: kept, isListed: false };
    await this.#objects.write(previousKeyOf(object.key), content, calls);
  }

  /**
   * Makes the next step of a rollout. Returns which revision each workload runs if all of them run the content, and otherwise rejects with a
   * {@link TargetError}.
   */
  async advance(object: StampedKey, calls: WriteCalls): Promise<string> {
    const step = this.#turn.then(() => this.#advance(object, calls));
    // The caller gets the failure. The next delivery only waits for the end.
    this.#turn = step.catch(() => {});
    return step;
  }

  /** Rejects if `wanted` was rolled back. The restarts with the earlier content are finished first. */
  async refuseFailed(object: StampedKey, { metadata }: StoredObject, wanted: Stamp, calls: WriteCalls): Promise<void> {
    const [hash, revision, workload] = (metadata.annotations?.[failedAnnotation] ?? '').split(' ');
    if (hash !== wanted.valueHash) return;
    const restored = `${workload} did not become healthy with revision ${revision}, and the mirror restored revision ${object.stamp.revision}`;
    const next = `To try it again, change the environment, or remove the annotation ${failedAnnotation} from the ${this.#objects.kind}`;
    const running = await this.advance(object, calls).catch((error: unknown) => {
      if (!(error instanceof TargetError) || error.class !== 'refused') throw error;
      throw new TargetError('refused', `${restored}, which does not help: ${error.message}. ${next}`);
    });
    throw new TargetError('refused', `${restored} (${running}). ${next}`);
  }

  async #advance(object: StampedKey, calls: WriteCalls): Promise<string> {
    const { readers, busy } = await this.#readersOf(object, calls);
    const content = contentOf(object);
    const step = nextRolloutStep(content, readers, busy);
    if (step.kind === 'complete') {
      await this.#copies.delete(object, calls);
      return describeWorkloads(readers);
    }
    if (step.kind === 'record') {
      for (const { workload } of step.workloads) await this.#workloads.record(workload, this.#nameOf(object), content, calls);
      throw rolloutInProgress(readers, 0);
    }
    if (step.kind === 'restart') {
      const { workload, state } = step.workload;
      const restMs = state === 'healthy' ? workload.restartedAtMs + this.#policy.restartIntervalMs - Date.now() : 0;
      if (restMs > 0) throw rolloutInProgress(readers, restMs);
      await this.#workloads.restart(workload, this.#nameOf(object), content, calls);
    }
    if (step.kind === 'wait' && step.workload === busy) throw rolloutInProgress(readers, otherIntervalMs);
    if (step.kind !== 'failed') throw rolloutInProgress(readers, checkIntervalMs);
    if (await this.#restored(object, step.workload.name, calls)) throw rolloutInProgress(readers, 0);
    const problem = `${step.workload.name} does not become healthy with revision ${content.revision}`;
    throw new TargetError('refused', `${problem}, so no other workload restarts: ${describeWorkloads(readers)}`);
  }

  /** Writes the content before the rollout again. Returns false if there is none, or if the policy is `leave`. */
  async #restored(object: StampedKey, workload: string, calls: WriteCalls): Promise<boolean> {
    if (this.#policy.onFailure === 'leave') return false;
    const { key, stamp } = object;
    const previous = await this.#copies.get(object, calls);
    const earlier = previous === null ? undefined : stampOf(previous.metadata);
    if (previous === null || earlier === undefined || earlier.valueHash === stamp.valueHash) return false;
    const found = await this.#objects.get(key, calls);
    if (found === null || stampOf(found.metadata)?.valueHash !== stamp.valueHash) throw changedMeanwhile(key);
    const annotations = { [failedAnnotation]: `${stamp.valueHash} ${stamp.revision} ${workload}` };
    // The earlier stamp can lack the origin.
    await this.#objects.write(
      key,
      { data: deliveredDataOf(previous), stamp: { ...stamp, ...earlier }, annotations, found },
      calls,
    );
    return true;
  }

  async #readersOf(object: StampedKey, calls: ReadCalls): Promise<Readers> {
    const all = await this.#workloads.list(calls);
    const readerOf = (workload: AnnotatedWorkload): Reader => {
      const { name, state, isRestarting, progress, warning = '', running } = workload;
      return { name, state, isRestarting, progress, warning, content: running.get(this.#nameOf(object)) ?? null, workload };
    };
    const busy = all.find((workload) => workload.isRestarting && workload.state === 'progressing');
    return {
      readers: all.filter(({ reads }) => reads.includes(object.stamp.environment) || reads.includes(object.key)).map(readerOf),
      busy: busy === undefined ? null : readerOf(busy),
    };
  }

  /** The name in annotations of workloads. A Secret and a ConfigMap can have the same name. */
  #nameOf({ key }: StampedKey): string {
    return `${this.#objects.kind}/${key}`;
  }
}

/** Half of the hash identifies the content, and keeps annotations short. */
function contentOf({ stamp }: StampedKey): DeliveredContent {
  return { revision: stamp.revision, hash: stamp.valueHash.slice(0, 32) };
}
