import type { WriteAnswer } from '@env-cli/client';

import type { Invocation } from '../invocation.ts';
import { formatDataLine, printAsData } from '../output/data-output.ts';
import { printData, printMessage } from '../output/io.ts';
import { formatDependents } from '../output/link-text.ts';
import { oneLine } from '../output/text.ts';
import { formatSpan } from './request-text.ts';
import { printReturnNotes } from './return-notes.ts';
import type { SubmitFlags } from './submission.ts';
import { changeLines, variableLine } from './change-lines.ts';

interface DryRunFlags extends SubmitFlags {
  readonly emergency?: string;
  /** In milliseconds. */
  readonly for?: number;
}

/** Prints the result of `--dry-run` for a single write. */
export async function printDryRun(invocation: Invocation, response: WriteAnswer, flags: DryRunFlags): Promise<void> {
  if (await printAsData(invocation, response)) return;
  const { io } = invocation;
  await printPreview(invocation, response);
  if (flags.for !== undefined && response.changed)
    await printMessage(io, `The earlier definitions would return after ${formatSpan(flags.for)}.`);
  const guarded = response.preview?.protected?.[0];
  const isDirect = flags.request !== true && flags.at === undefined && flags.emergency === undefined;
  if (guarded === undefined || !isDirect || !response.changed) return await endDryRun(invocation, response.changed);
  await printMessage(
    io,
    `Nothing was written. ${guarded} is protected: to submit these changes, replace --dry-run with --request.`,
  );
}

/** Prints the changes of one write among several. As data, each change is a line or a document. */
export async function printPreview(
  invocation: Invocation,
  { preview, dependents, returns }: Pick<WriteAnswer, 'preview' | 'dependents' | 'returns'>,
  formatVariable = variableLine,
): Promise<void> {
  const { io, output, style, settings } = invocation;
  for (const change of preview?.changes ?? []) {
    await printData(
      io,
      (await formatDataLine(output, change)) ??
        `${style.bold(change.environment)} would be ${change.kind}\n${changeLines(change, style, formatVariable)}`,
    );
    const plain = change.variables.filter(({ after }) => after?.value === null && !after.secret).map(({ name }) => name);
    if (plain.length > 0)
      await printMessage(io, oneLine(`Masked here, but plain in ${change.environment} after the write: ${plain.join(', ')}.`));
  }
  const note = preview && dependents && formatDependents(dependents, settings.namespace, { isDry: true });
  if (note) await printMessage(io, preview.frozen === undefined ? note : `${note} Frozen: ${preview.frozen.join(', ')}.`);
  if (preview?.truncated)
    await printMessage(io, 'The changes are too large to show in full: variables or their earlier values are missing.');
  await printReturnNotes(invocation, returns, false);
}

export function endDryRun({ io }: Invocation, changed: boolean): Promise<void> {
  return printMessage(io, changed ? 'Nothing was written. To make these changes, omit --dry-run.' : 'Nothing would change.');
}

/** Ends a dry run of several writes. As data, the last line or document has the result. */
export async function endDryRuns(invocation: Invocation, changed: boolean): Promise<void> {
  const data = await formatDataLine(invocation.output, { changed });
  await (data === null ? endDryRun(invocation, changed) : printData(invocation.io, data));
}
