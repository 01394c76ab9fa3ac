export const regionErrorCodes = [
  /** There is no connection to the region, or it did not respond in time. */
  'unreached',
  /** A certificate has the wrong CA, name or jurisdiction. */
  'certificate',
  /** The member cannot serve now. Another member or a later attempt can. */
  'unavailable',
  /** The caller is not a region of the same federation, or its request is malformed. */
  'rejected',
  'invalid',
  'unknown-region',
  'unknown-placement',
  'overlap',
  'names-exist',
  'residency',
  'not-home',
  /** The state of a region or copy does not allow the request. */
  'not-ready',
  /** The regions or placements changed during the request. */
  'changed',
] as const;

export type RegionErrorCode = (typeof regionErrorCodes)[number];

/** An expected failure. The message names the cause, and contains no value. */
export class RegionError extends Error {
  override readonly name = 'RegionError';
  readonly code: RegionErrorCode;
  /** Whether it is certain that the request has not left this member. */
  readonly isUnsent: boolean;
  /** Whether the message ends with a next step. Otherwise, a client gets the usual step for the code. */
  readonly namesNextStep: boolean;

  constructor(code: RegionErrorCode, message: string, { isUnsent = false, namesNextStep = false } = {}) {
    super(message);
    this.code = code;
    this.isUnsent = isUnsent;
    this.namesNextStep = namesNextStep;
  }

  static withNextStep(code: RegionErrorCode, message: string): RegionError {
    return new RegionError(code, message, { namesNextStep: true });
  }
}

/** Returns an expected failure as a value. */
export async function orError<T>(attempt: Promise<T>): Promise<T | RegionError> {
  try {
    return await attempt;
  } catch (error) {
    if (error instanceof RegionError) return error;
    throw error;
  }
}
