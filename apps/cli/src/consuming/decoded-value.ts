import { parse } from '@env-cli/client';

import { refusedError, usageError } from '../errors/cli-error.ts';

/** `inFiles`: the variables that the option `flag` writes to files. */
export function assertDecodable(decode: readonly string[], inFiles: readonly string[], flag: string): void {
  if (!decode.every((name) => inFiles.includes(name))) throw usageError(`each variable of --decode needs a ${flag}`);
}

/** The bytes of a variable of `--decode`. The program base64 divides its output into lines. */
export function decodedValue(name: string, value: string): Uint8Array {
  try {
    return parse.bytes(value.replace(/\s/g, ''));
  } catch {
    throw refusedError(`${name} is not base64 with padding. Correct the value, or remove it from --decode`);
  }
}
