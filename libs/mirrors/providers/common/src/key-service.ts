/** A key in a key service that encrypts the master key of a cluster. Its methods reject with a `TargetError`. */
export interface KeyService {
  /** Encrypts the master key and binds the result to the cluster. */
  wrap(masterKey: Uint8Array, clusterId: string, signal: AbortSignal): Promise<Uint8Array>;
  /** Null if another key encrypted the master key, or if it belongs to another cluster. */
  unwrap(wrapped: Uint8Array, clusterId: string, signal: AbortSignal): Promise<Uint8Array | null>;
  close(): void;
}

/** A kind of key service. */
export interface KeyServiceProvider<Settings = never> {
  /** The form of a holder, such as `aws:ARN`. */
  readonly form: string;
  /** A valid key, which is the part of the name after the kind. */
  readonly pattern: RegExp;
  /** Loads the code that calls the service. */
  readonly load: () => Promise<(key: string, settings: Settings) => KeyService>;
}
