import type { IContainer, IContainerState, IContainerStatus } from 'kubernetes-models/v1';

import { pause } from '../../../../../apps/operator/src/running/backoff.ts';
import type { Program } from '../../../../kit/program.ts';
import { passes } from './probe.ts';
import { type PodContext, Sandbox, signalCommand } from './sandbox.ts';

/** Restarts and probes are more frequent than with a kubelet, to keep tests short. */
const stepMs = 1000;
const backoffMsMax = 20_000;
/** All pods share one machine. A busy machine must not cause restarts. */
const livenessFactor = 3;
const messageCharactersMax = 2048;

/** Runs, probes and restarts one container. */
export class Container {
  readonly spec: IContainer;
  readonly sandbox: Sandbox;
  readonly status: IContainerStatus;
  readonly #address: string;
  readonly #runs: Program[] = [];
  readonly #stop = new AbortController();
  #isKilled = false;

  constructor(context: PodContext, spec: IContainer) {
    this.spec = spec;
    this.sandbox = new Sandbox(context, spec);
    this.#address = context.pod.status.podIP!;
    const state = { waiting: { reason: 'ContainerCreating' } };
    this.status = { name: spec.name, image: spec.image!, imageID: '', ready: false, restartCount: 0, state };
  }

  /** The output of all runs. */
  log(): string {
    return this.#runs.map(outputOf).join('');
  }

  /** Resolves when the container has ended and does not restart. */
  async run(restartPolicy: string): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const program = await this.#start();
      if (program !== null) {
        if (signal.aborted) void program.stop('SIGKILL');
        const state = await this.#supervise(program);
        Object.assign(this.status, { ready: false, started: false, state });
        if (signal.aborted || restartPolicy === 'Never' || (restartPolicy === 'OnFailure' && state.terminated?.exitCode === 0))
          return;
        Object.assign(this.status, { lastState: state, state: { waiting: { reason: 'CrashLoopBackOff' } } });
      }
      await pause(Math.min(stepMs * 2 ** this.status.restartCount, backoffMsMax), signal);
    }
  }

  signal(signal: NodeJS.Signals): void {
    this.#isKilled ||= signal === 'SIGKILL';
    for (const run of this.#runs) signalCommand(run, signal);
  }

  /** Runs `preStop`, sends SIGTERM, and sends SIGKILL at the end of the grace period. */
  async stop(graceSeconds: number): Promise<void> {
    this.#stop.abort();
    const program = this.#runs.at(-1);
    if (program?.isRunning !== true) return;
    const timer = setTimeout(() => this.signal('SIGKILL'), graceSeconds * 1000);
    if (graceSeconds > 0) {
      const { exec, sleep } = this.spec.lifecycle?.preStop ?? {};
      const hook = this.sandbox.exec(exec?.command ?? ['sleep', String(sleep?.seconds ?? 0)]);
      await Promise.race([hook.exited, program.exited]);
      await hook.stop('SIGKILL');
      this.signal('SIGTERM');
    }
    await program.exited;
    clearTimeout(timer);
  }

  async #start(): Promise<Program | null> {
    if (this.spec.image!.endsWith(':missing')) {
      this.status.state = { waiting: { reason: 'ImagePullBackOff', message: `Back-off pulling image "${this.spec.image}"` } };
      return null;
    }
    return await this.sandbox.start().catch(({ message }: Error) => {
      this.status.state = { waiting: { reason: 'CreateContainerConfigError', message } };
      return null;
    });
  }

  async #supervise(program: Program): Promise<IContainerState> {
    const startedAt = new Date().toISOString();
    Object.assign(this.status, { restartCount: this.#runs.length, state: { running: { startedAt } } });
    this.#runs.push(program);
    this.#isKilled = false;
    const ended = new AbortController();
    const [code] = await Promise.all([program.exited.finally(() => ended.abort()), this.#probe(ended.signal)]);
    // Some versions of `unshare` do not report SIGKILL.
    const exitCode = this.#isKilled ? 137 : code;
    const usesLog = exitCode !== 0 && this.spec.terminationMessagePolicy === 'FallbackToLogsOnError';
    const message = this.sandbox.terminationMessage() || (usesLog ? outputOf(program).slice(-messageCharactersMax) : '');
    return {
      terminated: {
        exitCode,
        reason: exitCode === 0 ? 'Completed' : 'Error',
        message,
        startedAt,
        finishedAt: new Date().toISOString(),
      },
    };
  }

  /** A probe counts as failed after the time that its period and threshold allow. */
  async #probe(ended: AbortSignal): Promise<void> {
    const { startupProbe, readinessProbe, livenessProbe } = this.spec;
    const probed = { container: this.spec, sandbox: this.sandbox, address: this.#address };
    const toleranceMs = (probe: typeof livenessProbe): number =>
      (probe?.periodSeconds ?? 10) * (probe?.failureThreshold ?? 3) * 1000;
    while (!ended.aborted && !(await passes(startupProbe, probed))) await pause(stepMs, ended);
    this.status.started = true;
    let readyUntilMs = 0;
    let liveAtMs = performance.now();
    while (!ended.aborted) {
      if (await passes(readinessProbe, probed)) readyUntilMs = performance.now() + toleranceMs(readinessProbe);
      this.status.ready = performance.now() < readyUntilMs;
      if (await passes(livenessProbe, probed)) liveAtMs = performance.now();
      else if (performance.now() - liveAtMs > livenessFactor * toleranceMs(livenessProbe)) this.signal('SIGKILL');
      await pause(this.status.ready ? 3 * stepMs : stepMs / 2, ended);
    }
  }
}

/** Omits the line that `unshare` writes after its command got SIGKILL. */
function outputOf(program: Program): string {
  return program.output.replace(/unshare: sigprocmask .*\n/, '');
}
