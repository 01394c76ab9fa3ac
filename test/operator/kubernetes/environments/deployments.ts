import { eventually } from '@env-cli/support/testing';

import type { KubeObject } from '../../../../apps/operator/src/kube/resource.ts';
import type { Objects } from '../support/objects.ts';

interface Deployment extends KubeObject {
  readonly status: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly availableReplicas?: number;
  };
}

/** A Deployment that restarts without delay. Its pods become ready only when the test says so. */
export class TestDeployment {
  readonly #kube: Objects;
  readonly #namespace: string;
  readonly #name: string;

  constructor(kube: Objects, key: string) {
    this.#kube = kube;
    [this.#namespace = '', this.#name = ''] = key.split('/');
  }

  /** Resolves when the Deployment is healthy and, if it asks for restarts, known to the operator. */
  async create(secret: string, asks = true): Promise<this> {
    const labels = { app: this.#name };
    const annotations = { 'env-cli.io/restart-delay': '0s', 'env-cli.io/restart-interval': '0s' };
    const containers = [{ name: 'app', image: 'app', envFrom: [{ secretRef: { name: secret } }] }];
    await this.#kube.apply({
      kind: 'Deployment',
      metadata: { namespace: this.#namespace, name: this.#name, labels: { 'env-cli.io/restart': String(asks) }, annotations },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
    });
    if (asks)
      await eventually('the record', async () => (await this.#observed()).metadata.annotations?.['env-cli.io/restart-record']);
    await this.complete(0);
    return this;
  }

  /** The changes of the pod template, as the controller of Kubernetes counts them. */
  async restarts(): Promise<number> {
    return Number((await this.#observed()).metadata.annotations?.['deployment.kubernetes.io/revision']) - 1;
  }

  async restarted(count: number): Promise<void> {
    await eventually(`restart ${count} of ${this.#name}`, async () => (await this.restarts()) >= count);
  }

  /** Waits for a restart, and makes its pods ready. */
  async complete(count: number): Promise<void> {
    await this.restarted(count);
    const ready = { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } };
    await eventually(`the rollout of ${this.#name}`, async () => {
      for (const { metadata } of await this.#kube.list('Pod', this.#namespace, `app=${this.#name}`))
        await this.#kube.patch('Pod', `${this.#namespace}/${metadata.name}`, ready, 'status');
      const { status } = await this.#observed();
      return status.replicas === 1 && status.updatedReplicas === 1 && status.availableReplicas === 1;
    });
  }

  async #observed(): Promise<Deployment> {
    return await eventually(`the controller of ${this.#name}`, async () => {
      const found = (await this.#kube.get<Deployment>('Deployment', `${this.#namespace}/${this.#name}`))!;
      return found.status.observedGeneration === found.metadata.generation && found;
    });
  }
}
