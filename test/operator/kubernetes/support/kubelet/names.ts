import { copyFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import type { IServiceSpec } from 'kubernetes-models/v1';

import type { KubeObject } from '../../../../../apps/operator/src/kube/resource.ts';
import { isReady, type Pod } from './pod.ts';

export type Service = KubeObject & { readonly spec: IServiceSpec };

const require = createRequire(import.meta.url);
const { resolveFrom } = require('./network.cjs') as { resolveFrom: (file: string) => () => void };

/** The DNS of the cluster, also for this process. No proxy runs, so each Service resolves to the addresses of its pods. */
export class Names {
  readonly folder: string;
  /** The variables with which another process of Node.js resolves the names. */
  readonly environment: Readonly<Record<string, string>>;
  readonly close: () => void;
  /** The names that have lost all their addresses at some time. */
  readonly withdrawn: Set<string> = new Set();
  readonly #file: string;
  #published = '{}';

  constructor(folder: string) {
    mkdirSync(folder);
    copyFileSync(require.resolve('./network.cjs'), join(folder, 'network.cjs'));
    this.folder = folder;
    this.#file = join(folder, 'names.json');
    this.environment = { NODE_OPTIONS: `--require="${join(folder, 'network.cjs')}"`, TEST_CLUSTER_NAMES: this.#file };
    this.publish([], []);
    this.close = resolveFrom(this.#file);
  }

  publish(services: readonly Service[], pods: readonly Pod[]): void {
    const names: Record<string, string[]> = { localhost: ['127.0.0.1'] };
    for (const service of services) {
      const name = `${service.metadata.name}.${service.metadata.namespace}.svc`;
      for (const { spec, status } of pods.filter((pod) => publishes(service, pod))) {
        (names[name] ??= []).push(status.podIP!);
        if (spec.subdomain === service.metadata.name) names[`${spec.hostname}.${name}`] = [status.podIP!];
      }
    }
    if (JSON.stringify(names) === this.#published) return;
    for (const name of Object.keys(JSON.parse(this.#published) as object)) if (!(name in names)) this.withdrawn.add(name);
    this.#published = JSON.stringify(names);
    writeFileSync(`${this.#file}.new`, this.#published);
    renameSync(`${this.#file}.new`, this.#file);
  }
}

function publishes({ metadata, spec }: Service, pod: Pod): boolean {
  if (spec.selector === undefined || pod.status.podIP === undefined || pod.metadata.namespace !== metadata.namespace)
    return false;
  if (pod.status.phase === 'Succeeded' || pod.status.phase === 'Failed') return false;
  const isSelected = Object.entries(spec.selector).every(([name, value]) => pod.metadata.labels?.[name] === value);
  return isSelected && (spec.publishNotReadyAddresses === true || isReady(pod));
}
