export type Strings = Readonly<Record<string, string>>;
type Quantities = Readonly<Record<string, string | number>>;

export interface VolumeSpec {
  readonly size: string;
  readonly storageClassName?: string;
}

export interface RestoreSource {
  readonly file?: string;
  readonly url?: string;
  readonly persistentVolumeClaim?: string;
  readonly memberClaim?: string;
}

/** Makes the Store a region of a federation. */
export interface RegionSpec {
  readonly name: string;
  readonly advertise: readonly string[];
  readonly tlsSecretName: string;
  readonly principals?: readonly string[];
  readonly service?: {
    readonly type?: string;
    readonly annotations?: Strings;
    readonly loadBalancerSourceRanges?: readonly string[];
  };
}

/** A cluster that runs elsewhere. Members at `host:port` need `tlsSecretName`, and `https://` addresses need `tokenSecretName`. */
export interface ExternalSpec {
  readonly endpoint: string;
  readonly tlsSecretName?: string;
  readonly tokenSecretName?: string;
}

/** The fields that deploy/chart/templates/crd-store.yaml describes. The API server adds the defaults. */
export interface StoreSpec {
  readonly external?: ExternalSpec;
  readonly image?: string;
  readonly imagePullPolicy?: string;
  readonly imagePullSecrets?: readonly object[];
  readonly members: number;
  readonly zones?: number;
  readonly storage: VolumeSpec;
  readonly masterKey?: { readonly secretKeyRef: { readonly name: string; readonly key: string } };
  readonly tls?: { readonly hosts?: readonly string[] };
  readonly region?: RegionSpec;
  readonly options?: Strings;
  readonly env?: readonly { readonly name?: string }[];
  readonly envFrom?: readonly object[];
  readonly volumes?: readonly object[];
  readonly volumeMounts?: readonly object[];
  readonly resources?: { readonly requests?: Quantities; readonly limits?: Quantities };
  readonly nodeSelector?: Strings;
  readonly affinity?: object;
  readonly tolerations?: readonly object[];
  readonly topologySpreadConstraints?: readonly object[];
  readonly priorityClassName?: string;
  readonly serviceAccountName?: string;
  readonly userFromPlatform?: boolean;
  readonly podAnnotations?: Strings;
  readonly podLabels?: Strings;
  readonly backup: VolumeSpec & {
    readonly enabled: boolean;
    readonly interval: string;
    readonly keepCount: number;
    readonly url?: string;
    readonly persistentVolumeClaim?: string;
    readonly scratchVolume?: boolean;
  };
  readonly restoreFrom?: RestoreSource;
  readonly upgrade: { readonly paused: boolean; readonly soak: string; readonly allowOutage?: boolean };
  readonly replaceLostAfter: string;
  readonly rollouts: { readonly paused: boolean };
  readonly readers: { readonly replicas: number };
  readonly autoscaling: {
    readonly enabled: boolean;
    readonly min_replicas: number;
    readonly max_replicas: number;
    readonly target_cpu_utilization: number;
    readonly target_memory_utilization: number;
    readonly scale_up_cooldown: string;
    readonly scale_down_cooldown: string;
    readonly custom_metrics?: readonly { readonly name: string; readonly target: number }[];
  };
  readonly cloudProviders?: Readonly<Record<string, CloudSpec>>;
  readonly mirrors?: readonly MirrorSpec[];
  readonly mirrorTokensSecretName?: string;
}

export interface MirrorChoices {
  readonly variables?: 'all' | 'secret' | 'plain' | undefined;
  /** A duration, or `default`. */
  readonly scanInterval?: string | undefined;
}

/** The other fields of a cloud are options of its mirror target. */
interface CloudSpec extends MirrorChoices {
  readonly enabled?: boolean;
}

/** A mirror to a target of any kind. The members check `kind` and `options`. */
export interface MirrorSpec extends MirrorChoices {
  readonly name: string;
  readonly namespace: string;
  readonly kind: string;
  readonly options?: Strings;
  readonly scope?: string;
  readonly prefix?: string;
  readonly confirmPrefix?: boolean;
  readonly selector?: string;
  readonly drift?: 'overwrite' | 'report' | 'import';
  readonly withdrawal?: 'delete' | 'leave';
}

export interface Condition {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
  readonly lastTransitionTime?: string;
}

export interface StoreStatus {
  readonly observedGeneration?: number;
  readonly clusterId?: string;
  readonly voters?: number;
  readonly readers?: number;
  readonly readerSelector?: string;
  readonly lastRestoreProved?: string;
  readonly members?: readonly { readonly id: number; readonly role: string; readonly ready: boolean; readonly zone: string }[];
  readonly conditions?: readonly Condition[];
}
