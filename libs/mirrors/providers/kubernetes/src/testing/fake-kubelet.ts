import type { KubernetesServer } from '../../../../../../test/support/kubernetes-server.ts';

interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string; readonly labels: Readonly<Record<string, string>> };
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
  readonly status?: { readonly phase?: string };
}

/** A started pod. */
export interface StartedPod {
  readonly workload: string;
  /** The variables of the Secret when the pod started. */
  readonly variables: Readonly<Record<string, string>>;
}

/**
 * Replaces the kubelet, because the control plane of the tests has no nodes. It reads a Secret when a pod starts, as `envFrom` does, and marks the
 * pod as ready over the API. A pod with the variable BROKEN or the image `broken` never becomes ready.
 */
export class FakeKubelet {
  readonly #server: KubernetesServer;
  readonly #namespace: string;
  readonly #read: () => Promise<Readonly<Record<string, string>> | null>;
  /** All pods that have started, in their order. */
  readonly started = new Map<string, StartedPod>();

  constructor(server: KubernetesServer, namespace: string, read: () => Promise<Readonly<Record<string, string>> | null>) {
    this.#server = server;
    this.#namespace = namespace;
    this.#read = read;
  }

  /** Starts the pods that exist now. */
  async startPods(): Promise<void> {
    for (const { metadata, spec, status } of await this.#pods()) {
      if (this.started.has(metadata.uid) || status?.phase === 'Running') continue;
      const variables = await this.#read();
      // A container with `envFrom` waits for its Secret.
      if (variables === null) continue;
      this.started.set(metadata.uid, { workload: metadata.labels['app'] ?? '', variables });
      const isBroken = variables['BROKEN'] !== undefined || spec.containers.some(({ image }) => image === 'broken');
      const ready = isBroken ? 'False' : 'True';
      const conditions = [{ type: 'Ready', status: ready, lastTransitionTime: new Date().toISOString() }];
      const path = `${this.#folder}/${metadata.name}/status`;
      // A pod can be deleted in the meantime. Then the call returns null.
      await this.#server.call('PATCH', path, { status: { phase: 'Running', conditions } }, 'application/merge-patch+json');
    }
  }

  /** The variables of the running pods, by workload. */
  async running(): Promise<Readonly<Record<string, readonly StartedPod['variables'][]>>> {
    const pods = (await this.#pods()).flatMap(({ metadata }) => this.started.get(metadata.uid) ?? []);
    const all: Record<string, StartedPod['variables'][]> = {};
    for (const { workload, variables } of pods) (all[workload] ??= []).push(variables);
    return all;
  }

  /** Starts pods until each workload has the given number. */
  async untilRunning(counts: Readonly<Record<string, number>>): Promise<void> {
    for (;;) {
      await this.startPods();
      const running = await this.running();
      if (Object.entries(counts).every(([workload, count]) => running[workload]?.length === count)) return;
    }
  }

  get #folder(): string {
    return `/api/v1/namespaces/${this.#namespace}/pods`;
  }

  async #pods(): Promise<readonly Pod[]> {
    return (await this.#server.call<{ readonly items: readonly Pod[] }>('GET', this.#folder))?.items ?? [];
  }
}
