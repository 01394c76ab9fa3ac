import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Writable } from 'node:stream';

import { columnsOf, writeTo, type Io, pagerDefault } from './io.ts';
import { screenLineCount } from './text.ts';

/** A running pager process. */
interface Running {
  readonly stdin: Writable;
  readonly ended: Promise<void>;
}

/**
 * Sends output through a pager if it is longer than the terminal, and writes it directly otherwise.
 *
 * Messages wait until the pager has ended, because they would overwrite its screen.
 */
export class Pager {
  /** The streams for the verb. */
  readonly io: Io;
  readonly #terminal: Io;
  readonly #command: string;
  readonly #rows: number;
  readonly #columns: number;
  #buffer = '';
  #bufferedLines = 0;
  #messages = '';
  #running: Promise<Running> | null = null;

  /** Returns null if the output is not a terminal, or if there is no pager. */
  static for(io: Io, command: string | null): Pager | null {
    const { rows = 0 } = io.stdout;
    const columns = columnsOf(io.stdout);
    if (command === null || rows === 0 || columns === null) return null;
    if (command === pagerDefault && !isOnPath(command, io.env)) return null;
    return new Pager(io, command, { rows, columns });
  }

  private constructor(io: Io, command: string, { rows, columns }: { readonly rows: number; readonly columns: number }) {
    this.#terminal = io;
    this.#command = command;
    this.#rows = rows;
    this.#columns = columns;
    this.io = {
      ...io,
      stdout: {
        isTTY: true,
        rows,
        columns,
        // Verbs do not write binary data to a terminal.
        write: (text, done) => {
          void this.#write(String(text), done);
          return true;
        },
      },
      stderr: {
        ...terminalOf(io.stderr),
        write: (text, done) => {
          this.#messages += text;
          done(null);
          return true;
        },
      },
    };
  }

  async #write(text: string, done: (error?: Error | null) => void): Promise<void> {
    try {
      await this.#append(text);
    } catch (error) {
      done(error as Error);
      return;
    }
    done(null);
  }

  async #append(text: string): Promise<void> {
    if (this.#running === null) {
      this.#buffer += text;
      this.#bufferedLines += screenLineCount(text, this.#columns);
      // The shell prompt after the output needs a line too.
      if (this.#bufferedLines < this.#rows) return;
      this.#running = this.#start();
      const all = this.#buffer;
      this.#buffer = '';
      await writeToPager((await this.#running).stdin, all);
    } else {
      await writeToPager((await this.#running).stdin, text);
    }
  }

  async #start(): Promise<Running> {
    const { spawn } = await import('node:child_process');
    // The same options as git: keep colours, and exit if the output fits on one screen.
    const env = { LESS: 'FRX', LV: '-c', ...this.#terminal.env };
    const child = spawn(this.#command, { shell: true, env, stdio: ['pipe', 'inherit', 'inherit'] });
    // Only the pager handles Ctrl-C. This process waits for the pager.
    process.on('SIGINT', ignore);
    // If the user quits the pager early, the next write reports the error.
    child.stdin.on('error', ignore);
    const ended = new Promise<void>((resolve) => {
      child.once('close', () => {
        process.off('SIGINT', ignore);
        resolve();
      });
    });
    return { stdin: child.stdin, ended };
  }

  /** Writes the rest of the output, and waits until the user quits the pager. */
  async end(): Promise<void> {
    if (this.#running === null) {
      if (this.#buffer !== '') await writeTo(this.#terminal.stdout, this.#buffer);
    } else {
      const { stdin, ended } = await this.#running;
      stdin.end();
      await ended;
    }
    if (this.#messages !== '') await writeTo(this.#terminal.stderr, this.#messages);
  }
}

function ignore(): void {}

function writeToPager(stdin: Writable, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    stdin.write(text, (error) => {
      if (error === undefined || error === null) resolve();
      else reject(error);
    });
  });
}

function terminalOf({ isTTY, columns }: Io['stderr']): Pick<Io['stderr'], 'isTTY' | 'columns'> {
  return { ...(isTTY === undefined ? {} : { isTTY }), ...(columns === undefined ? {} : { columns }) };
}

function isOnPath(command: string, env: Io['env']): boolean {
  return (env['PATH'] ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(join(folder, command), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
