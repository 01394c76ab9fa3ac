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
  /** The user of `generation`, if the target knows it. */
  readonly newest?: string | undefined;
  /** Why connections can be missing in the count. */
  readonly gaps?: readonly string[];
  /** The number of replicas at which the rotator can neither log in nor count connections. */
  readonly unnamedReplicas?: number;
  /** Present if the users belong to another rotation: says so, and what to do. */
  readonly otherRotation?: string | undefined;
}

/** Why programs could not yet use an installed credential. */
export interface Unreadiness {
  /** Whether it passes without an operator, as the lag of a replica does. */
  readonly isPassing: boolean;
  readonly message: string;
}

/** The system that checks the passwords. A change after a pause must fail: by the loss of the lock, or by its generation. */
export interface Target {
  /** Waits until no other rotator holds the lock. It lasts until `close`. */
  lock(): Promise<void>;
  /** With `watch`, it looks for connections of this user until it has seen one, or the time has passed. */
  inspect(watch?: { readonly user: string; readonly forMs: number }): Promise<TargetFacts>;
  /** Returns why the target has rejected the credential, or null. Throws if it cannot tell. */
  login(credential: Credential): Promise<string | null>;
  /** Logs in at the further addresses that programs use. */
  prove(credential: Credential, generation: number): Promise<readonly Unreadiness[]>;
  /** What programs would lose if `next` replaced `present`, each with its remedy. */
  differences(present: string | null, next: string): Promise<readonly string[]>;
  /** Sets the password, enables the login and stores the generation, all or nothing. `isKept`: the user has this password already. */
  install(credential: Credential, generation: number, isKept: boolean): Promise<void>;
  /** Marks the users as those of this rotation. */
  claim(): Promise<void>;
  /** Both keep the password. */
  change(step: 'disable' | 'enable', user: string, generation: number): Promise<void>;
  /** Ends all connections. Returns those that remain, each with its remedy. */
  disconnect(user: string, generation: number): Promise<readonly string[]>;
  close(): Promise<void>;
}
