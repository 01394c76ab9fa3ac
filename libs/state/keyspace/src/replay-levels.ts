// The feature levels up to the floor at which results of the state machine have changed (docs/decisions/0030-feature-levels.md).
//
// Members replay old logs after a stop, and when they join a cluster whose log begins at an old bootstrap. A replay must store the
// bytes that the release of that log has stored, so these levels and their comparisons never change. No other code may use them.

/** From this level on, sessions store a fingerprint of each write, and refuse a different write with the same sequence. */
export const fingerprintLevel = 3;

/** From this level on, the client that defines a mirror becomes its owner. */
export const mirrorOwnerLevel = 3;

/** From this level on, apply limits the number of sessions for each principal. */
export const sessionShareLevel = 3;

/** From this level on, apply decides whether a variable is secret and which type it has if the write does not declare it. */
export const undeclaredLevel = 3;

/** From this level on, a freeze is a change of its environment, schemas have authors, and regions have their present rules. */
export const correctionsLevel = 5;

/** From this level on, mirrors store their custody. */
export const custodyLevel = 5;

/** From this level on, mirrors can have an adoption, and can release all of their keys. */
export const adoptionLevel = 6;

/** From this level on, the state remembers deleted tokens. A member can then tell them from those that a restore has lost. */
export const deletedTokensLevel = 6;

/** From this level on, a change of a mirror that affects a protected environment raises an alarm. */
export const protectedMirrorLevel = 6;

/** From this level on, a move cannot end a protection. */
export const protectedMovesLevel = 6;

/** From this level on, a protection can list persons for emergencies and pipelines, and the home records its changes. */
export const protectionListsLevel = 6;

/** From this level on, values that return get the newest data key, a kept value keeps its revert, and a refused revert stores its obstacle. */
export const returnsLevel = 6;

/** From this level on, the state remembers who has lost a grant. A member can then tell that from the loss by a restore. */
export const revocationsLevel = 6;

/** From this level on, the state stores the credentials of requests, outdated requests, and void and further approvals. */
export const trackedRequestsLevel = 6;

/** From this level on, ended grants and tokens stay until a limit needs their space (docs/decisions/0161-wrong-clocks.md). */
export const keptEndsLevel = 7;

/** From this level on, the targets of mirrors can overlap if their objects cannot. */
export const sharedPlacesLevel = 7;

/** From this level on, a mirror whose names start with `/` shares its place with others, and its names need no environment. */
export const leadingSlashLevel = 8;

/** From this level on, a cluster can have people of its own (docs/operate/people.md). */
export const peopleLevel = 8;
