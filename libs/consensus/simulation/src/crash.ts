/** The crash points of a member: immediately before and after each step that makes data durable or visible. */
export const boundaries = [
  'log append requested',
  'term and vote requested',
  'term and vote synced, not reported',
  'vote sent',
  'log synced, not reported',
  'log synced, reported',
  'log reset requested',
  'log reset, not reported',
  'log compaction requested',
  'log compacted',
  'state written, not visible',
  'state written',
  'checkpoint begun',
  'checkpoint written, not reported',
  'snapshot received',
  'snapshot built, not switched',
  'snapshot switched, not reported',
] as const;

export type Boundary = (typeof boundaries)[number];

/** Thrown at a crash point or by a failed disk. It ends the process of the member. */
export class Crashed extends Error {
  override readonly name = 'Crashed';

  constructor(why: Boundary | 'a sync failed' | 'a log entry is damaged') {
    super(`the member crashes: ${why}`);
  }
}

/** Called at each crash point. Throws {@link Crashed} if the member crashes there. */
export type CrashPoint = (boundary: Boundary) => void;
