import { randomUUID } from 'node:crypto';

import type { MessageInitShape } from '@bufbuild/protobuf';
import { durationFromMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type RunProgress, StopSignal, TargetError } from '@env-cli/outbox';
import type { MirrorRunSchema } from '@env-cli/wire';

import type { MonotonicMs } from '../../member/member.ts';

/** Maximum time for which a call waits for the end of its run, in milliseconds. */
const waitMsMax = 1_000;
/** A run stops after this time without a call, in milliseconds. It would use the quota of the target for nothing. */
const unattendedMsMax = 5_000;
const runsMax = 64;

class Run<State> implements RunProgress {
  readonly id = randomUUID();
  readonly stopSignal = new StopSignal();
  readonly subject: string;
  readonly state: State;
  readonly #startMs = Date.now();
  readonly #ended: Promise<void>;
  readonly #expiry = setTimeout(() => this.stopSignal.stop(), unattendedMsMax).unref();
  #advancedMs = performance.now();
  #compared = 0;
  #problem = '';

  constructor({ subject, state, work }: RunRequest<State>) {
    this.subject = subject;
    this.state = state;
    this.stopSignal.onStop(() => clearTimeout(this.#expiry));
    this.#ended = work(this, state).catch((error: unknown) => {
      if (!(error instanceof TargetError)) throw error;
      this.skipped(error.message);
    });
  }

  compared(): void {
    this.#compared++;
  }

  advanced(pauseMs = 0): void {
    this.#advancedMs = Math.max(this.#advancedMs, performance.now() + pauseMs);
  }

  skipped(problem: string): void {
    this.#problem ||= problem;
  }

  async progressAfter(waitMs: number): Promise<MessageInitShape<typeof MirrorRunSchema>> {
    this.#expiry.refresh();
    const timeout = Promise.withResolvers<boolean>();
    const timer = setTimeout(timeout.resolve, waitMs, false);
    let done = true;
    try {
      done = await Promise.race([this.#ended.then(() => true), timeout.promise]);
    } finally {
      clearTimeout(timer);
      if (done) this.stopSignal.stop();
    }
    return {
      id: this.id,
      done,
      comparedCount: BigInt(this.#compared),
      stalled: durationFromMs(Math.max(0, Math.round(performance.now() - this.#advancedMs))),
      startTime: timestampFromMs(this.#startMs),
      problem: this.#problem,
    };
  }
}

interface RunRequest<State> {
  readonly id: string;
  /** The caller and its request. An id does not continue a run with another subject, for which no rights were checked. */
  readonly subject: string;
  /** The initial state of a new run. */
  readonly state: State;
  readonly work: (progress: RunProgress, state: State) => Promise<void>;
}

/** Work at targets that lasts longer than a call. See `MirrorRun` of the API. */
export class Runs<State> {
  readonly #runs = new Map<string, Run<State>>();

  /** Starts or continues a run. Rejects with a {@link TargetError} if there are too many, and with other errors of the work. */
  async attend(request: RunRequest<State>, deadline: MonotonicMs) {
    const known = this.#runs.get(request.id);
    const run = known?.subject === request.subject ? known : this.#start(request);
    const waitMs = Math.max(0, Math.min(waitMsMax, (deadline - performance.now()) / 2));
    return { run: await run.progressAfter(waitMs), state: run.state };
  }

  #start(request: RunRequest<State>): Run<State> {
    if (this.#runs.size >= runsMax)
      throw new TargetError('refused', `the leader already runs ${runsMax} comparisons. Try again later`);
    const run = new Run(request);
    this.#runs.set(run.id, run);
    run.stopSignal.onStop(() => this.#runs.delete(run.id));
    return run;
  }
}
