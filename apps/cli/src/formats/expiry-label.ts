import { expiryLabel } from '@env-cli/editing';

/** The basic format of ISO 8601, such as `20270109T030000Z`, because the value of a label cannot contain a colon. */
export function expiryLabelValue(time: Date): string {
  return time.toISOString().replace(/[-:]|\.\d+/g, '');
}

/** Null if the environment does not expire. */
export function expiryOf(labels: Readonly<Record<string, string>>): Date | 'invalid' | null {
  const value = labels[expiryLabel];
  if (value === undefined) return null;
  const time = new Date(value.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/, '$1-$2-$3:$4:$5'));
  // `Date` also accepts other formats, and reads 30 February as a day in March.
  return Number.isNaN(time.getTime()) || expiryLabelValue(time) !== value ? 'invalid' : time;
}
