import { ReadStream } from 'node:tty';

import { requestBytesMax, tooManyBytes, variablePattern } from '@env-cli/formats';
import { decodeUserFile } from '@env-cli/support';

import { refusedError, usageError } from '../errors/cli-error.ts';
import { inputLimits, inputName, readInput } from '../formats/bounded-input.ts';
import type { Io } from '../output/io.ts';
import { oneLine } from '../output/text.ts';
import { promptHidden } from './hidden-prompt.ts';

/**
 * Reads `NAME=value` arguments. `NAME=@file` reads the value from a file and `NAME=-` from standard input, so that it does not appear in the
 * list of processes. {@link withoutFinalLineBreak} removes the line break at the end. `NAME=@@text` is the value `@text`. `literal`: `@` and
 * `-` have no special meaning. `secret`: a terminal asks for the value of a single `NAME`.
 */
export async function readAssignments(
  assignments: readonly string[],
  io: Io,
  options: { readonly literal: boolean; readonly secret?: boolean },
): Promise<Readonly<Record<string, string>>> {
  // Beside other arguments, a word without = can be a part of a value, which a prompt would show.
  const [only] = assignments.length === 1 ? assignments : [];
  if (options.secret === true && only !== undefined && variablePattern.test(only)) return { [only]: await askForValue(io, only) };
  let bytes = 0;
  const values = new Map<string, string>();
  const fromStdin = assignments.filter(
    (text) => !options.literal && text.endsWith('=-') && text.indexOf('=') === text.length - 2,
  );
  if (fromStdin.length > 1)
    throw usageError(`only one value can come from standard input. Remove one of ${fromStdin.join(' and ')}`);
  for (const [at, text] of assignments.entries()) {
    const equals = text.indexOf('=');
    const name = text.slice(0, equals);
    // The message does not repeat the argument, because it may be a secret.
    if (equals < 1) {
      const which = assignments.length === 1 ? 'the argument after the environment' : `argument ${at + 1} after the environment`;
      throw usageError(`${which} is not NAME=value. To read a value from a file, use NAME=@file; from standard input, NAME=-`);
    }
    if (values.has(name)) throw usageError(`${name} is set twice`);
    const value = await readValue(name, text.slice(equals + 1), io, options.literal);
    bytes += Buffer.byteLength(value);
    if (bytes > requestBytesMax) throw refusedError(`${tooManyBytes}. Nothing was written.`);
    values.set(name, value);
  }
  return Object.fromEntries(values);
}

async function askForValue(io: Io, name: string): Promise<string> {
  // The message does not repeat the argument, because it may be a secret.
  if (!(io.stdin instanceof ReadStream)) {
    throw usageError(
      'the variable has no value, and standard input is no terminal that could ask for it. To read the value from standard input, ' +
        "write NAME=-. To keep the value and only mark it, run 'env-cli mark ENVIRONMENT NAME --secret'.",
    );
  }
  const value = await promptHidden(io.stdin, io.stderr, `Value of ${name} (not shown): `);
  if (value !== '') return value;
  throw refusedError("the value is empty. Nothing was written. To keep the value and only mark it, use 'env-cli mark'.");
}

async function readValue(name: string, text: string, io: Io, literal: boolean): Promise<string> {
  if (literal) return text;
  if (text === '-') return await readValueFrom(io, '-');
  if (!text.startsWith('@')) return text;
  const path = text.slice(1);
  if (path.startsWith('@')) return path;
  if (path === '') throw usageError(`${name}=@ does not name a file. For the value @, write ${name}=@@`);
  const advice = `${name}=@ must be followed by the path of a file. For a value that starts with @, write ${name}=@@ and the rest`;
  return await readValueFrom(io, path === '-' ? './-' : path, advice);
}

/** Reads one value from a file, or from standard input for `-`. */
export async function readValueFrom(io: Io, file: string, advice?: string): Promise<string> {
  const text = decodeUserFile(await readInput(io, file, inputLimits.value, advice));
  if (text !== null) return withoutFinalLineBreak(text);
  throw refusedError(
    `${inputName(file)} is not UTF-8 text. Encode binary data as base64 in one line, and use --type bytes. With --decode, run and the agent write it as a binary file`,
  );
}

/** The last line of a PEM or OpenPGP block, or of an SSH2 public key. */
const lastLineOfKeyPattern = /(?:^|[\r\n])-{4,5} ?END [^\r\n]*-{4,5}$/;

/**
 * Removes one line break from the end of a value, which `echo`, editors and `env-cli get` add. A key or a certificate keeps it, because
 * OpenSSH does not read a private key without it.
 *
 * A token with a line break fails in HTTP headers and comparisons. If all values of several lines kept theirs, each copy with `get` and
 * `set` would add one.
 */
export function withoutFinalLineBreak(text: string): string {
  const value = text.replace(/\r?\n$/, '');
  return lastLineOfKeyPattern.test(value) ? text : value;
}

/** The message does not contain the value, because it may be a secret. */
export function assertOnlyNames(verb: string, names: readonly string[]): void {
  const assignment = names.find((name) => name.includes('='));
  if (assignment === undefined) return;
  const name = oneLine(assignment.slice(0, assignment.indexOf('=')));
  throw usageError(`'${name}=…' is not a name. ${verb} accepts only names, without values`);
}
