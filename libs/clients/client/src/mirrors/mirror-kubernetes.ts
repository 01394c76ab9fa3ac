import type { RolloutOptions } from './mirror-workloads.ts';

/** Options of mirrors to Kubernetes. The cluster sets defaults for omitted options. */
export interface KubernetesOptions extends RolloutOptions {
  /**
   * A context in the kubeconfig files of the members. `in-cluster` is the service account of their pods, and the default if the called member
   * runs in Kubernetes.
   */
  readonly context?: string;
  /** The namespace of Kubernetes. */
  readonly kubernetesNamespace: string;
  /** Defaults to none. */
  readonly prefix?: string;
  /** Defaults to `{environment}`. */
  readonly nameTemplate?: string;
  /** Defaults to `secret`. An environment with a secret variable is not written to a ConfigMap. */
  readonly object?: 'secret' | 'config-map';
  /** Whether workloads with the annotation `env-cli.io/restart-on-change` restart after a change. Defaults to false. */
  readonly restartWorkloads?: boolean;
}
