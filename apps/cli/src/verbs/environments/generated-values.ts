import { type GenerateOptions, generateSecret } from '@env-cli/client';
import { variablePattern } from '@env-cli/formats';

import { usageError } from '../../errors/cli-error.ts';

/** Creates the values for `--generate NAME[:FORMAT[:BYTES]]`. No message quotes a wrong argument, which can contain a secret. */
export function generatedValues(requests: readonly string[], assigned: readonly string[]): Map<string, string> {
  const values = new Map<string, string>();
  for (const request of requests) {
    const [name = '', format = 'alphanumeric', bytes, ...rest] = request.split(':');
    if (!variablePattern.test(name) || rest.length > 0)
      throw usageError('--generate takes a name without a value, such as COOKIE_KEY or COOKIE_KEY:hex:16');
    if (values.has(name) || assigned.includes(name)) throw usageError(`${name} is set twice. Remove one of them`);
    try {
      values.set(name, generateSecret({ format, ...(bytes !== undefined && { bytes: Number(bytes) }) } as GenerateOptions).value);
    } catch (error) {
      throw usageError(`--generate ${name}: ${(error as Error).message}`);
    }
  }
  return values;
}
