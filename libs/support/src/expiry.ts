import { durationUnitsMs } from './duration.ts';

/** A phrase after "must be". */
export const expiryForms = 'a date such as 2027-03-01, a time such as 2027-03-01T12:00:00Z, or never';

const form = /^(\d{4})-(\d\d)-(\d\d)(?:T([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d{3}))?Z)?$/;

/** Parses the field `expires` of a manifest. Returns milliseconds since 1970, 0 for `never`, or null. `Date` would accept 30 February. */
export function parseExpiryMs(text: string): number | null {
  if (text === 'never') return 0;
  const parts = form.exec(text)?.slice(1) ?? [];
  const [year = 0, month = 0, day = 0, hours = 0, minutes = 0, seconds = 0, ms = 0] = parts.map((part) => Number(part ?? 0));
  const lengths = [31, 28 + leapDaysBefore(year + 1) - leapDaysBefore(year), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
  if (day < 1 || day > (lengths[month - 1] ?? 0)) return null;
  const dayOfYear = lengths.slice(0, month - 1).reduce((sum, length) => sum + length, day - 1);
  const days = (year - 1970) * 365 + leapDaysBefore(year) - leapDaysBefore(1970) + dayOfYear;
  const { d, h, m, s } = durationUnitsMs;
  const totalMs = days * d + hours * h + minutes * m + seconds * s + ms;
  return totalMs > 0 ? totalMs : null;
}

function leapDaysBefore(year: number): number {
  return Math.floor((year - 1) / 4) - Math.floor((year - 1) / 100) + Math.floor((year - 1) / 400);
}
