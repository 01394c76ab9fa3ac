/** The offset of the zone of this process from UTC, positive in the east. */
export function localOffsetMs(timeMs: number): number {
  return -new Date(timeMs).getTimezoneOffset() * 60_000;
}
