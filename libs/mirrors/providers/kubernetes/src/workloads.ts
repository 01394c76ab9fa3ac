import { createHash } from 'node:crypto';

import type { WorkloadManifest } from '@env-cli/delivering';
import type { ReadCalls, WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile, type DeliveredContent, type Workload } from '@env-cli/provider-common';

import type { KubeApi } from './kube-api.ts';
import { queryOf, rejected } from './requests.ts';
import { annotationPrefix, type ObjectMetadata } from './stamped-object.ts';
import { healthOf, type WorkloadResource } from './workload-health.ts';

/** The annotation with which a workload asks for restarts. It contains names of environments or objects, separated by commas. */
const restartAnnotation = `${annotationPrefix}restart-on-change`;
/** The annotation with the content that the pods run, as `NAME=REVISION:HASH` for each object. In the pod template, a change restarts the pods. */
const runningAnnotation = `${annotationPrefix}running`;
/** The annotation with the time of the last restart by a mirror, and the hash of the pod template that it created. */
const restartedAnnotation = `${annotationPrefix}restarted`;
const kinds: Readonly<Record<WorkloadResource, string>> = {
  deployments: 'deployment',
  statefulsets: 'statefulset',
  daemonsets: 'daemonset',
};
const pageSize = 500;

interface PodTemplate {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> | null };
}

interface AppObject extends WorkloadManifest {
  readonly metadata: ObjectMetadata & { readonly generation?: number };
  readonly spec: WorkloadManifest['spec'] & { readonly template: PodTemplate };
}

/** A workload that asks for restarts. */
export interface AnnotatedWorkload extends Omit<Workload, 'content'> {
  readonly path: string;
  readonly metadata: AppObject['metadata'];
  readonly template: PodTemplate;
  /** The environments or objects that it names. */
  readonly reads: readonly string[];
  /** The content that its pods run, by object. */
  readonly running: ReadonlyMap<string, DeliveredContent>;
  /** The time of the last restart by a mirror; 0 if there was none. */
  readonly restartedAtMs: number;
}

/** The Deployments, StatefulSets and DaemonSets of one namespace that ask for restarts. */
export class Workloads {
  readonly #namespace: string;
  readonly #api: KubeApi;
  readonly #timeoutMs: number;

  /** A restart fails if its pods are not ready after `timeoutMs`. */
  constructor(namespace: string, api: KubeApi, timeoutMs: number) {
    this.#namespace = namespace;
    this.#api = api;
    this.#timeoutMs = timeoutMs;
  }

  async list(calls: ReadCalls): Promise<readonly AnnotatedWorkload[]> {
    const found: AnnotatedWorkload[] = [];
    for (const resource of Object.keys(kinds) as WorkloadResource[]) {
      const folder = `/apis/apps/v1/namespaces/${this.#namespace}/${resource}`;
      const doing = `listing ${resource}`;
      let next = '';
      do {
        const path = `${folder}?${queryOf({ limit: String(pageSize), ...(next === '' ? {} : { continue: next }) })}`;
        const { status, body } = await calls.read((signal) => this.#api.send({ method: 'GET', path, doing }, signal));
        const { items, metadata } = body as {
          readonly items?: readonly AppObject[] | null;
          readonly metadata?: { readonly continue?: string };
        };
        if (status !== 200 || metadata === undefined) throw rejected(status, doing);
        for (const item of items ?? []) found.push(...this.#annotated(resource, folder, item));
        next = metadata.continue ?? '';
      } while (next !== '');
    }
    return found;
  }

  /** Records that the pods of a workload run the content of an object. */
  record(workload: AnnotatedWorkload, object: string, content: DeliveredContent, calls: WriteCalls): Promise<void> {
    return this.#patch(workload, { [runningAnnotation]: runningWith(workload, object, content) }, {}, calls);
  }

  /** Replaces the pods of a workload, so that they read the content of an object. */
  restart(workload: AnnotatedWorkload, object: string, content: DeliveredContent, calls: WriteCalls): Promise<void> {
    const running = runningWith(workload, object, content);
    const { metadata } = workload.template;
    const annotations = { ...metadata?.annotations, [runningAnnotation]: running };
    const created = hashOf({ ...workload.template, metadata: { ...metadata, annotations } });
    const restarted = `${new Date().toISOString()} ${created}`;
    const template = { metadata: { annotations: { [runningAnnotation]: running } } };
    return this.#patch(
      workload,
      { [runningAnnotation]: running, [restartedAnnotation]: restarted },
      { spec: { template } },
      calls,
    );
  }

  /** Changes exactly the version that was read, so that a late call of a previous leader fails. */
  async #patch(
    { name, path, metadata: { uid, resourceVersion } }: AnnotatedWorkload,
    annotations: Readonly<Record<string, string>>,
    changes: object,
    calls: WriteCalls,
  ): Promise<void> {
    const doing = `restarting ${name}`;
    const body = { metadata: { uid, resourceVersion, annotations }, ...changes };
    const request = { method: 'PATCH', path: `${path}?${queryOf({ fieldManager: 'env-cli' })}`, body, doing } as const;
    const contentType = 'application/merge-patch+json';
    const { status } = await calls.write((signal) => this.#api.send({ ...request, contentType }, signal));
    if (status === 404 || status === 409) throw changedMeanwhile(name);
    if (status >= 300) throw rejected(status, doing);
  }

  #annotated(resource: WorkloadResource, folder: string, object: AppObject): readonly AnnotatedWorkload[] {
    const {
      metadata,
      spec: { template },
    } = object;
    const { annotations = {} } = metadata;
    const reads = (annotations[restartAnnotation] ?? '').split(',').map((name) => name.trim());
    if (reads.every((name) => name === '')) return [];
    const health = healthOf(object);
    const { state } = health;
    const [restartedAt = '', created] = (annotations[restartedAnnotation] ?? '').split(' ');
    const isRestarting = state !== 'healthy' && created === hashOf(template);
    // Only Deployments have a deadline of their own.
    const restartedAtMs = Date.parse(restartedAt) || 0;
    const isLate = isRestarting && Date.now() - restartedAtMs > this.#timeoutMs;
    return [
      {
        name: `${kinds[resource]}/${metadata.name}`,
        path: `${folder}/${metadata.name}`,
        metadata,
        template,
        reads,
        running: runningOf(annotations[runningAnnotation] ?? ''),
        isRestarting,
        restartedAtMs,
        ...health,
        state: isLate ? 'failed' : state,
      },
    ];
  }
}

/** A hash of a pod template that does not depend on the order of its fields. */
function hashOf(template: PodTemplate): string {
  return createHash('sha256').update(JSON.stringify(template, withSortedFields)).digest('hex').slice(0, 16);
}

function withSortedFields(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

function runningOf(text: string): ReadonlyMap<string, DeliveredContent> {
  return new Map(
    [...text.matchAll(/(\S+)=(\d+):([0-9a-f]+)/g)].map(([, object = '', revision, hash = '']) => [
      object,
      { revision: Number(revision), hash },
    ]),
  );
}

function runningWith({ running }: AnnotatedWorkload, object: string, content: DeliveredContent): string {
  const all = new Map([...running, [object, content]]);
  return [...all]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { revision, hash }]) => `${name}=${revision}:${hash}`)
    .join(' ');
}
