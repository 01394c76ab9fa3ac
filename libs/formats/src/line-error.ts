import { oneLine } from '@env-cli/support';

/** A message can contain a name from the file, which can have any length. */
const messageCharactersMax = 600;

/** An error in a line of a file. The message does not quote the file, because it can contain a secret. */
export class LineError extends Error {
  override readonly name: string = 'LineError';
  /** From 1. */
  readonly line: number;

  constructor(line: number, problem: string) {
    const half = messageCharactersMax / 2;
    super(oneLine(problem.length > messageCharactersMax ? `${problem.slice(0, half)}…${problem.slice(-half)}` : problem));
    this.line = line;
  }
}
