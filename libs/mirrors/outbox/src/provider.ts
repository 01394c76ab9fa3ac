import type {
  Failure,
  FailureClass,
  Manager,
  MirrorDefinition,
  ObservedKey,
  ObservedTarget,
  Stamp,
  StampOwner,
  Step,
  StepResult,
  VariableRefusal,
  WantedKey,
} from '@env-cli/mirroring';
import { encodeUtf8 } from '@env-cli/support';

import type { Billing, BillingRequest } from './billing.ts';

/**
 * The target of one mirror. An adapter implements it with the SDK of a vendor. The mirror worker decides what is written, and
 * when.
 *
 * - Every remote call uses the given {@link ReadCalls} or {@link WriteCalls}, one call each. They enforce rate limits and time
 *   limits, and stop calls when leadership ends.
 * - Failures are thrown as {@link TargetError}. No error contains a value or a part of one.
 */
export interface CloudProvider {
  readonly limits: TargetLimits;
  /**
   * Converts an environment to keys of this target: one per variable, or one for all. Makes no call, and refuses names and values
   * that the target does not accept.
   */
  render(environment: string, variables: readonly PlainVariable[]): readonly RenderedKey[];
  /**
   * Reads the given keys, and all other keys with the stamp of this mirror and environment. Rejects if it could not see all of
   * them. `wanted` is the wanted content of these keys. If it is given, the keys that it lacks are those of recent revisions.
   */
  read(environment: string, keys: readonly string[], calls: ReadCalls, wanted?: readonly WantedKey[]): Promise<ObservedTarget>;
  /**
   * Executes steps in any order and returns their results. A failed step does not stop the others. A step fails as `conflict` if
   * the target no longer holds `step.found`.
   */
  apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]>;
  /**
   * Whether the versions or times of a key show that this mirror created it. Only needed for a stamp without an origin. The mirror has
   * existed since `sinceMs` at least, in milliseconds since 1970. False in doubt, and for a provider without this method.
   */
  wasCreated?(found: ObservedKey, sinceMs: number, calls: ReadCalls): Promise<boolean>;
  /** Number of keys with this mirror's stamp in the whole target, for the delete brake. */
  countOwned(calls: ReadCalls): Promise<number>;
  /** Environments with this mirror's stamp at the target, without duplicates, in any order. */
  ownedEnvironments(calls: ReadCalls): AsyncIterable<string>;
  /**
   * Reads a key that another program changed, and converts it to variables for an import. Null if the value does not consist of
   * variables. `variables` are the variables in the key. Fails as `conflict` if the target no longer holds `found`. A provider
   * without this method does not support imports.
   */
  imported?(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null>;
  /**
   * Lists the objects at the place of the mirror, also those of other programs, in any order. Rejects if it cannot see all of them. People
   * use it to look at a store, and mirrors do not. A provider without this method does not support that.
   */
  objects?(request: ObjectsRequest, calls: ReadCalls): AsyncIterable<StoredObject>;
  /** Releases all resources. Called once, after the last call has ended. */
  close(): Promise<void>;
}

/** Selects objects of a store. */
export interface ObjectsRequest {
  /** Only the objects of this environment. Null: all. */
  readonly environment: string | null;
  /** Whether to read the values. */
  readonly withValues: boolean;
  /** The caller needs only these keys of the environment. A store that would have to list all objects reads them by name instead. */
  readonly keys?: readonly string[];
  /** Only for a list of all environments without values. */
  readonly billing?: BillingRequest;
}

/** An object of a store, with one variable or with a whole environment. */
export interface StoredObject {
  readonly key: string;
  /** The environment that the key contains. Null if the key does not match the names of the mirror. */
  readonly environment: string | null;
  /** The time of the last change in milliseconds since 1970. Null if the store does not report it. */
  readonly changedMs: number | null;
  /** Whether the value counts as a secret. False only if the store keeps it unencrypted and says so. */
  readonly secret: boolean;
  /** The variables of the object. Null if values were not requested, or if the value does not consist of variables. */
  readonly variables: readonly ImportedVariable[] | null;
  /** Why the value does not consist of variables, as a phrase after the key, such as `is not JSON`. It contains no value. */
  readonly problem?: string;
  /** Set if the problem is that the object or its newest version is disabled. */
  readonly isDisabled?: true;
  /**
   * Set if the object hides its value, or refers to a secret in another store. `valueHash` is the {@link contentHash} of that value with
   * `attributes`, if a mirror of this cluster wrote it.
   */
  readonly reference?: { readonly variable: string; readonly valueHash: string | null; readonly attributes?: string };
  /** The variables that mirrors have written for the environment, in an object that other programs write too. Absent: all. */
  readonly mirroredNames?: readonly string[];
  /** Only if the request asks for it. */
  readonly billing?: Billing;
  /** Reads the ownership stamps, oldest first. Some stores need a call for each object, so read only those that you need. */
  readonly stamps: () => Promise<readonly Stamp[]>;
  /** Why a mirror should not or cannot adopt the object; null if it can. `problem` is a phrase after the key. Can need a call. */
  readonly obstacle?: () => Promise<{ readonly manager: Manager } | { readonly problem: string } | null>;
  /**
   * What a new object needs to be like this one. `tags` has only those that the target option `tags` accepts, which is one string such as
   * `team=shop,tier=1`. `kmsKeyId` is empty for the default key, for an unencrypted object, and outside AWS. Can need a call.
   */
  readonly settings?: () => Promise<{ readonly tags: Readonly<Record<string, string>>; readonly kmsKeyId: string }>;
}

/** Opens the target of a mirror. Throws {@link TargetError} (class `refused`) if the options are not valid. */
export type OpenProvider = (definition: MirrorDefinition, context: ProviderContext) => CloudProvider;

/** The part of a provider's input that does not depend on the mirror's options. */
export interface ProviderContext {
  /** The owner in the stamps of this mirror. */
  readonly owner: StampOwner;
  readonly hash: KeyedHash;
  /** The variables of an environment at an earlier revision, for a rollback. Null: the history no longer contains it. */
  readonly earlier?: (environment: string, revision: number) => Promise<readonly PlainVariable[] | null>;
  /** The time of the last complete delivery of an environment by this mirror, in milliseconds since 1970. Null: there was none. */
  readonly deliveredMs?: (environment: string) => Promise<number | null>;
  /** The definition of another mirror of the namespace. Null: there is none with this name. */
  readonly definitionOf?: (mirror: string) => Promise<MirrorDefinition | null>;
  /** What another mirror of the namespace has done with the newest revision of an environment. */
  readonly deliveryOf?: (mirror: string, environment: string) => Promise<OtherDelivery>;
  /** Whether an environment can take variables from another one in a shared workload, because it replaces that one or needs more approvals. */
  readonly outranks?: (environment: string, other: Stamp) => Promise<boolean>;
}

/** What another mirror has done with the newest revision of an environment. `absent`: there is no such mirror, or it does not select the environment. */
export type OtherDelivery = 'delivered' | 'pending' | 'failed' | 'absent';

/**
 * A keyed hash in lower-case hexadecimal digits. It must be the same on every member and after every restart. Otherwise all keys
 * at the targets would seem to be changed. HMAC-SHA-256 with a key derived from the cluster's hash key is suitable.
 */
export type KeyedHash = (bytes: Uint8Array) => string;

/**
 * Hashes a value together with the attributes that the target keeps for it. Empty attributes do not change the hash. Providers
 * use this function for the values that they read.
 */
export function contentHash(hash: KeyedHash, bytes: Uint8Array, attributes: string): string {
  if (attributes === '') return hash(bytes);
  const head = encodeUtf8(`${attributes}\0`);
  const all = new Uint8Array(head.length + bytes.length);
  all.set(head);
  all.set(bytes, head.length);
  return hash(all);
}

/** A variable from a target. */
export interface ImportedVariable {
  readonly name: string;
  /** UTF-8. */
  readonly value: Uint8Array;
  /** Set if the target has the value as a number or boolean of JSON. A write would make it a string. */
  readonly isConverted?: true;
}

export interface CallRate {
  /** Average number of calls per second. */
  readonly callsPerSecond: number;
  /** Number of calls that can be made at once after a pause. */
  readonly callsBurst: number;
}

/** The write rate of a single key. */
export interface KeyWriteRate {
  /** Number of writes that can be made at once after a pause, at least 1. */
  readonly writesBurst: number;
  /** Average time between two writes in milliseconds, above 0. */
  readonly intervalMs: number;
}

/** The limits of a target. */
export interface TargetLimits extends CallRate {
  /** Maximum duration of a call in milliseconds. A new leader waits this long before it writes. */
  readonly callMsMax: number;
  /**
   * Rates that the target counts separately, by the name that the provider passes to its calls. All other calls share the rate
   * above.
   */
  readonly meters?: Readonly<Record<string, CallRate>>;
  /**
   * The scope of the rates if several mirrors share them, such as an account and region. Empty or absent: the rates apply to this
   * mirror only.
   */
  readonly quota?: string;
  /** The write rate of each key. Writes above it wait, and then write the newest value. Absent: unlimited. */
  readonly keyWrites?: KeyWriteRate;
  /** Maximum number of running deliveries. */
  readonly deliveriesMax: number;
  /**
   * Whether each member has its own target, such as a directory on its disk. A new leader then compares all environments, because
   * the reports of the previous leader describe another target.
   */
  readonly perMember: boolean;
  /**
   * Whether the target can omit a new key from its lists for some time. Then the worker names the keys of recent revisions too. Defaults
   * to false.
   */
  readonly listsLate?: boolean;
  /** Only for lists of variables, whose keys do not depend on each other. A key that is blocked or refused then holds up no deletion. */
  readonly list?: { readonly existing: 'refuse' | 'replace' };
  /** Only for workloads. Mirrors with the same value reach the same workload by the same key, although their targets do not overlap. */
  readonly platform?: string;
}

/** A decrypted variable. */
export interface PlainVariable {
  readonly name: string;
  /** UTF-8. */
  readonly value: Uint8Array;
  readonly secret: boolean;
}

/** The wanted content of a key, or the reason why the key cannot be written. `refusals` names the variables that cause this. */
export interface RenderedKey {
  readonly key: string;
  /** The variables in the key, sorted. */
  readonly variables: readonly string[];
  readonly content:
    /** `attributes` describes how the store keeps the value, such as the type of a parameter. Defaults to an empty string. */
    | { readonly kind: 'value'; readonly bytes: Uint8Array; readonly attributes?: string }
    | {
        readonly kind: 'refused';
        readonly reason: string;
        readonly refusals: readonly VariableRefusal[];
        /** Whether the policy of the mirror skips the key. Defaults to false. */
        readonly skipped?: boolean;
        /**
         * Renders the key without the refused variables. If the target still holds values of them that this mirror wrote, they
         * stay. Reads the target. Absent: the key is written completely or not at all, as are skipped keys.
         */
        readonly renderPartially?: (calls: ReadCalls) => Promise<PartiallyRendered>;
      };
}

/** A key that does not contain the newest values of some variables. */
export interface PartiallyRendered {
  readonly bytes: Uint8Array;
  /** As in {@link RenderedKey}. */
  readonly attributes?: string;
  /** The problem of the key in one sentence. */
  readonly reason: string;
  /** The variables that are not up to date, and what the key contains instead. */
  readonly refusals: readonly VariableRefusal[];
}

/** Makes calls that do not change the target. */
export interface ReadCalls {
  /**
   * Makes one remote call. It waits for the rate limit, and then runs `call` with a time limit. The signal aborts at that limit,
   * or if the delivery is aborted. `call` must end soon after the signal. Rejects with a {@link TargetError}. `meter` is a key of
   * the target's `meters`. `call` can run again after a failure, and must then make the same request or fail.
   */
  read<T>(call: (signal: AbortSignal) => Promise<T>, meter?: string): Promise<T>;
}

/** Makes calls that change the target. Dry runs do not have it. */
export interface WriteCalls extends ReadCalls {
  /** As `read`, for calls that can change the target. Never starts a call after the delivery was aborted. */
  write<T>(call: (signal: AbortSignal) => Promise<T>, meter?: string): Promise<T>;
}

/** A failed call to a target. The message contains no value. */
export class TargetError extends Error {
  override readonly name = 'TargetError';
  readonly class: FailureClass;
  /** The delay that the target requested, in milliseconds; null if it requested none. */
  readonly retryAfterMs: number | null;

  constructor(failureClass: FailureClass, message: string, retryAfterMs: number | null = null) {
    super(message);
    this.class = failureClass;
    this.retryAfterMs = retryAfterMs;
  }

  /** The failure as plain data. */
  get failure(): Failure {
    return { class: this.class, message: this.message, retryAfterMs: this.retryAfterMs };
  }
}

/** The target denied a call to the credentials of the mirror. */
export class TargetDenial extends TargetError {
  /** The permission that the call needs, in the words of the vendor, such as `ssm:PutParameter`. */
  readonly permission: string;
  /** Whether a policy forbids the call, so that allowing the permission cannot help. */
  readonly isExplicit: boolean;

  constructor(error: TargetError, permission: string, { isExplicit = false } = {}) {
    const { message } = error;
    super(error.class, message.includes(permission) ? message : `${message} (the call needs ${permission})`, error.retryAfterMs);
    this.permission = permission;
    this.isExplicit = isExplicit;
  }

  override get failure(): Failure {
    return this.isExplicit ? super.failure : { ...super.failure, permission: this.permission };
  }
}

/** The refusal of a target because of one of its options. */
export class InvalidOption extends TargetError {
  /** The key of the option. */
  readonly option: string;
  /** The message for a place that already shows the option. */
  readonly shortProblem: string;

  constructor(option: string, message: string, shortProblem = message) {
    super('refused', message);
    this.option = option;
    this.shortProblem = shortProblem;
  }
}
