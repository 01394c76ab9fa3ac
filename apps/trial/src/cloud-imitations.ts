import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { fileURLToPath } from 'node:url';

import type { ChangeRequest, ImitationsAccess, ImitationsMessage } from './cloud-messages.ts';
import { NoTrial } from './trial-plan.ts';

/** The process with the local stores. Only a clone has its program. */
export class CloudImitations {
  /** Rejects with {@link NoTrial} if the process ends first. */
  readonly ready: Promise<ImitationsAccess>;
  readonly #process: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #changes = new EventEmitter();
  readonly #lost = new AbortController();
  #lastId = 0;
  #isStopping = false;

  /** The process keeps its temporary files in `folder`, because it cannot remove them if it is killed. */
  constructor(node: string, folder: string, report: (message: string) => void) {
    const program = new URL('../test/manual/demo/clouds-process.ts', import.meta.resolve('@env-cli/server/package.json'));
    const args = ['--conditions=@env-cli/source', '--disable-warning=ExperimentalWarning', fileURLToPath(program)];
    // pip needs the user's proxy. With these two variables, calls to the emulator would use it too.
    const { NODE_OPTIONS: _options, NODE_USE_ENV_PROXY: _proxy, ...env } = process.env;
    this.#process = spawn(node, args, {
      env: { ...env, TMPDIR: folder },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      windowsHide: true,
    });
    this.#exited = once(this.#process, 'exit');
    this.ready = new Promise((resolve, reject) => {
      let isReady = false;
      const lose = (what: string): void => {
        if (this.#isStopping || this.#lost.signal.aborted) return;
        report(`${what}. The mirrors to there fail from now on. Stop the trial with Ctrl-C, and start it again`);
      };
      this.#process.once('exit', (code, signal) => {
        const how = signal === null ? `exit code ${code}` : `killed by ${signal}`;
        if (isReady) lose(`the imitations of all clouds have ended (${how})`);
        this.#lost.abort();
        reject(new NoTrial(`the imitations of the clouds could not start (${how}). Try again, or start without --clouds`));
      });
      this.#process.on('message', (message: ImitationsMessage) => {
        if (message.kind === 'report') report(message.text);
        else if (message.kind === 'aws-ended') lose('the imitation of AWS has ended');
        else if (message.kind === 'changed') this.#changes.emit(String(message.id), message.isDone);
        else {
          isReady = true;
          resolve(message);
        }
      });
    });
  }

  /** Resolves to whether the store has the value. */
  async change(change: Omit<ChangeRequest, 'id'>): Promise<boolean> {
    const id = ++this.#lastId;
    this.#process.send({ id, ...change } satisfies ChangeRequest, () => undefined);
    const [isDone] = await once(this.#changes, String(id), { signal: this.#lost.signal }).catch(() => [false]);
    return isDone === true;
  }

  /** Resolves when the process and its emulator have ended. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    if (this.#process.connected) this.#process.disconnect();
    await this.#exited;
  }
}
