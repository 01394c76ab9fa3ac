/** A copy with a smaller lag counts as current, as a home does until its client notices a lost connection. */
export const currentLagMsMax = 5_000;

/** The age of a state that a member cannot measure. HTTP uses the same number of seconds for an infinite age (RFC 9111, 1.2.2). */
export const unknownLagMs = 2 ** 31 * 1_000;
