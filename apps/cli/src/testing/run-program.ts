import type { Io } from '../output/io.ts';
import { runProgram } from '../program.ts';

export interface RunResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin?: string | Uint8Array | AsyncIterable<string>;
  /** Whether standard output is a terminal. */
  readonly stdoutIsTerminal?: boolean;
  /** Width of the terminal. Defaults to 60. */
  readonly columns?: number;
  /** Height of the terminal. The pager needs it. */
  readonly rows?: number;
  /** Whether standard error is a terminal. */
  readonly stderrIsTerminal?: boolean;
  /** Whether standard input is a terminal. */
  readonly stdinIsTerminal?: boolean;
  readonly interrupted?: AbortSignal;
  /** Defaults to a fixed time. */
  readonly now?: () => Date;
  /** Called with the whole standard output after each write. If it throws, the write fails. */
  readonly onOutput?: (stdout: string) => void;
  /** Called with the whole standard error after each write. */
  readonly onMessage?: (stderr: string) => void;
}

/** Runs the program in this process, and records its output. */
export async function run(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  let stdout = '';
  let stderr = '';
  const io: Io = {
    stdout: {
      isTTY: options.stdoutIsTerminal ?? false,
      columns: options.columns ?? 60,
      ...(options.rows === undefined ? {} : { rows: options.rows }),
      write: (text, done) => {
        stdout += typeof text === 'string' ? text : Buffer.from(text).toString('latin1');
        try {
          options.onOutput?.(stdout);
          done(null);
        } catch (error) {
          done(error as Error);
        }
        return true;
      },
    },
    stderr: {
      isTTY: options.stderrIsTerminal ?? false,
      write: (text, done) => {
        stderr += text;
        options.onMessage?.(stderr);
        done(null);
        return true;
      },
    },
    stdin: Object.assign(
      (async function* stdin() {
        const { stdin: given = '' } = options;
        if (typeof given === 'string' || given instanceof Uint8Array) yield given;
        else yield* given;
      })(),
      { isTTY: options.stdinIsTerminal ?? false },
    ),
    env: options.env ?? {},
    now: options.now ?? (() => new Date('2026-11-23T08:02:00Z')),
    interrupted: options.interrupted ?? new AbortController().signal,
  };
  const exitCode = await runProgram(args, io);
  return { exitCode, stdout, stderr };
}
