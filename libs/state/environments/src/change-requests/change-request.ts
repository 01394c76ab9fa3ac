import type { Verb } from '@env-cli/access';

import type { Condition } from '../commands/operation.ts';
import type { Person } from '../protections/protection.ts';

/** A stored write without its operations, which have a row of their own while the request is open. It contains no values. */
export interface ChangeRequest {
  readonly number: number;
  readonly namespace: string;
  /** A hash of the content. */
  readonly nonce: Uint8Array;
  /** A retry of the submission has the same key. */
  readonly submission: Uint8Array;
  readonly author: Actor;
  readonly reason: Uint8Array;
  readonly targets: readonly RequestTarget[];
  /** The rights that the author must still have when the request runs. */
  readonly rights: readonly NeededRight[];
  /** The state to which the approvals refer. */
  readonly pins: readonly Condition[];
  readonly protectionsHash: Uint8Array;
  /** 0 outside of a federation. */
  readonly federationVersion: number;
  /** All times are milliseconds since 1970 on the clock of the leader. */
  readonly submittedMs: number;
  /** 0 if it runs as soon as it is approved. */
  readonly runMs: number;
  /** 0 for permanent values. */
  readonly temporaryMs: number;
  readonly approvals: readonly Approval[];
  /** The last approvals that the leader has found void. */
  readonly voidApprovals: readonly VoidApproval[];
  /** When the leader runs it, or lets it fail. */
  readonly dueMs: number;
  /** The value of the counter `version` after its last change. */
  readonly version: number;
  /** Null while it is open. */
  readonly closure: Closure | null;
  /** Only an open request has it. It is not part of the row: see `outdated-marks.ts`. */
  readonly outdated?: Outdated;
}

/** The author or an approver. */
export interface Actor extends Person {
  /** Absent without TLS, and if the actor has acted below feature level 6. */
  readonly credential?: Credential;
}

/** What an actor has proved its identity with. It contains no secret. */
export interface Credential {
  /** The id of a service token, or a hash of the naming rules of an issuer. Empty for a certificate. */
  readonly id: string;
  readonly issuedMs: number;
  /** 0 if the action outlasts the credential. */
  readonly endMs: number;
}

export interface Outdated {
  readonly obstacle: Obstacle;
  readonly timeMs: number;
  readonly version: number;
}

export interface RequestTarget {
  readonly environment: string;
  /** The kinds of its operations. */
  readonly actions: readonly string[];
  /** The first names. */
  readonly variables: readonly string[];
  readonly variableCount: number;
  /** An approver can judge the change only with the right `reveal`. */
  readonly needsReveal: boolean;
}

export interface NeededRight {
  readonly verb: Verb;
  readonly environment: string;
}

export interface Approval extends Actor {
  readonly timeMs: number;
}

export interface VoidApproval {
  readonly principal: string;
  readonly timeMs: number;
  readonly voidMs: number;
}

/** Why a request cannot run. The state stores it, so it contains no sentences, which could differ between versions. */
export interface Obstacle {
  /** The code of a refusal, or one of requests, such as `moved`, `late`, `protections-changed` or `credential-ended`. */
  readonly code: string;
  /** Empty if the obstacle has none. */
  readonly environment: string;
  readonly variable: string;
}

export type Closure = { readonly timeMs: number } & (
  | { readonly kind: 'applied'; readonly revision: number }
  | { readonly kind: 'closed'; readonly principal: string; readonly reason: Uint8Array }
  | { readonly kind: 'failed'; readonly obstacle: Obstacle }
);
