import { fork } from 'node:child_process';
import { once } from 'node:events';

import type { SuiteRequest, SuiteResponse } from './worker.ts';

/** Time for a worker to save its compiled code and exit. */
const exitMsMax = 10_000;

/** Starts worker.ts, and sends it one suite at a time. */
export class WorkerProcess {
  /** The suites that have passed in this process. */
  readonly passedSuites: string[] = [];
  // Pipes keep the terminal from the suites, so that they behave as in CI.
  readonly #child = fork(new URL('worker.ts', import.meta.url), { stdio: 'pipe' });
  readonly #exit = once(this.#child, 'exit') as Promise<[number | null, string | null]>;

  constructor() {
    for (const stream of [this.#child.stdout!, this.#child.stderr!])
      stream.on('data', (bytes: Buffer) => process.stderr.write(bytes));
  }

  /** Fails a suite that has not ended `minutesMax` after the start of the run. The timeouts of tests cover neither imports nor blocking calls. */
  run(request: SuiteRequest, minutesMax: number): Promise<SuiteResponse> {
    const { promise, resolve } = Promise.withResolvers<SuiteResponse>();
    const fail = (stack: string): void => resolve({ kind: 'suite-error', stack });
    // The code under test can send messages too.
    this.#child.removeAllListeners('message').on('message', (response: SuiteResponse) => {
      if (response.kind === 'suite-result' || response.kind === 'suite-error') resolve(response);
    });
    void this.#exit.then(([code, signal]) => fail(`The process of this suite ended with ${signal ?? `the exit code ${code}`}.`));
    const leftMs = Math.max(0, minutesMax * 60_000 - performance.now());
    const timer = setTimeout(() => fail(`This suite had not ended at minute ${minutesMax} of the run.`), leftMs);
    // If the request cannot be sent, the exit reports the failure.
    this.#child.send(request, () => undefined);
    return promise.finally(() => clearTimeout(timer));
  }

  async end(): Promise<void> {
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), exitMsMax);
    if (this.#child.connected) this.#child.disconnect();
    await this.#exit;
    clearTimeout(timer);
    // A process that a suite has left behind can keep the pipes open.
    for (const stream of this.#child.stdio) stream?.destroy();
  }
}
