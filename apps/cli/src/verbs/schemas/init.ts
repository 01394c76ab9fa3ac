import type { Schema } from '@env-cli/client';
import { looksLikeSecret, proposeRule, proposeSchema, schemaNameOf } from '@env-cli/editing';
import { type ImportFormat, parseVariables, type StructureOptions } from '@env-cli/formats';
import { shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, inputName, readInput } from '../../formats/bounded-input.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { schemaObjectOf } from '../../manifest-format/schema-object.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';

export interface InitFlags extends StructureOptions {
  readonly format?: ImportFormat;
  readonly fromFile?: string;
  readonly scope?: string;
}

/** `env-cli schema init`. The result contains no value, and no comment of a file, where old secrets are common. */
export async function init(invocation: Invocation, environment: string | undefined, flags: InitFlags): Promise<void> {
  const { fromFile, scope } = flags;
  if ((environment === undefined) === (fromFile === undefined))
    throw usageError('schema init needs either an environment or --from-file');
  if (fromFile === undefined && (flags.format ?? flags.nested ?? flags.select) !== undefined)
    throw usageError('--format, --nested and --select require --from-file');
  const rules =
    environment === undefined ? await ofFile(invocation, fromFile!, flags) : await ofEnvironment(invocation, environment, scope);
  if (Object.keys(rules.variables).length === 0)
    throw refusedError(`${environment ?? inputName(fromFile!)} contains no variables.`);
  const name = schemaNameOf(rules.scope);
  await printAsData(invocation, schemaObjectOf({ name, ...rules }));
  if (scope !== undefined && scope !== environment && /[^/]$/.test(scope))
    await printMessage(invocation.io, `The scope ${scope} is one environment. For a folder, write ${scope}/ as the scope.`);
}

async function ofFile(
  { io }: Invocation,
  file: string,
  { scope, format, nested, select }: InitFlags,
): Promise<Omit<Schema, 'name'>> {
  if (scope === undefined) throw usageError('--from-file needs --scope, such as --scope payments/');
  const bytes = await readInput(io, file, inputLimits.variables);
  const { values, secretNames, jsonNames } = await parseVariables(inputName(file), bytes, {
    format: format ?? null,
    resolveReferences: false,
    nested,
    select,
    command: `env-cli schema init --from-file - --scope ${shellWord(scope || '/')}`,
  });
  // An example usually leaves its secrets empty.
  const rules = Object.entries(values).map(([name, value]) => [
    name,
    {
      ...proposeRule(secretNames?.has(name) === true || looksLikeSecret(name, value || 'example') ? null : value),
      ...(jsonNames?.has(name) === true && { type: 'json' }),
    },
  ]);
  return { scope, variables: Object.fromEntries(rules) };
}

async function ofEnvironment(
  invocation: Invocation,
  environment: string,
  given: string | undefined,
): Promise<Omit<Schema, 'name'>> {
  invocation.attempt = { environment };
  const { variables, links } = (await withClient(invocation, ({ environments }) => environments.get(environment))).environment;
  return proposeSchema({ name: environment, parents: links?.parents ?? [], variables }, given);
}
