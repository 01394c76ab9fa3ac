export interface Credential {
  readonly user: string;
  readonly password: string;
}

export interface TargetFacts {
  /** The generation of the last installed password. 0 before the first one. */
  readonly generation: number;
  /** The users that may log in. */
  readonly enabled: readonly string[];
  /** The number of open connections of each user, as far as the target knows them. */
  readonly connections: ReadonlyMap<string, number>;
}

/** The system that checks the passwords. A change after a pause must fail: by the loss of the lock, or by its generation. */
export interface Target {
  /** Waits until no other rotator holds the lock. It lasts until `close`. */
  lock(): Promise<void>;
  inspect(): Promise<TargetFacts>;
  /** Returns why the target has rejected the credential, or null. Throws if it cannot tell. */
  login(credential: Credential): Promise<string | null>;
  /** Sets the password, enables the login and stores the generation, all or nothing. */
  install(credential: Credential, generation: number): Promise<void>;
  /** `disable` and `enable` keep the password. `disconnect` ends all connections. */
  change(step: 'disable' | 'enable' | 'disconnect', user: string, generation: number): Promise<void>;
  close(): Promise<void>;
}
