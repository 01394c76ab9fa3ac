import { stripVTControlCharacters } from 'node:util';

import { withNamespace } from './proposed-commands.ts';

/** A file, a pipe or a terminal. */
export interface Sink {
  /** Whether the sink is a terminal. */
  readonly isTTY?: boolean;
  /** Width of the terminal. */
  readonly columns?: number;
  /** Height of the terminal. */
  readonly rows?: number;
  write(data: string | Uint8Array, done: (error?: Error | null) => void): boolean;
}

/** The IPC channel of Node.js to the parent process. */
export type ParentChannel = Pick<NodeJS.Process, 'connected' | 'send' | 'disconnect'> & NodeJS.EventEmitter;

/** The connections of the program to its environment. Tests pass their own. */
export interface Io {
  /** Only data. */
  readonly stdout: Sink;
  /** Messages for the user: errors and confirmations. */
  readonly stderr: Sink;
  readonly stdin: AsyncIterable<Uint8Array | string>;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Set if the parent has opened a channel. */
  readonly parent?: ParentChannel | undefined;
  readonly now: () => Date;
  /** Ends a verb that runs until it is interrupted. */
  readonly interrupted: AbortSignal;
  /** The namespace that the commands in messages need. It is set when the flags are known. */
  proposedNamespace?: string | undefined;
}

/** Width of a terminal. Null: the sink is no terminal, or it reports 0 columns, as under `script` or `kubectl exec`. */
export function columnsOf({ isTTY, columns = 0 }: Sink): number | null {
  return isTTY === true && columns > 0 ? columns : null;
}

/** Writes data to standard output. Waits for the write, so that a slow reader does not cause a growing buffer. */
export function printData(io: Io, text: string): Promise<void> {
  return writeTo(io.stdout, text);
}

export function printBytes(io: Io, bytes: Uint8Array): Promise<void> {
  return writeTo(io.stdout, bytes);
}

/** Writes a message to standard error. On a terminal, lines break between words. */
export function printMessage({ stderr, proposedNamespace }: Io, message: string): Promise<void> {
  const sentence = proposedNamespace === undefined ? message : withNamespace(message, proposedNamespace);
  const columns = columnsOf(stderr);
  return writeTo(stderr, `${columns === null ? sentence : wrapLines(sentence, columns)}\n`);
}

/** Keeps a quoted command on one line if it fits, so that users can copy it. */
function wrapLines(sentence: string, columns: number): string {
  let lines = '';
  let column = 0;
  for (const part of sentence.match(/'[^']*'\S*|\S+/g) ?? []) {
    const length = stripVTControlCharacters(part).length;
    if (column > 0 && column + 1 + length > columns) {
      lines += '\n';
      column = 0;
    }
    lines += column === 0 ? part : ` ${part}`;
    column += length + (column === 0 ? 0 : 1);
  }
  return lines;
}

/** Resolves when the sink has accepted the data. */
export function writeTo(sink: Sink, data: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    sink.write(data, (error) => {
      if (error === undefined || error === null) resolve();
      else reject(error);
    });
  });
}

/** The default pager. It may not be installed. */
export const pagerDefault = 'less';
