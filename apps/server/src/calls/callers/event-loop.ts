/** What the turns of callers need from their thread. */
export interface EventLoop {
  nowMs(): number;
  /** Calls `run` after the events that are ready. */
  nextPass(run: () => void): void;
  /** Calls `run` after all promises that can continue without a further event. */
  afterPromises(run: () => void): void;
  after(ms: number, run: () => void): void;
}

export const ownEventLoop: EventLoop = {
  nowMs: () => performance.now(),
  nextPass: (run) => void setImmediate(run),
  afterPromises: (run) => queueMicrotask(() => process.nextTick(run)),
  after: (ms, run) => void setTimeout(run, ms),
};
