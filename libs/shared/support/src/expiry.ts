import { parseTime } from './time.ts';

/** A phrase after "must be". */
export const expiryForms = 'a date such as 2027-03-01, a time such as 2027-03-01T12:00:00Z, or never';

/** Parses an expiry in a file, which must mean the same on all machines. Returns milliseconds since 1970, 0 for `never`, or null. */
export function parseExpiryMs(text: string): number | null {
  if (text === 'never') return 0;
  const time = parseTime(text);
  return 'ms' in time && time.ms > 0 ? time.ms : null;
}
