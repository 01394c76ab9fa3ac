import type { CacheKey } from './cache/cache-key.ts';
import type { Environment } from '../environments/environment.ts';
import type { EnvCliError } from '../errors/error.ts';
import type { CallOptions, Consistency, View } from '../calls/options.ts';
import type { StandardSchema, VariableParsers } from './schema.ts';

/** A cache file, from which a program can start while the cluster is not available. */
export interface LiveCacheOptions {
  /**
   * Directory of the cache files. It can hold the files of many environments. If only the last part of the path is missing, the
   * client creates it with mode 0700.
   */
  readonly directory: string;
  /**
   * Encrypts the file (AES-256-GCM). The key is required, because the file contains secrets. Without them, a program would start
   * with an incomplete configuration.
   */
  readonly key: CacheKey;
  /** Time in milliseconds that the client waits for the cluster before it uses the file. Defaults to 2,000. */
  readonly afterMs?: number;
  /** Maximum age of the file in milliseconds since the cluster last confirmed it. Infinity: any age. Defaults to 7 days. */
  readonly ageMsMax?: number;
  /**
   * Without a change, the file is not written again for this many milliseconds. This spares flash memory. After a restart, its age
   * can be too high by this time. Defaults to 0: the file is written at the start, at the end, and every 10 minutes or each
   * tenth of `ageMsMax`.
   */
  readonly confirmMs?: number;
  /**
   * The id of the cluster (`env-cli cluster status`). If it is set, the client rejects the file of another cluster even while no
   * member is available. If it is not set, the client accepts a file that was written through at least one of the current
   * addresses.
   */
  readonly clusterId?: string;
}

/** Options of a live environment. */
export interface LiveOptions extends CallOptions {
  /** Consistency of the first read. Defaults to the consistency of the client, which defaults to `strong`. */
  readonly consistency?: Consistency;
  /** Token of an earlier response to any client. The first state is at least as new as that response. */
  readonly token?: string;
  /** Defaults to `full`, because a program needs its secrets. The default of other reads is `masked`. */
  readonly view?: View;
  /** Allows a start from a file while the cluster is not available. Defaults to none. */
  readonly cache?: LiveCacheOptions;
  /**
   * Maximum time until `ready`, in milliseconds. There is no time limit after that. Infinity: waits for the cluster. Defaults to
   * `timeoutMs` of the client.
   */
  readonly timeoutMs?: number;
  /** Closes the live environment. */
  readonly signal?: AbortSignal;
  /** @internal */
  readonly handover?: Handover;
  /**
   * The `origin` of earlier live environments whose values are still in use.
   *
   * @internal
   */
  readonly continues?: readonly string[];
}

/**
 * Continues a read of `env-cli run`. The live environment is ready at once, so no refusal ends it. Like that read, it lets the region
 * forward reads to the home.
 */
export interface Handover {
  readonly environment: Environment;
  /** The token of that read. */
  readonly token?: string;
  /** Pause after the first denial. It doubles up to the usual pause. */
  readonly firstDeniedPauseMs: number;
}

/** Options with a schema, which defines the types of the values. */
export interface TypedLiveOptions<S extends VariableParsers | StandardSchema<unknown>> extends LiveOptions {
  readonly schema: S;
}

/** The source of the values. */
export type LiveSource = 'cluster' | 'cache';

/** The status of a live environment. */
export interface LiveStatus {
  /** `away`: the cluster does not respond, returns errors or has a copy that falls behind. The client keeps trying. */
  readonly state: 'starting' | 'following' | 'away' | 'ended';
  /** Null before values are available. */
  readonly source: LiveSource | null;
  /**
   * Milliseconds since the cluster last confirmed the values, plus the lag of a copy behind its home. 0 while a healthy member
   * reports each change. Null before values are available.
   */
  readonly ageMs: number | null;
  /** The revision of the values; 0 before values are available. */
  readonly revision: number;
  /**
   * Whether the environment was deleted, or the client lost the right to read it (`problem` is then ACCESS_DENIED,
   * TOKEN_REJECTED or IDENTITY_BLOCKED). The last values stay available.
   */
  readonly deleted: boolean;
  /**
   * Whether the environment does not follow its sources, so that its values can be outdated even while `following`. The start and
   * the end are each a change of the kind `values`.
   */
  readonly frozen: boolean;
  /** The cause of the state `away`, or the reason why the newest state was not accepted. Null if there is no problem. */
  readonly problem: EnvCliError | null;
  /** Null without a cache. */
  readonly cache: LiveCacheStatus | null;
}

export interface LiveCacheStatus {
  readonly path: string;
  /** When the cluster last confirmed the content of the file; null if the file has no usable content. */
  readonly confirmedTime: Date | null;
  /** Why the file was not used or could not be written; null if there is no problem. */
  readonly problem: string | null;
  /** Set if the problem is only that the file does not exist yet, as at the first start. */
  readonly isMissing?: true;
}

/** A change of a live environment. */
export type LiveChange<T> =
  /** New values, or a confirmation of the cached values by the cluster. */
  | {
      readonly kind: 'values';
      readonly values: T;
      /** Names of the variables that changed since the last event of this consumer, sorted. */
      readonly changed: readonly string[];
      readonly source: LiveSource;
      readonly revision: number;
      readonly environment: Environment;
    }
  /**
   * The environment was deleted, or the client lost the right to read it. The values do not change. If the environment is created
   * again, or the client gets the right again, the live environment follows it.
   */
  | { readonly kind: 'deleted' }
  /** The newest state does not match the schema. The values do not change. */
  | { readonly kind: 'invalid'; readonly error: EnvCliError; readonly revision: number };
