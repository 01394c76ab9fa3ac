import { EnvCliError, seal } from '@env-cli/client';

import { refusedError } from '../../errors/cli-error.ts';
import { inputLimits } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import { type Invocation, withClient } from '../../invocation.ts';

export interface KeyFlags {
  /** The path of a saved key. */
  readonly publicKey?: string;
  readonly firstKey?: boolean;
}

/** Reads the public key from its file, or else from the cluster. */
export async function publicKeyOf(
  invocation: Invocation,
  { publicKey: file, firstKey: first = false }: KeyFlags,
): Promise<string> {
  if (file === undefined)
    return (await withClient(invocation, ({ environments }) => environments.sealingKey({ first }))).publicKey;
  const publicKey = (await readText(invocation.io, file === '-' ? './-' : file, inputLimits.credential)).trim();
  try {
    // Check the key before the user types a value.
    seal({ publicKey, environment: '', variable: '', value: '' });
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    throw refusedError(`${file}: ${error.message}. Save the output of 'env-cli seal --print-key' in it.`);
  }
  return publicKey;
}
