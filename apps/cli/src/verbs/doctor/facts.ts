import type {
  ClusterKeys,
  Environment,
  FederationStatus,
  Finding,
  Identity,
  MemberReport,
  Mirror,
  ServiceToken,
} from '@env-cli/client';

/** Why a fact is missing. */
export interface Gap {
  /** `limit`: a scan ended early. `unasked`: there is no connection. */
  readonly cause: 'denied' | 'limit' | 'unasked' | 'unavailable' | 'refused';
  /** The reason of the SDK, or empty. */
  readonly reason: string;
  readonly message: string;
}

export type Seen<T> = { readonly value: T; readonly gap?: undefined } | { readonly value?: undefined; readonly gap: Gap };

/** With a gap, further items can exist. */
export interface Scan<T> {
  readonly items: readonly T[];
  readonly gap?: Gap | undefined;
}

export interface ClusterFacts {
  readonly identity: Seen<Identity>;
  /** A strong read that needs no right, and so proves a quorum. Its value: whether the caller can read all namespaces. */
  readonly readsAll: Seen<boolean>;
  /** The members read their clocks between `sentMs` and `receivedMs` of this machine. */
  readonly members: Seen<{ readonly reports: readonly MemberReport[]; readonly sentMs: number; readonly receivedMs: number }>;
  readonly keys: Seen<ClusterKeys>;
  readonly tokens: Scan<ServiceToken>;
  /** `retryError`: the error of a pending delivery, or empty. */
  readonly mirrors: Scan<Mirror & { readonly retryError: string }>;
  readonly environments: Scan<Finding & { readonly namespace: string }>;
  /** The masked states of `env-cli rotate`. */
  readonly rotations: Scan<Environment>;
  /** Null outside of a federation. */
  readonly federation: Seen<FederationStatus | null>;
}

/** All that the checks know. They have no clock and no I/O. */
export interface Facts extends ClusterFacts {
  readonly now: Date;
  readonly context: string | null;
  readonly namespace: string;
  /** The flags that selected the cluster, each after a space. Without them, a proposed command would go to another cluster. */
  readonly connectionFlags: string;
  readonly hasTls: boolean;
  readonly hasToken: boolean;
  /** The result of a connection to each address of the endpoint. A gap: the files or the login of the context cannot be used. */
  readonly addresses: Seen<readonly { readonly address: string; readonly gap: Gap | undefined }[]>;
}
