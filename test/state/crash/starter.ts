import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Case } from './recover-child.ts';
import { recorded, type Recording } from './recorder.ts';

/** Maximum duration of a start, far above the usual time. */
const startMsMax = 120_000;

interface Running {
  readonly child: ChildProcess;
  readonly lines: AsyncIterator<string>;
}

/**
 * Starts members from images in a separate process, one after another. A damaged state can crash that process, which is reported
 * as a problem. The next image then gets a new process.
 */
export class Starter {
  readonly #recording: { readonly library: string; readonly recording: Recording } | null;
  #running: Running | null = null;

  /** `recording` records and marks all writes of the starts. */
  constructor(recording: { readonly library: string; readonly recording: Recording } | null = null) {
    this.#recording = recording;
  }

  /** Starts a member from this image. Returns the problem, or null. */
  async findProblem(one: Case): Promise<string | null> {
    const { child, lines } = (this.#running ??= this.#spawn());
    const timer = setTimeout(() => child.kill('SIGKILL'), startMsMax);
    child.stdin?.write(`${JSON.stringify(one)}\n`);
    const { value, done } = await lines.next();
    clearTimeout(timer);
    if (done !== true) return (JSON.parse(value) as { wrong: string | null }).wrong;
    await ended(child);
    this.#running = null;
    return `the process exited with ${child.signalCode ?? child.exitCode}`;
  }

  async close(): Promise<void> {
    const running = this.#running;
    if (running === null) return;
    running.child.stdin?.end();
    await ended(running.child);
  }

  #spawn(): Running {
    const args = ['--conditions=@env-cli/source', join(import.meta.dirname, 'recover-child.ts')];
    if (this.#recording !== null) args.push(this.#recording.recording.marks);
    const env = this.#recording === null ? process.env : recorded(this.#recording.library, this.#recording.recording);
    const child = spawn(process.execPath, args, { env, stdio: ['pipe', 'pipe', 'ignore'] });
    // Writing to the pipe of a crashed process fails. The exit of the process is handled separately.
    child.stdin.on('error', () => undefined);
    return { child, lines: createInterface({ input: child.stdout })[Symbol.asyncIterator]() };
  }
}

async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
}
