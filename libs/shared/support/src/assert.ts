/**
 * Throws if an invariant is broken. This is always a bug, never a user error or an I/O error.
 *
 * `claim` is a sentence that is true in a correct program. It must not contain a user's value.
 */
export function assert(condition: boolean, claim: string): asserts condition {
  if (!condition) throw new BrokenInvariant(claim);
}

/** Thrown by {@link assert}. The member must stop; do not catch this error and continue. */
export class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant';

  constructor(claim: string) {
    super(`broken invariant: ${claim}`);
  }
}

/** Use it as the default case of a `switch`. The code does not compile until all cases are covered. */
export function unreachable(value: never): never {
  throw new BrokenInvariant(`no case for ${String(value)}`);
}
