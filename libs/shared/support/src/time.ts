import { durationUnitsMs, parseDurationMs } from './duration.ts';

const { d: dayMs, h: hourMs, m: minuteMs } = durationUnitsMs;

/** What a time can leave out. Without these fields, a string has the same meaning on all machines and at all times. */
export interface TimeContext {
  /** The offset of the local zone from UTC at a time, positive in the east. Without it, a time of day needs its zone. */
  readonly localOffsetMs?: (timeMs: number) => number;
  /** Allows a duration and a time of day alone, which lie after or before `ms`. */
  readonly now?: { readonly ms: number; readonly direction: 'after' | 'before' };
  /** The meaning of a date alone, such as `2027-03-01`. Defaults to `utc-midnight`. */
  readonly date?: 'utc-midnight' | 'local-midnight' | 'refused';
}

/** `ms` counts from 1970. `problem` is one or two sentences. */
export type ParsedTime = { readonly ms: number } | { readonly problem: string };

const dateForm = /^(\d{4})-(\d\d)-(\d\d)(?!\d)/;
/** Annotations of volumes can contain `am`, `pm` and the names of zones below. */
const clockForm = /^(?:(\d\d?):([0-5]\d)(?::([0-5]\d)(?:\.(\d+))?)?(?: ?([ap])m)?)? ?(.*)$/;
/** Go and JavaScript print the name of the zone after its offset. */
const offsetForm = /^(?:z|utc?|gmt)?(?:([+-])([01]?\d|2[0-3])(?::?([0-5]\d))?(?: [a-z]{3,5}| \(.*\))?)?$/;
/** The names of RFC 5322, except for `CST`, which is also the time of China. */
const offsetByZone = new Map(Object.entries({ edt: '-4', est: '-5', cdt: '-5', mdt: '-6', mst: '-7', pdt: '-7', pst: '-8' }));

const textLengthMax = 128;
/** The first time with five digits for its year. */
const timeMsLimit = 253_402_300_800_000;

/**
 * The parser for all times that users write: `2027-03-01`, `2027-03-01 09:30`, `2027-03-01T09:30:00+01:00`, and with
 * `now` also `09:30` and `7d`. `Date` would guess the order of day and month, and move a time that does not exist.
 */
export function parseTime(text: string, context: TimeContext = {}): ParsedTime {
  const parsed = text.length > textLengthMax ? null : parse(text.trim(), context);
  if (parsed === null) return { problem: `Write ${formsOf(context)}.` };
  return 'ms' in parsed && !(parsed.ms < timeMsLimit && parsed.ms > -timeMsLimit / 10)
    ? { problem: 'This time is too far away. Check its year or unit.' }
    : parsed;
}

function formsOf({ now, date }: TimeContext): string {
  const absolute = `${date === 'refused' ? '' : 'a date such as 2027-03-01, or '}a time such as 2027-03-01T09:30Z`;
  return now === undefined ? absolute : `${absolute}, or the time ${now.direction} now such as 2h or 7d`;
}

function parse(given: string, { localOffsetMs, now, date = 'utc-midnight' }: TimeContext): ParsedTime | null {
  const sign = now?.direction === 'before' ? -1 : 1;
  const durationMs = parseDurationMs(given);
  if (durationMs !== null) return now === undefined ? null : { ms: now.ms + sign * durationMs };
  // Not for a duration, in which `6M` must not become minutes.
  const text = given.toLowerCase().replace(/\s+/g, ' ');
  const found = dateForm.exec(text);
  if (found === null && /^\d\d?[./-]\d\d?[./-]\d/.test(text))
    return { problem: 'The order of day and month is ambiguous. Write YEAR-MONTH-DAY.' };

  const clock = text.slice(found?.[0].length).replace(/^(?:t|,? )(?=\d)/, '');
  const [, hours, minutes = 0, seconds = 0, fraction = '', half, zone = ''] = clockForm.exec(clock)!;
  if (hours === undefined && (found === null || date === 'refused')) return null;
  const hourOfDay = half === undefined ? Number(hours ?? 0) : (Number(hours) % 12) + (half === 'p' ? 12 : 0);
  const clockMs = hourOfDay * hourMs + Number(minutes) * minuteMs + Number(`${seconds}${fraction.padEnd(3, '0').slice(0, 3)}`);
  if (clockMs > dayMs || (half !== undefined && Number(hours) > 12)) return null;
  const offset = offsetForm.exec(offsetByZone.get(zone) ?? zone);
  if (offset === null)
    return /^[a-z]{3,5}$/.test(zone)
      ? { problem: `The zone ${zone.toUpperCase()} is unknown or ambiguous. Write its offset from UTC, in the form +01:00.` }
      : null;
  const [, zoneSign, zoneHours = 0, zoneMinutes = 0] = offset;

  const isUtcDate = date === 'utc-midnight' && clock === '';
  const isLocal = zone === '' && !isUtcDate;
  const zoneMs = (zoneSign === '-' ? -1 : 1) * (Number(zoneHours) * hourMs + Number(zoneMinutes) * minuteMs);
  const offsetMs = isLocal ? localOffsetMs : () => zoneMs;
  if (offsetMs === undefined) return null;

  let wallMs: number;
  if (found !== null) {
    const days = daysSince1970(found);
    if (days === null) return { problem: 'This day does not exist. Write YEAR-MONTH-DAY.' };
    wallMs = days * dayMs + clockMs;
  } else if (now !== undefined) {
    const wallNowMs = now.ms + offsetMs(now.ms);
    wallMs = Math.floor(wallNowMs / dayMs) * dayMs + clockMs;
    if (sign === 1 ? wallMs <= wallNowMs : wallMs > wallNowMs) wallMs += sign * dayMs;
  } else return null;

  // The offsets before and after a possible change of the clock.
  const offsets = [...new Set([offsetMs(wallMs - dayMs), offsetMs(wallMs + dayMs)])];
  const valid = offsets.filter((each) => offsetMs(wallMs - each) === each);
  // A day has a start even if the clock skips or repeats its midnight.
  if (valid.length === 1 || hours === undefined) return { ms: wallMs - (valid[0] ?? offsets[0]!) };
  const effect = valid.length === 0 ? 'skips' : 'repeats';
  return { problem: `A change of the clock ${effect} this local time. Append its zone: ${offsets.map(zoneText).join(' or ')}.` };
}

/** Such as `+05:30`. */
export function zoneText(offsetMs: number): string {
  const minutes = Math.round(Math.abs(offsetMs) / minuteMs);
  const digits = [Math.floor(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, '0'));
  return `${offsetMs < 0 ? '-' : '+'}${digits.join(':')}`;
}

/** Null if the day does not exist. */
function daysSince1970(date: RegExpExecArray): number | null {
  const [year, month, day] = [Number(date[1]), Number(date[2]), Number(date[3])];
  const lengths = [31, 28 + leapDaysBefore(year + 1) - leapDaysBefore(year), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
  if (day < 1 || day > (lengths[month - 1] ?? 0)) return null;
  const dayOfYear = lengths.slice(0, month - 1).reduce((sum, length) => sum + length, day - 1);
  return (year - 1970) * 365 + leapDaysBefore(year) - leapDaysBefore(1970) + dayOfYear;
}

function leapDaysBefore(year: number): number {
  return Math.floor((year - 1) / 4) - Math.floor((year - 1) / 100) + Math.floor((year - 1) / 400);
}
