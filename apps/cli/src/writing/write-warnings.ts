import type { EnvCliError, Operation, Warning, WriteAnswer, WriteOptions } from '@env-cli/client';

import type { Invocation } from '../invocation.ts';
import { oneLine } from '../output/text.ts';
import { printWarnings } from '../output/warnings.ts';

/** A slow preview must not hold up its write for longer. */
const previewMsMax = 15_000;

/** Asks a member what a write would cause. It needs no other rights than the write, and never rejects. */
export async function previewWarnings(
  { settings }: Invocation,
  { options }: { readonly options: WriteOptions },
  send: (options: WriteOptions) => Promise<WriteAnswer>,
): Promise<Pick<WriteAnswer, 'preview'> & { readonly failure?: EnvCliError }> {
  const { returns, ...rest } = options;
  const dry = { ...rest, dryRun: true, timeoutMs: Math.min(Math.ceil(settings.timeoutMs / 2), previewMsMax) };
  try {
    const first = await send({ ...dry, warningsOnly: true });
    // With `returns`, the SDK changes the updates of temporary values.
    return returns && first.preview?.hasTemporaryValues ? await send({ ...dry, warningsOnly: true, returns }) : first;
  } catch (error) {
    return { failure: error as EnvCliError };
  }
}

/** Prints and returns the warnings, except those whose cause the user has declared. Null without a preview. */
export async function printPreviewWarnings(
  { io }: Invocation,
  preview: WriteAnswer['preview'],
  operations: readonly Operation[],
  { allowEmpty = false }: { readonly allowEmpty?: boolean },
): Promise<readonly Warning[] | null> {
  const warnings = preview?.warnings?.filter(({ code, environment, variables }) => {
    if (code === 'PLACEHOLDER_REPLACES_SECRET') return !allowEmpty;
    return code !== 'LOOKS_LIKE_SECRET' || !variables.every((name) => isDeclaredPlain(operations, environment, name));
  });
  await printWarnings(io, warnings?.map(({ message }) => oneLine(message)) ?? []);
  return warnings ?? null;
}

function isDeclaredPlain(operations: readonly Operation[], environment: string, name: string): boolean {
  return operations.some((each) => {
    const update = each.environment === environment && 'variables' in each ? each.variables?.[name] : undefined;
    return typeof update === 'object' && (update.secret === false || ('noGuess' in update && update.noGuess));
  });
}
