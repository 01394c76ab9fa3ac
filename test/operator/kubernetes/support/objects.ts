import { eventually } from '@env-cli/support/testing';

import { collectionPath, type KubeObject } from '../../../../apps/operator/src/kube/resource.ts';
import type { KubernetesServer } from '../../../support/kubernetes-server.ts';

/** The API version of each kind outside of the core group. */
const apiVersions: Readonly<Record<string, string>> = {
  Application: 'argoproj.io/v1alpha1',
  AppProject: 'argoproj.io/v1alpha1',
  CronJob: 'batch/v1',
  CustomResourceDefinition: 'apiextensions.k8s.io/v1',
  DaemonSet: 'apps/v1',
  Deployment: 'apps/v1',
  Environment: 'env-cli.io/v1',
  Job: 'batch/v1',
  Kustomization: 'kustomize.toolkit.fluxcd.io/v1',
  Lease: 'coordination.k8s.io/v1',
  PodDisruptionBudget: 'policy/v1',
  ReplicaSet: 'apps/v1',
  StatefulSet: 'apps/v1',
  StorageClass: 'storage.k8s.io/v1',
  Store: 'env-cli.io/v1',
};

export interface Manifest {
  readonly apiVersion?: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly [field: string]: unknown };
  readonly [field: string]: unknown;
}

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly observedGeneration?: number;
}

/** Objects of Kubernetes, with all permissions. A key is `NAMESPACE/NAME`, or `NAME` for a kind without namespaces. */
export class Objects {
  readonly server: KubernetesServer;

  constructor(server: KubernetesServer) {
    this.server = server;
  }

  async get<T = KubeObject>(kind: string, key: string): Promise<T | null> {
    return await this.server.call<T>('GET', pathOf(kind, key));
  }

  async list<T = KubeObject>(kind: string, namespace = '', labelSelector = ''): Promise<T[]> {
    const path = `${collectionOf(kind, namespace)}?labelSelector=${encodeURIComponent(labelSelector)}`;
    return (await this.server.call<{ items: T[] }>('GET', path))?.items ?? [];
  }

  /** Server-side apply with force. Unknown fields are refused. */
  async apply<T = KubeObject>(object: Manifest): Promise<T> {
    const { kind, metadata, apiVersion = apiVersions[kind] ?? 'v1' } = object;
    const path = `${collectionOf(kind, metadata.namespace ?? '', apiVersion)}/${metadata.name}`;
    const query = 'fieldManager=tests&force=true&fieldValidation=Strict';
    const applied = await this.server.call<T>(
      'PATCH',
      `${path}?${query}`,
      { ...object, apiVersion },
      'application/apply-patch+yaml',
    );
    if (applied === null) throw new Error(`cannot apply ${path}: the kind or the namespace does not exist`);
    return applied;
  }

  /** A JSON merge patch. */
  async patch(kind: string, key: string, body: object, subresource?: string): Promise<void> {
    const path = `${pathOf(kind, key)}${subresource === undefined ? '' : `/${subresource}`}`;
    if ((await this.server.call('PATCH', path, body, 'application/merge-patch+json')) === null)
      throw new Error(`${path} does not exist`);
  }

  async delete(kind: string, key: string, options: object = { propagationPolicy: 'Background' }): Promise<void> {
    await this.server.call('DELETE', pathOf(kind, key), options);
  }

  async createNamespace(name: string, labels: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.apply({ kind: 'Namespace', metadata: { name, labels } });
  }

  /** The decoded data of a Secret. */
  async secret(key: string): Promise<Record<string, string> | null> {
    const found = await this.get<{ data?: Record<string, string> }>('Secret', key);
    return (
      found &&
      Object.fromEntries(Object.entries(found.data ?? {}).map(([name, value]) => [name, Buffer.from(value, 'base64').toString()]))
    );
  }

  /** A token of a ServiceAccount. Without audiences, it is valid for the API server. */
  async token(key: string, audiences: readonly string[] = []): Promise<string> {
    const body = { spec: { audiences, expirationSeconds: 86_400 } };
    const made = await this.server.call<{ status: { token: string } }>('POST', `${pathOf('ServiceAccount', key)}/token`, body);
    if (made === null) throw new Error(`the ServiceAccount ${key} does not exist`);
    return made.status.token;
  }

  /** Waits for a condition of the current generation. `wanted` is `Ready`, `Ready=False` or `Ready=False/Reason`. */
  async condition(kind: string, key: string, wanted: string, waitMsMax?: number): Promise<Condition> {
    const [type, status = 'True', reason] = wanted.split(/[=/]/);
    const look = async (): Promise<Condition> => {
      const object = await this.get<KubeObject & { status?: { conditions?: Condition[] } }>(kind, key);
      const found = object?.status?.conditions?.find((each) => each.type === type);
      const isCurrent = found?.observedGeneration === undefined || found.observedGeneration === object?.metadata.generation;
      if (found?.status === status && isCurrent && (reason === undefined || found.reason === reason)) return found;
      throw new Error(object === null ? 'it does not exist' : `its status is ${JSON.stringify(object.status)}`);
    };
    return await eventually(`${wanted} of ${kind} ${key}`, look, waitMsMax);
  }
}

function collectionOf(kind: string, namespace: string, apiVersion = apiVersions[kind] ?? 'v1'): string {
  const plural = `${kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')}s`;
  return collectionPath({ apiVersion, kind, plural }, namespace);
}

function pathOf(kind: string, key: string): string {
  const [name, namespace = ''] = key.split('/').toReversed();
  return `${collectionOf(kind, namespace)}/${name}`;
}
