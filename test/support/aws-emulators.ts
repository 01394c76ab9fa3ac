import { type ChildProcess, spawn } from 'node:child_process';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { python as pythonWith } from '../clients/grpc/tools.ts';

/** An emulator of AWS, or the reason why it is not available on this machine. */
export type Emulator = { readonly python: string; readonly name: EmulatorName } | { readonly missing: string };

/** The name of an emulator. docs/decisions/0026-mirrors-to-aws.md describes which behaviour of each emulator is reliable. */
export type EmulatorName = 'moto' | 'ministack';

interface Recipe {
  readonly requirement: string;
  /** The Python code that runs it. */
  readonly main: (port: number) => string;
  readonly env: (port: number) => Readonly<Record<string, string>>;
  readonly healthPath: string;
  readonly account: string;
}

const recipes: Readonly<Record<EmulatorName, Recipe>> = {
  moto: {
    requirement: 'moto[server]==5.2.5',
    // For each request, moto would search all of its services for that of the host.
    main: (port) =>
      [
        'import functools; from moto.server import main, DomainDispatcherApplication as App',
        'App.get_backend_for_host = functools.cache(App.get_backend_for_host)',
        `main(['-H', '127.0.0.1', '-p', '${port}'])`,
      ].join('\n'),
    env: () => ({}),
    healthPath: '/moto-api/data.json',
    account: '123456789012',
  },
  ministack: {
    requirement: 'ministack==1.5.33',
    main: () => `import runpy; runpy.run_module('ministack', run_name='__main__')`,
    env: (port) => ({ BIND_HOST: '127.0.0.1', GATEWAY_PORT: String(port) }),
    healthPath: '/_ministack/health',
    account: '000000000000',
  },
};

const startMsMax = 180_000;
/** The standard input of an emulator closes when its parent ends, also after `kill -9`. */
const endWithParent = 'import os, threading; threading.Thread(target=lambda: (os.read(0, 1), os._exit(0)), daemon=True).start()';
/** The output of an emulator is discarded. Rarer garbage collections shorten its start by a quarter. */
const savings = 'import gc, logging; gc.set_threshold(100_000); logging.disable()';

interface StartOptions {
  /** Python code that runs before the emulator. */
  readonly prelude?: string;
  /** Defaults to the variables of this process. */
  readonly inherited?: NodeJS.ProcessEnv;
  /** Whether it has its own process group, which Ctrl-C does not reach. */
  readonly detached?: boolean;
}

/** Installs an emulator if it is missing. */
export function emulator(name: EmulatorName, onInstall?: () => void): Emulator {
  const found = pythonWith(name, [recipes[name].requirement], onInstall);
  return 'path' in found ? { python: found.path, name } : found;
}

/** A running emulator. */
export class RunningEmulator {
  readonly name: EmulatorName;
  readonly account: string;
  readonly port: number;
  readonly exited: Promise<void>;
  readonly #process: ChildProcess;

  private constructor(name: EmulatorName, port: number, process: ChildProcess) {
    this.name = name;
    this.account = recipes[name].account;
    this.port = port;
    this.#process = process;
    this.exited = new Promise((done) => process.once('exit', () => done()));
  }

  get endpoint(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** The environment variables with which the AWS SDK in a process finds this emulator. The credentials are examples. */
  get clientEnv(): Readonly<Record<string, string>> {
    return {
      AWS_ENDPOINT_URL: this.endpoint,
      AWS_ACCESS_KEY_ID: 'AKIAIOSFODNN7EXAMPLE',
      AWS_SECRET_ACCESS_KEY: 'of-the-emulator',
      AWS_EC2_METADATA_DISABLED: 'true',
    };
  }

  static async start(
    { python, name }: Extract<Emulator, { python: string }>,
    { prelude = '', inherited = process.env, detached = false }: StartOptions = {},
  ): Promise<RunningEmulator> {
    const [port] = await freePorts(1);
    const { main, env, healthPath } = recipes[name];
    // Without stored byte code, each start compiles the emulator again.
    const variables = { ...inherited, ...env(port!), PYTHONDONTWRITEBYTECODE: '' };
    const child = spawn(python, ['-c', [endWithParent, savings, prelude, main(port!)].join('\n')], {
      env: variables,
      detached,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    const running = new RunningEmulator(name, port!, child);
    const deadline = performance.now() + startMsMax;
    for (;;) {
      try {
        if ((await fetch(`${running.endpoint}${healthPath}`)).ok) return running;
      } catch {
        // The emulator does not listen yet. It reports no event when it does.
      }
      if (child.exitCode !== null || child.signalCode !== null || performance.now() > deadline) {
        await running.stop();
        throw new Error(`${name} did not start`);
      }
      await new Promise((wake) => setTimeout(wake, 50));
    }
  }

  /** Kills the emulator and waits for its exit. */
  async stop(): Promise<void> {
    if (this.#process.exitCode === null) this.#process.kill('SIGKILL');
    await this.exited;
  }
}

/**
 * Returns an emulator that can be started. If it is not available, returns null, so that the tests are skipped. With `CI=true` it
 * throws instead.
 */
export function emulatorOrSkip(name: EmulatorName): Extract<Emulator, { python: string }> | null {
  const found = emulator(name);
  if ('python' in found) return found;
  if (process.env['CI'] === 'true') throw new Error(found.missing);
  process.stderr.write(`skipped: ${found.missing}\n`);
  return null;
}
