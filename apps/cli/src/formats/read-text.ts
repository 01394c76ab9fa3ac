import { decodeText } from '@env-cli/formats';

import type { Io } from '../output/io.ts';
import { inputName, readInput, type InputLimit } from './bounded-input.ts';

/** Reads a file, or standard input for `-`, with {@link decodeText}. All errors are refusals. */
export async function readText(io: Pick<Io, 'stdin'>, file: string, limit: InputLimit): Promise<string> {
  return decodeText(inputName(file), await readInput(io, file, limit));
}
