import { EnvCliError } from '../errors/error.ts';

const safeIntegerMax = BigInt(Number.MAX_SAFE_INTEGER);

/** Converts an int64 of a response. Numbers above 2^53 − 1 do not occur in a valid response. */
export function numberOf(value: bigint): number {
  if (value < 0n || value > safeIntegerMax) {
    throw new EnvCliError({
      reason: 'MALFORMED_ANSWER',
      message: `the response contains the number ${value}, which is not between 0 and 2^53 - 1`,
    });
  }
  return Number(value);
}

/** Returns the value if it is an integer from 0 to 2^53 − 1. Otherwise throws INVALID_FIELD. */
export function naturalNumber(value: number, name: string): number {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new EnvCliError({
      reason: 'INVALID_FIELD',
      message: `${name} must be an integer of 0 or more, not ${value}`,
      next: 'Pass a number as the cluster returned it.',
    });
  }
  return value;
}

/** Converts a number for a generated message, with the same check. */
export function wireNumber(value: number, name: string): bigint {
  return BigInt(naturalNumber(value, name));
}

/** Returns the fields of a `google.protobuf.Duration`. Throws INVALID_FIELD unless the span is finite, and 0 or more. */
export function wireDuration(spanMs: number, name: string): { readonly seconds: bigint; readonly nanos: number } {
  if (!Number.isFinite(spanMs) || spanMs < 0) {
    const message = `${name} must be a number of milliseconds of 0 or more, not ${spanMs}`;
    throw new EnvCliError({ reason: 'INVALID_FIELD', message });
  }
  return { seconds: BigInt(Math.floor(spanMs / 1000)), nanos: Math.floor((spanMs % 1000) * 1_000_000) };
}
