/** The longest wait. A wrong header or a wrong clock must not stop a caller for days. */
const waitMsMax = 3_600_000;

/** The time that a header `Retry-After` requests, in seconds or as a date (RFC 9110, 10.2.3). At most one hour. Null: no valid header. */
export function retryAfterMsOf(header: string | null | undefined, nowMs: number = Date.now()): number | null {
  const text = header?.trim() ?? '';
  const waitMs = /^\d+(\.\d+)?$/.test(text) ? Number(text) * 1_000 : dateMsOf(text) - nowMs;
  return Number.isNaN(waitMs) ? null : Math.min(Math.max(Math.ceil(waitMs), 0), waitMsMax);
}

/** All three forms of a date start with the day of the week and are in GMT. `Date.parse` alone would also accept `-1`. */
function dateMsOf(text: string): number {
  if (!/^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)/.test(text)) return Number.NaN;
  return Date.parse(text.endsWith('GMT') ? text : `${text} GMT`);
}
