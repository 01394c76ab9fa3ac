import { parseDurationMs, parseSizeBytes } from '@env-cli/support';
import { InvalidArgumentError } from 'commander';

import { revisionNumber, revisionRange, wholeNumber } from '../settings/settings.ts';

const daysMax = 3650;
const dayMs = 86_400_000;

/** A number of days, at most ten years. */
export function daysArgument(text: string): number {
  const value = wholeNumber(text);
  if (value === null || value < 1 || value > daysMax)
    throw new InvalidArgumentError(`Write a number of days from 1 to ${daysMax}.`);
  return value;
}

/** A duration of whole days, at most ten years. Returns days. */
export function wholeDaysArgument(text: string): number {
  const days = (parseDurationMs(text) ?? 0) / dayMs;
  if (!Number.isInteger(days) || days < 1 || days > daysMax)
    throw new InvalidArgumentError(`Write whole days with their unit, from 1d to ${daysMax}d.`);
  return days;
}

/** Returns milliseconds. */
export function durationArgument(text: string): number {
  const value = parseDurationMs(text);
  if (value === null || value <= 0) throw new InvalidArgumentError('Write a number with its unit: 500ms, 1.5s, 2m, 1h.');
  return value;
}

/** A time that can depend on the present time. */
export type TimeArgument = (now: Date) => Date;

/** A time (`2026-03-01`, `2026-03-01T09:30:00Z`) or the time before now (`24h`, `7d`). */
export function timeArgument(text: string): TimeArgument {
  const agoMs = parseDurationMs(text);
  if (agoMs !== null) return (now) => new Date(now.getTime() - agoMs);
  const timeMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs))
    throw new InvalidArgumentError('Write a time such as 2026-03-01T09:30:00Z, or the time before now such as 24h or 7d.');
  return () => new Date(timeMs);
}

/** The cluster accepts a schedule that is this late. A dry run does not send the time, so it is also checked here. */
const pastMsMax = 60_000;

/** A later time: `2027-01-09T03:00Z`, the next `03:00`, or `2h` from now. Without a zone, it is local time. */
export function runTimeArgument(text: string, now: Date): Date {
  const [, day, clock, zone = ''] =
    /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?$/.exec(text.replace(/^\d:/, '0$&')) ?? [];
  const dayAfter = (days: number): string => new Date(now.getTime() + days * 86_400_000).toISOString().slice(0, 10);
  // `Date` moves 30 February into March.
  const isDay = day === undefined || new Date(`${day}T00:00Z`).getUTCDate() === Number(day.slice(-2));
  const times = (day === undefined ? [-1, 0, 1, 2].map(dayAfter) : [day]).map((each) => Date.parse(`${each}T${clock}${zone}`));
  const timeMs =
    clock === undefined
      ? now.getTime() + (parseDurationMs(text) ?? Number.NaN)
      : (times.find((each) => each > now.getTime()) ?? times[0]!);
  if (!isDay || Number.isNaN(new Date(timeMs).getTime()))
    throw new InvalidArgumentError('Write a time such as 2027-01-09T03:00Z, the next 03:00 in local time, or 2h from now.');
  if (timeMs < now.getTime() - pastMsMax)
    throw new InvalidArgumentError('This time is in the past. Check its date and time zone.');
  return new Date(timeMs);
}

/**
 * A revision, with the newest one as the default. Zero is rejected: the API reads it as the newest revision, which is not what a script with a
 * wrong calculation intends.
 */
export function revisionArgument(text: string): number {
  const value = revisionNumber(text);
  if (value === null) throw new InvalidArgumentError(`${revisionRange} Omit it to use the newest revision.`);
  return value;
}

/** A revision without a default. */
export function requiredRevisionArgument(text: string): number {
  const value = revisionNumber(text);
  if (value === null) throw new InvalidArgumentError(revisionRange);
  return value;
}

/** The revision of the last change of an environment, as a condition. */
export function ifRevisionArgument(text: string): number {
  const value = wholeNumber(text);
  if (value === null) throw new InvalidArgumentError('Write a whole number. 0 means that the environment does not exist.');
  return value;
}

export function positiveArgument(text: string): number {
  const value = wholeNumber(text);
  if (value === null || value === 0) throw new InvalidArgumentError('Write a whole number of at least 1.');
  return value;
}

export function percentArgument(text: string): number {
  const value = wholeNumber(text.replace(/%$/, ''));
  if (value === null || value > 100) throw new InvalidArgumentError('Write a whole number from 0 to 100.');
  return value;
}

export function memberIdArgument(text: string): number {
  const value = wholeNumber(text);
  if (value === null || value < 1 || value > 0xffff_ffff)
    throw new InvalidArgumentError('A member id is a whole number from 1 to 4294967295.');
  return value;
}

/** Parses a size such as `8589934592` or `8GiB`. Returns bytes. */
export function sizeArgument(text: string): number {
  const bytes = parseSizeBytes(/^\d+$/.test(text) ? `${text}B` : text);
  if (bytes === null) throw new InvalidArgumentError('Write a size with its unit: 512MiB, 8GiB.');
  return bytes;
}

/** Adds one `key=value` to the labels of earlier options. */
export function labelArgument(text: string, before: Readonly<Record<string, string>> = {}): Record<string, string> {
  const equals = text.indexOf('=');
  if (equals < 1) throw new InvalidArgumentError('Write a label as key=value.');
  return { ...before, [text.slice(0, equals)]: text.slice(equals + 1) };
}

/** Adds one text to those of earlier options. */
export function repeatedArgument(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, text];
}

/** Names separated by commas. */
export function namesArgument(text: string): readonly string[] {
  return text.split(',').filter((name) => name !== '');
}

export function portArgument(text: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port < 1 || port > 65_535) throw new InvalidArgumentError('Write a port from 1 to 65535.');
  return port;
}

/** Adds names to those of earlier options. An empty list, as from an unset variable of a script, must not mean "all". */
export function filledNamesArgument(text: string, before: readonly string[] = []): readonly string[] {
  const names = namesArgument(text.replace(/\s/g, ','));
  if (names.length === 0) throw new InvalidArgumentError('Write at least one name.');
  return [...before, ...names];
}

/** The scope of a link grant or a schema. The whole namespace must be written as `/` or `*`, and becomes the empty string. */
export function scopeArgument(text: string): string {
  if (text === '/' || text === '*') return '';
  if (text === '.' || /^[a-z0-9][a-z0-9._/-]*$/.test(text)) return text;
  throw new InvalidArgumentError('Write payments/prod for one environment, payments/ for all below it, or / for all.');
}

/** A time, the time after now (`90d`), or `never`, which gives null. */
export function expiryArgument(text: string): (now: Date) => Date | null {
  if (text === 'never') return () => null;
  const afterMs = parseDurationMs(text);
  if (afterMs !== null) return (now) => new Date(now.getTime() + afterMs);
  const [day] = /^\d{4}-\d\d-\d\d/.exec(text) ?? [];
  // `Date` would read 30 February as a day in March.
  if (day !== undefined && Date.parse(text) > 0 && new Date(day).toJSON()?.startsWith(day)) return () => new Date(text);
  throw new InvalidArgumentError('Write a date such as 2027-03-01, the time after now such as 90d, or never.');
}
