import { ReadStream } from 'node:tty';

import { seal } from '@env-cli/client';
import { placeholderOf } from '@env-cli/formats';

import { readValueFrom } from '../../arguments/assignments.ts';
import { promptHidden } from '../../arguments/hidden-prompt.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { environmentRule, variableRule } from '../../manifest-format/name-rules.ts';
import { printAsData } from '../../output/data-output.ts';
import { type Io, printData } from '../../output/io.ts';
import { formatCount } from '../../output/text.ts';
import { type KeyFlags, publicKeyOf } from './public-key.ts';

export interface SealFlags extends KeyFlags {
  readonly fromFile?: string;
  readonly printKey?: boolean;
}

/** The limit of the cluster. Without this check, a larger value would be refused only after it is in git. */
const valueBytesMax = 256 * 1024;

/** `env-cli seal --print-key`. */
export async function printKey(invocation: Invocation, operands: readonly string[], flags: KeyFlags): Promise<void> {
  if (operands.length > 0) throw usageError('--print-key takes no arguments, because all environments have the same key');
  const publicKey = await publicKeyOf(invocation, flags);
  if (!(await printAsData(invocation, { publicKey }))) await printData(invocation.io, `${publicKey}\n`);
}

/** `env-cli seal ENVIRONMENT NAME`. No message quotes an argument, because the user can have put the value there. */
export async function sealValue(invocation: Invocation, operands: readonly string[], flags: SealFlags): Promise<void> {
  const [environment, variable] = operands;
  if (operands.length > 2 || operands.some((operand) => operand.includes('='))) {
    throw usageError(
      'the value cannot be an argument, because the list of processes shows it. Use the prompt, a pipe or --from-file',
    );
  }
  if (environment === undefined || variable === undefined)
    throw usageError('seal needs an environment and the name of a variable');
  if (!environmentRule.pattern.test(environment)) throw usageError(`the environment must be ${environmentRule.allowed}`);
  if (!variableRule.pattern.test(variable)) throw usageError(`the name of the variable must be ${variableRule.allowed}`);
  const publicKey = await publicKeyOf(invocation, flags);
  const value = await valueOf(invocation.io, variable, flags.fromFile);
  const placeholder = placeholderOf(value);
  // `apply` cannot see a sealed value, so only this check keeps it from replacing a secret.
  if (placeholder === 'empty' || placeholder === 'hidden')
    throw refusedError(
      `the value is ${placeholder === 'empty' ? 'empty' : 'a placeholder'}. Check the file or the program that it comes from.`,
    );
  if (value.includes('\0'))
    throw refusedError('the value contains a zero byte. Save it as UTF-8, or encode binary data as base64.');
  if (Buffer.byteLength(value) > valueBytesMax)
    throw refusedError(`the value exceeds the limit of ${formatCount(valueBytesMax, 'byte')}.`);
  const place = { namespace: invocation.settings.namespace, environment, variable };
  const sealed = seal({ ...place, publicKey, value });
  if (!(await printAsData(invocation, { ...place, sealed }))) await printData(invocation.io, `${sealed}\n`);
}

async function valueOf(io: Io, variable: string, file = '-'): Promise<string> {
  if (file !== '-' || !(io.stdin instanceof ReadStream))
    return await readValueFrom(io, file, '--from-file must be the path of a file');
  return await promptHidden(io.stdin, io.stderr, `Value of ${variable} (not shown): `);
}
