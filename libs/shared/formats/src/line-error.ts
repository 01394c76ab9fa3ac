import { oneLine } from '@env-cli/support';

import { type Say, textIn, type Wording } from './option-words.ts';

/** A message can contain a name from the file, which can have any length. */
const messageCharactersMax = 600;

/** An error in a line of a file. The message does not quote the file, because it can contain a secret. */
export class LineError extends Error {
  override readonly name: string = 'LineError';
  /** From 1. */
  readonly line: number;
  readonly #problem: Wording;

  constructor(line: number, problem: Wording) {
    super(shortened(textIn(problem)));
    this.line = line;
    this.#problem = problem;
  }

  /** The message in the words of a program. */
  messageIn(say: Say): string {
    return shortened(textIn(this.#problem, say));
  }
}

function shortened(problem: string): string {
  const half = messageCharactersMax / 2;
  return oneLine(problem.length > messageCharactersMax ? `${problem.slice(0, half)}…${problem.slice(-half)}` : problem);
}
