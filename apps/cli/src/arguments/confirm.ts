import { refusedError } from '../errors/cli-error.ts';
import { type Io, writeTo } from '../output/io.ts';

/** Asks on the terminal, and throws unless the user agrees. The verb has the option `--yes` for other cases. */
export async function confirm({ stdin, stderr }: Io, question: string): Promise<void> {
  if (stderr.isTTY !== true || !('isTTY' in stdin) || stdin.isTTY !== true)
    throw refusedError('there is no terminal for a confirmation. Nothing was changed. If the lines above are correct, add --yes');
  await writeTo(stderr, `${question} [y/N] `);
  // A terminal delivers one line at a time.
  for await (const line of stdin) {
    if (/^y(es)?$/i.test(Buffer.from(line).toString().trim())) return;
    break;
  }
  throw refusedError('cancelled. Nothing was changed.');
}
