import type { CommandBody, CommandResult } from '@env-cli/environments';
import type { ReadTables, Variable } from '@env-cli/keyspace';
import type { CopyProblem, Region, RegionIdentity, Scope } from '@env-cli/regions';

import type { SiteRisk } from './messages.ts';

/**
 * - `strong`: contains everything that was committed before the read.
 * - `recent`: from a member that had contact to a quorum within the last seconds.
 * - `any`: as it is on this member, with the results of its own proposals.
 */
export type Freshness = 'strong' | 'recent' | 'any';

/** Proposes a command in the order of the calls. Rejects if the outcome is unknown. */
export type Propose = (body: CommandBody) => Promise<CommandResult>;

/** One member of this region. Its methods reject with a `RegionError` of the code `unavailable` within seconds if it cannot serve. */
export interface RegionMember {
  read<T>(freshness: Freshness, work: (tables: ReadTables) => T): Promise<T>;
  readonly propose: Propose;
  /** Calls `listener` each time the readable state has advanced. Returns a function that removes the listener. */
  onApplied(listener: () => void): () => void;
}

export interface ValuePlace {
  readonly namespace: string;
  readonly environment: string;
  readonly variable: string;
}

/** Returns the stored form of a secret, an encrypted value or a template. A locked region accepts only what `canStayPlain`. */
export type Sealer = (place: ValuePlace, bytes: Uint8Array, canStayPlain: boolean) => Pick<Variable, 'value' | 'hash'>;

/** The keys of this region. No other region has them. */
export interface RegionKeys {
  /** How this region stores secrets. It cannot store them if it is `locked`. */
  readonly mode: 'encrypted' | 'plain' | 'locked';
  /** The plain value. `place` names its origin. */
  open(place: ValuePlace, stored: Pick<Variable, 'value' | 'secret'>): Uint8Array;
  /** Reserves `count` encryptions. */
  sealer(count: number): Promise<Sealer>;
}

/** The receiver of a call. Nothing is sent unless its certificate has the name, and one of the jurisdictions in a non-empty `stay`. */
export interface Destination {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly stay: readonly string[];
  /** The caller can safely send the request again, so the call fails as soon as the member is silent. */
  readonly isRepeatable?: boolean;
}

/** A message of another region, with what its certificate proves. */
export interface Received<Body = unknown> {
  readonly peer: RegionIdentity;
  readonly body: Body;
}

/** Serves a call with any number of responses. `signal` aborts when the caller has gone. */
export type RegionHandler = (request: Received, signal: AbortSignal) => AsyncIterable<unknown>;

/** A caller aborts with this reason if the called member is silent or has no leader. The next call then avoids that member. */
export const memberFailed = new Error('the member of the other region has failed');

/** Connections to other regions. Messages are values that JSON can express. */
export interface RegionNetwork {
  /**
   * Sends one request, and returns the responses as fast as the caller reads them. Throws the `RegionError` of the handler, or one
   * with the code `unreached` or `certificate`. It also throws when `signal` aborts. After a failure, the next call prefers another
   * address.
   */
  call(to: Destination, method: string, request: unknown, signal: AbortSignal): AsyncIterable<Received>;
}

export interface RegionClock {
  monotonicMs(): number;
  /** Milliseconds since 1970. Only delays and the numbers of regions use it. */
  wallMs(): number;
  /** Returns a function that cancels the timer. */
  after(ms: number, run: () => void): () => void;
}

/** For the log, the audit log and metrics. It contains no value. */
export type RegionEvent =
  /** This region begins to send a placement to another one. */
  | { readonly kind: 'feed' | 'fill'; readonly region: string; readonly scope: Scope }
  /** This region cannot send the next change of a placement. */
  | { readonly kind: 'stopped'; readonly region: string; readonly scope: Scope; readonly problem: CopyProblem }
  /** A comparison with the home found a difference. */
  | { readonly kind: 'difference'; readonly region: string; readonly scope: Scope }
  /** Another region has added this one to its federation. */
  | { readonly kind: 'joined'; readonly region: string }
  /** A task of the leader failed, and will run again. Errors other than `RegionError` are unexpected. */
  | { readonly kind: 'failed'; readonly task: string; readonly error: unknown };

export interface RegionPorts {
  readonly member: RegionMember;
  readonly keys: RegionKeys;
  readonly network: RegionNetwork;
  readonly clock: RegionClock;
  readonly gossipIntervalMs: number;
  /** From 0 to 1, with at least 48 random bits. */
  random(): number;
  /** Whether a schema of this region can have this pattern. */
  isValidPattern(pattern: string): boolean;
  /** This region as its certificate, its options and its cluster describe it now. */
  describe(): Omit<Region, 'number' | 'version' | 'isRemoved'>;
  /** Null if this region survives the loss of any one site now. */
  siteRisk(): SiteRisk | null;
  /** Throws to prevent a feed or fill that cannot be recorded. */
  report(event: RegionEvent): void;
}
