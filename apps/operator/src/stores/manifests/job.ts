import { labels } from '../names.ts';
import type { Store } from '../store-access.ts';
import type { Strings } from '../store-spec.ts';
import { claimSpec } from './claim.ts';
import { cloudEnv } from './member-options.ts';
import { containerFields, envOf, podFields } from './pod.ts';

interface JobWork {
  /** Lines for `sh`. `$SCRATCH` is an empty folder. */
  readonly script: readonly string[];
  readonly variables: Strings;
  readonly volumes: readonly object[];
  readonly volumeMounts: readonly object[];
  /** Gives the pod the variables, volumes and service account token of the members. */
  readonly usesCloud?: boolean;
  /** Whether the script puts a copy of the state into `$SCRATCH`. */
  readonly copiesState: boolean;
}

const scratchMount = '/scratch';
/** AKS Automatic refuses pods without probes. A Job serves nothing, and a busy node must not end it. */
const passingProbe = { exec: { command: ['true'] }, periodSeconds: 60, timeoutSeconds: 60, failureThreshold: 60 };

export function jobPod({ metadata, spec }: Store, work: JobWork): object {
  const { script, variables, volumes, volumeMounts, usesCloud, copiesState } = work;
  const cloud = usesCloud ? spec : null;
  const mapSize = spec.options?.['storage.map_size'];
  // A claim is not the default, because it needs a StorageClass that creates volumes.
  const scratch =
    copiesState && spec.backup.scratchVolume
      ? { ephemeral: { volumeClaimTemplate: { spec: claimSpec(spec.storage) } } }
      : { emptyDir: {} };
  const container = {
    ...containerFields(spec, script),
    readinessProbe: passingProbe,
    livenessProbe: passingProbe,
    env: [
      ...(cloud ? cloudEnv(cloud) : []),
      ...envOf({
        ...variables,
        STORE: metadata.name,
        SCRATCH: scratchMount,
        ...(mapSize && { ENV_CLI_STORAGE_MAP_SIZE: mapSize }),
      }),
    ],
    ...(cloud && { envFrom: cloud.envFrom }),
    volumeMounts: [...(cloud?.volumeMounts ?? []), ...volumeMounts, { name: 'scratch', mountPath: scratchMount }],
  };
  return {
    metadata: { labels: { ...spec.podLabels, [labels.job]: metadata.name }, annotations: spec.podAnnotations },
    spec: {
      ...podFields(spec),
      automountServiceAccountToken: cloud?.serviceAccountName ? undefined : false,
      restartPolicy: 'Never',
      containers: [container],
      volumes: [...(cloud?.volumes ?? []), ...volumes, { name: 'scratch', ...scratch }],
    },
  };
}

export function claimVolume(name: string, claimName: string): object {
  return { name, persistentVolumeClaim: { claimName } };
}
