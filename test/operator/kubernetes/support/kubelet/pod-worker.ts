import { randomInt } from 'node:crypto';
import { join } from 'node:path';

import type { IPodStatus } from 'kubernetes-models/v1';

import { keyOf } from '../../../../../apps/operator/src/kube/resource.ts';
import { pause } from '../../../../../apps/operator/src/running/backoff.ts';
import type { Objects } from '../objects.ts';
import { Container } from './container.ts';
import type { Names } from './names.ts';
import type { Pod } from './pod.ts';
import type { Images } from './sandbox.ts';
import { Volumes } from './volumes.ts';

const refreshMs = 2000;

/** Runs one pod and reports its status. */
export class PodWorker {
  readonly pod: Pod;
  readonly containers: readonly Container[];
  readonly initContainers: readonly Container[];
  readonly #objects: Objects;
  readonly #volumes: Volumes;
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;
  #phase: NonNullable<IPodStatus['phase']> = 'Pending';
  #reported = '';
  #refreshedAtMs = Infinity;

  constructor(objects: Objects, names: Names, images: Images, scheduled: Pod) {
    // Pods bind fixed ports, and several test clusters can run on one machine.
    const podIP = scheduled.status.podIP ?? `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
    const pod = { ...scheduled, status: { podIP, podIPs: [{ ip: podIP }], startTime: new Date().toISOString() } };
    const folder = join(objects.server.folder, 'pods', pod.metadata.uid);
    this.pod = pod;
    this.#objects = objects;
    this.#volumes = new Volumes(objects, pod, join(folder, 'volumes'));
    const context = { objects, names, images, pod, folder, volumes: this.#volumes };
    this.containers = pod.spec.containers.map((spec) => new Container(context, spec));
    this.initContainers = (pod.spec.initContainers ?? []).map((spec) => new Container(context, spec));
    this.#done = this.#run();
  }

  /** Acts on the current version of the pod. */
  async sync(current: Pod): Promise<void> {
    const { uid, deletionGracePeriodSeconds: graceSeconds } = current.metadata;
    if (graceSeconds !== undefined && !this.#stop.signal.aborted) void this.stop(graceSeconds);
    const hasEnded = this.#phase === 'Succeeded' || this.#phase === 'Failed';
    await this.#report(current);
    if (hasEnded && graceSeconds !== undefined)
      await this.#objects.delete('Pod', keyOf(current.metadata), { gracePeriodSeconds: 0, preconditions: { uid } });
    if (hasEnded || performance.now() - this.#refreshedAtMs < refreshMs) return;
    this.#refreshedAtMs = performance.now();
    await this.#volumes.refresh(current.metadata);
  }

  async stop(graceSeconds: number): Promise<void> {
    this.#stop.abort();
    for (const group of [this.containers, this.initContainers]) await Promise.all(group.map((each) => each.stop(graceSeconds)));
    await this.#done;
  }

  async #run(): Promise<void> {
    const { restartPolicy = 'Always' } = this.pod.spec;
    await this.#mount();
    if (await this.#initialize(restartPolicy === 'Never' ? 'Never' : 'OnFailure'))
      await Promise.all(this.containers.map((each) => each.run(restartPolicy)));
    await Promise.all(this.initContainers.map((each) => each.stop(this.pod.spec.terminationGracePeriodSeconds!)));
    this.#phase = this.containers.every(hasSucceeded) ? 'Succeeded' : 'Failed';
  }

  async #mount(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      try {
        await this.#volumes.refresh();
        this.#refreshedAtMs = performance.now();
        return;
      } catch (error) {
        for (const { status } of this.containers)
          status.state = { waiting: { reason: 'ContainerCreating', message: (error as Error).message } };
        await pause(refreshMs, this.#stop.signal);
      }
    }
  }

  async #initialize(restartPolicy: string): Promise<boolean> {
    const { signal } = this.#stop;
    for (const container of this.initContainers) {
      if (container.spec.restartPolicy === 'Always') {
        void container.run('Always');
        while (container.status.started !== true && !signal.aborted) await pause(100, signal);
      } else {
        await container.run(restartPolicy);
        if (!hasSucceeded(container)) return false;
      }
    }
    return true;
  }

  async #report({ metadata, status: { conditions: before = [] } }: Pod): Promise<void> {
    const containerStatuses = this.containers.map(({ status }) => status);
    if (this.#phase === 'Pending' && containerStatuses.every(({ started }) => started !== undefined)) this.#phase = 'Running';
    const initContainerStatuses = this.initContainers.map(({ status }) => status);
    const status = { ...this.pod.status, phase: this.#phase, containerStatuses, initContainerStatuses };
    const text = JSON.stringify(status);
    if (text === this.#reported) return;
    const ready = { type: 'Ready', status: containerStatuses.every((each) => each.ready) ? 'True' : 'False' };
    const conditions = before.some((each) => each.type === 'Ready' && each.status === ready.status)
      ? before
      : [...before.filter(({ type }) => type !== 'Ready'), { ...ready, lastTransitionTime: new Date().toISOString() }];
    const body = { metadata: { resourceVersion: metadata.resourceVersion }, status: { ...status, conditions } };
    await this.#objects.patch('Pod', keyOf(metadata), body, 'status');
    this.#reported = text;
  }
}

function hasSucceeded({ status }: Container): boolean {
  return status.state?.terminated?.exitCode === 0;
}
