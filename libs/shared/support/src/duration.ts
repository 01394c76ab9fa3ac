/** Milliseconds of each unit of a duration. */
export const durationUnitsMs = { ns: 1e-6, us: 1e-3, ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

const part = /(\d+(?:\.\d+)?)(ns|us|ms|s|m|h|d)/gy;

/** A double holds this many decimal digits exactly. Further digits are rounding errors, such as in 1.1 × 3,600,000. */
const exactDigits = 15;

/**
 * Parses one or more numbers with units, such as `500ms`, `1.5s` or `1m30s`. Returns milliseconds, which can have a fraction, or null if the
 * string is not a duration. The caller checks the range.
 *
 * The variable type `duration` has the same forms, and all members must agree on it. A new form therefore needs a feature level.
 */
export function parseDurationMs(text: string): number | null {
  let totalMs = 0;
  let parsedLength = 0;
  for (const [whole, count, unit] of text.matchAll(part)) {
    totalMs += Number(count) * durationUnitsMs[unit as keyof typeof durationUnitsMs];
    parsedLength += whole.length;
  }
  return text !== '' && parsedLength === text.length ? Number(totalMs.toPrecision(exactDigits)) : null;
}

/** The exact text that {@link parseDurationMs} reads, in the largest possible unit. */
export function durationText(ms: number): string {
  const unit = (['d', 'h', 'm', 's'] as const).find((each) => ms % durationUnitsMs[each] === 0) ?? 'ms';
  return ms === 0 ? '0s' : `${ms / durationUnitsMs[unit]}${unit}`;
}
