import { join } from 'node:path';

import { keyOf } from '../../../../../apps/operator/src/kube/resource.ts';
import { pause } from '../../../../../apps/operator/src/running/backoff.ts';
import type { Objects } from '../objects.ts';
import type { Container } from './container.ts';
import { Names, type Service } from './names.ts';
import { addNode, reportNode } from './nodes.ts';
import { PodWorker } from './pod-worker.ts';
import type { Pod } from './pod.ts';
import { addStorageClass, claimFolder, provision } from './provisioner.ts';
import type { Images } from './sandbox.ts';

const syncMs = 300;

/** A fake of the kubelets of all nodes, which runs pods as real processes. The key of a pod is `NAMESPACE/NAME`. */
export class Kubelet {
  readonly names: Names;
  readonly #objects: Objects;
  readonly #images: Images;
  /** By the uid of the pod. */
  readonly #workers = new Map<string, PodWorker>();
  readonly #history: PodWorker[] = [];
  readonly #lostNodes = new Set<string>();
  readonly #errors = new Set<string>();
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;

  private constructor(objects: Objects, images: Images) {
    this.#images = images;
    this.#objects = objects;
    this.names = new Names(join(objects.server.folder, 'names'));
    this.#done = this.#run();
  }

  static async start(objects: Objects, nodesCount: number, images: Images): Promise<Kubelet> {
    await addStorageClass(objects);
    for (let number = 1; number <= nodesCount; number++) await addNode(objects, number);
    return new Kubelet(objects, images);
  }

  /** The output of all pods whose key starts with `prefix`, including deleted ones. Without a prefix, also the errors of the kubelet. */
  logs(prefix = ''): string {
    const logs = this.#history
      .filter(({ pod }) => keyOf(pod.metadata).startsWith(prefix))
      .flatMap(({ pod, initContainers, containers }) => [
        `--- ${keyOf(pod.metadata)}`,
        ...[...initContainers, ...containers].map((each) => each.log()),
      ]);
    return [...logs, ...(prefix === '' ? this.#errors : [])].join('\n');
  }

  /** Like `kubectl exec`. Returns the output, and rejects if the command fails. */
  async exec(key: string, command: readonly string[], stdin = ''): Promise<string> {
    const result = await this.#firstContainer(key).sandbox.exec(command, { stdin }).result();
    return result.expecting(0, command.join(' ')).stdout;
  }

  signal(key: string, signal: NodeJS.Signals): void {
    this.#firstContainer(key).signal(signal);
  }

  /** The folder with the files of a claim. */
  async claimFolder(key: string): Promise<string> {
    return await claimFolder(this.#objects, key);
  }

  /** Kills the processes of a node. Its pods stay, are not ready, and never finish a deletion. */
  async loseNode(name: string): Promise<void> {
    this.#lostNodes.add(name);
    await reportNode(this.#objects, name, false);
    await this.#kill(({ spec }) => spec.nodeName === name);
    const conditions = [{ type: 'Ready', status: 'False', lastTransitionTime: new Date().toISOString() }];
    for (const { metadata, spec } of await this.#objects.list<Pod>('Pod'))
      if (spec.nodeName === name) await this.#objects.patch('Pod', keyOf(metadata), { status: { conditions } }, 'status');
  }

  async restoreNode(name: string): Promise<void> {
    await reportNode(this.#objects, name, true);
    this.#lostNodes.delete(name);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#done;
    await this.#kill(() => true);
    this.names.close();
    if (process.env['ENV_CLI_TEST_PODS_LOG']) process.stderr.write(`${this.logs()}\n`);
  }

  #firstContainer(key: string): Container {
    const worker = [...this.#workers.values()].find(({ pod }) => keyOf(pod.metadata) === key);
    if (worker === undefined) throw new Error(`the pod ${key} does not run`);
    return worker.containers[0]!;
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      await this.#attempt([this.#sync(), provision(this.#objects)]);
      await pause(syncMs, this.#stop.signal);
    }
  }

  /** Conflicts and outages of the API server are expected. The next round repeats the work. */
  async #attempt(tasks: readonly Promise<void>[]): Promise<void> {
    await Promise.all(tasks.map((task) => task.catch(({ message }: Error) => this.#errors.add(`kubelet: ${message}`))));
  }

  async #sync(): Promise<void> {
    const [pods, services] = await Promise.all([this.#objects.list<Pod>('Pod'), this.#objects.list<Service>('Service')]);
    this.names.publish(services, pods);
    await this.#kill((pod) => !pods.some(({ metadata }) => metadata.uid === pod.metadata.uid));
    const placed = pods.filter(({ spec }) => spec.nodeName !== undefined && !this.#lostNodes.has(spec.nodeName));
    for (const pod of placed.filter(({ metadata }) => !this.#workers.has(metadata.uid))) {
      const worker = new PodWorker(this.#objects, this.names, this.#images, pod);
      this.#workers.set(pod.metadata.uid, worker);
      this.#history.push(worker);
    }
    await this.#attempt(placed.map((pod) => this.#workers.get(pod.metadata.uid)!.sync(pod)));
  }

  async #kill(isSelected: (pod: Pod) => boolean): Promise<void> {
    const workers = [...this.#workers.values()].filter(({ pod }) => isSelected(pod));
    for (const { pod } of workers) this.#workers.delete(pod.metadata.uid);
    await Promise.all(workers.map((worker) => worker.stop(0)));
  }
}
