import { assertNotEncoded, decodeText } from '@env-cli/formats';

import type { Io } from '../output/io.ts';
import { inputName, readInput, type InputLimit } from './bounded-input.ts';

/** Reads a file, or standard input for `-`, with {@link decodeText}. All errors are refusals. `command`: the verb as it reads standard input. */
export async function readText(io: Pick<Io, 'stdin'>, file: string, limit: InputLimit, command = 'env-cli … -'): Promise<string> {
  const bytes = await readInput(io, file, limit);
  assertNotEncoded(inputName(file), bytes, command);
  return decodeText(inputName(file), bytes);
}
