import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { ReadStream } from 'node:tty';

import { refusedError } from '../errors/cli-error.ts';
import { type Sink, writeTo } from '../output/io.ts';

/** Reads one line from a terminal without showing it. */
export async function promptHidden(terminal: ReadStream, messages: Sink, prompt: string): Promise<string> {
  // Without an output, readline shows nothing. It closes at Ctrl+C and Ctrl+D.
  const reader = createInterface({ input: terminal, terminal: true, historySize: 0 });
  const lines: string[] = [];
  reader.on('line', (line) => lines.push(line));
  try {
    await Promise.all([Promise.race([once(reader, 'line'), once(reader, 'close')]), writeTo(messages, prompt)]);
    await writeTo(messages, '\n');
    if (lines.length === 0) throw refusedError('cancelled. Nothing was changed.');
    // Pasted lines arrive together. The first of them alone would be a wrong secret.
    if (lines.length > 1 || reader.line !== '') throw refusedError('the value has several lines. Read it from a file or a pipe.');
    return lines[0]!;
  } finally {
    reader.close();
  }
}
