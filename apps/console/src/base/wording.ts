import { type Duration, durationMs } from '@bufbuild/protobuf/wkt';

const numbers = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
const relativeTimes = new Intl.RelativeTimeFormat('en');

export const formatNumber = (value: number | bigint): string => numbers.format(value);

export function counted(count: number | bigint, noun: string, plural = `${noun}s`): string {
  return `${formatNumber(count)} ${Number(count) === 1 ? noun : plural}`;
}

export function formatBytes(bytes: number | bigint): string {
  const power = Math.min(3, Math.floor(Math.log2(Math.max(1, Number(bytes))) / 10));
  return power === 0 ? counted(bytes, 'byte') : `${formatNumber(Number(bytes) / 1024 ** power)} ${' KMG'[power]}iB`;
}

export function formatDuration(duration: Duration): string {
  const ms = durationMs(duration);
  if (ms < 1000) return `${ms} ms`;
  if (ms < 120_000) return `${formatNumber(ms / 1000)} s`;
  if (ms >= 172_800_000) return counted(ms / 86_400_000, 'day');
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${formatNumber(ms / 3_600_000)} h`;
}

/** The day in UTC, such as `2027-01-31`. */
export const formatDay = (seconds: bigint): string => new Date(Number(seconds) * 1000).toISOString().slice(0, 10);

const times = new Intl.DateTimeFormat('en', {
  year: 'numeric',
  month: 'short',
  day: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  hourCycle: 'h23',
  timeZoneName: 'short',
});

/** The minute in the zone of the browser, such as `Jan 9, 2027, 03:00 UTC`. */
export const formatTime = (date: Date): string => times.format(date);

const unitsMs = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;

/** `offsetMs` is negative for the past. */
export function formatRelative(offsetMs: number): string {
  const found = unitsMs.find(([, ms]) => Math.abs(offsetMs) >= ms);
  return found === undefined ? 'just now' : relativeTimes.format(Math.round(offsetMs / found[1]), found[0]);
}

export function capitalized(words: string): string {
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** The name of a value of an enum of the API, such as `target error`. */
export function enumName(values: Readonly<Record<string, number>>, value: number): string {
  return (Object.keys(values).find((name) => values[name] === value) ?? 'unknown').toLowerCase().replaceAll('_', ' ');
}

/** The history has the same word for a caller without TLS. */
export const authorOf = (principal: string): string => principal || 'unauthenticated';
