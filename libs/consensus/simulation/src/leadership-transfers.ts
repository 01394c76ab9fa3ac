/** Words in the reports of a replica about automatic leadership transfers. */
const reportPatterns = {
  'a leader was paused': /was paused for/,
  'a thread was late': /has had a slow thread/,
  'a disk was slow': /has had a slow log disk/,
  'no member took over': /no voter took over leadership/,
} as const;

export type TransferCause = keyof typeof reportPatterns;
export type TransferCounts = Record<TransferCause, number>;

const causes = Object.keys(reportPatterns) as TransferCause[];

export function noTransfers(): TransferCounts {
  return Object.fromEntries(causes.map((cause) => [cause, 0])) as TransferCounts;
}

/** The cause that a report mentions, or null. */
export function transferCauseIn(report: string): TransferCause | null {
  return causes.find((cause) => reportPatterns[cause].test(report)) ?? null;
}
