/** Number of variables that a record can name. With more, it names none. */
export const auditedVariablesMax = 100;

export type AuditOutcome = 'allowed' | 'refused' | 'failed';

/**
 * An event to record. This is the complete list of fields: a record never contains the value, the hash or the length of a
 * variable, and no token, condition or metadata of a call.
 */
export interface AuditEvent {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  /** Empty if the caller has no identity. */
  readonly principal: string;
  /**
   * How the caller proved its identity, such as `certificate`. Contains the id of a token, and never the token. Empty without a
   * proof.
   */
  readonly proof: string;
  /** The address of the client without its port, or `member N` for a forwarded call. */
  readonly address: string;
  /** The method of the API, such as `Environments/Get`. Empty for events without a call. */
  readonly method: string;
  /** The right that the event needs, such as `reveal`. */
  readonly verb: string;
  readonly namespace: string;
  readonly environments: readonly string[];
  /** The names of the revealed secrets, if a call selected some. Absent: the event can concern all. */
  readonly variables?: readonly string[] | undefined;
  /** Another object of the event, such as `mirror files` or `member 4`. Empty if there is none. */
  readonly object: string;
  /** The revision of the environment whose values were revealed or delivered. Otherwise 0. */
  readonly revision: number;
  readonly outcome: AuditOutcome;
  /** The reason of a refusal or of a failure, such as `ACCESS_DENIED`. Otherwise empty. */
  readonly reason: string;
  /** The id of the grant that allowed the event. Empty if there is none. */
  readonly grant: string;
}

/** One event, or several equal events of a minute. */
export interface CountedEvent extends AuditEvent {
  readonly count: number;
  /** The time of the last event. */
  readonly untilMs: number;
  /** The lowest revision of the events. `revision` is the highest one. */
  readonly firstRevision: number;
}
