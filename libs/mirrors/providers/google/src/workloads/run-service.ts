import { TargetError } from '@env-cli/outbox';
import type { WorkloadRollout } from '@env-cli/provider-common';

/** An environment variable (EnvVar in google/cloud/run/v2/k8s.min.proto). */
export interface RunVariable {
  readonly name: string;
  readonly value?: string;
  /** A reference to a secret. */
  readonly valueSource?: object;
}

interface RunContainer {
  readonly name?: string;
  readonly env?: readonly RunVariable[];
  readonly ports?: readonly object[];
}

interface RunCondition {
  readonly state?: string;
  readonly reason?: string;
  readonly revisionReason?: string;
}

/** The fields of a service that the mirror uses (google/cloud/run/v2/service.proto). 64-bit numbers are strings, and fields with defaults are absent. */
export interface RunService {
  readonly name: string;
  readonly etag?: string;
  readonly generation?: string;
  readonly observedGeneration?: string;
  readonly reconciling?: boolean;
  readonly terminalCondition?: RunCondition;
  readonly conditions?: readonly RunCondition[];
  readonly latestReadyRevision?: string;
  readonly latestCreatedRevision?: string;
  readonly template?: { readonly revision?: string; readonly containers?: readonly RunContainer[] };
  readonly traffic?: readonly { readonly type?: string; readonly revision?: string; readonly percent?: number }[];
}

/** The name at the end of a resource name. */
export function lastPartOf(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1);
}

/** The index of the container with a name. An empty name stands for the container that receives requests: only that one has ports. Null: none. */
export function containerIndexOf({ template }: RunService, name: string): number | null {
  const containers = template?.containers ?? [];
  if (name === '' && containers.length === 1) return 0;
  const index = containers.findIndex((each) => (name === '' ? (each.ports ?? []).length > 0 : each.name === name));
  return index === -1 ? null : index;
}

/** Throws {@link TargetError} (`refused`) if the service does not have the container. */
export function requiredContainerOf(service: RunService, name: string): number {
  const index = containerIndexOf(service, name);
  if (index !== null) return index;
  const what = name === '' ? 'container that receives requests: name one with --container' : `container ${name}`;
  throw new TargetError('refused', `the service ${lastPartOf(service.name)} has no ${what}`);
}

/** The state of the last change, as the comment of `reconciling` in service.proto describes it. Contains no message of Google, which can quote a value. */
export function runRolloutOf(service: RunService): WorkloadRollout {
  const { generation, observedGeneration, reconciling = false, terminalCondition, latestCreatedRevision = '' } = service;
  const revision = lastPartOf(latestCreatedRevision);
  if (!reconciling && terminalCondition?.state === 'CONDITION_FAILED') {
    return { state: 'failed', progress: `the revision ${revision} is not ready${reasonsOf(service)}` };
  }
  const share = newestTrafficOf(service);
  // `latestReadyRevision` is documented as the latest one that serves traffic.
  const isReady = share === 0 || service.latestReadyRevision === service.latestCreatedRevision;
  const isObserved = !reconciling && terminalCondition?.state === 'CONDITION_SUCCEEDED' && observedGeneration === generation;
  if (!isObserved || !isReady) return { state: 'progressing', progress: `the revision ${revision} starts` };
  const healthy = { state: 'healthy', progress: `the revision ${revision} is ready` } as const;
  if (share >= 100) return healthy;
  const command = `gcloud run services update-traffic ${lastPartOf(service.name)} --to-latest`;
  return {
    ...healthy,
    warning: `${share === 0 ? 'without traffic' : `with ${share} % of the traffic`}: ${command} changes that`,
  };
}

/** The percentage of traffic that the newest revision gets. Without targets, it gets all. */
function newestTrafficOf({ traffic = [], latestCreatedRevision = '' }: RunService): number {
  if (traffic.length === 0) return 100;
  const newest = traffic.filter(
    ({ type, revision = '' }) =>
      type === 'TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST' ||
      (revision !== '' && lastPartOf(revision) === lastPartOf(latestCreatedRevision)),
  );
  return newest.reduce((sum, { percent = 0 }) => sum + percent, 0);
}

/** The codes of all failed conditions, such as ` (REVISION_FAILED, HEALTH_CHECK_CONTAINER_ERROR)`. */
function reasonsOf({ terminalCondition, conditions = [] }: RunService): string {
  const failed = [terminalCondition ?? {}, ...conditions].filter(({ state }) => state === 'CONDITION_FAILED');
  const codes = failed.flatMap(({ reason, revisionReason }) => [reason ?? '', revisionReason ?? '']);
  const known = [...new Set(codes)].filter((code) => /^[A-Z_]{1,63}$/.test(code));
  return known.length === 0 ? '' : ` (${known.join(', ')})`;
}
