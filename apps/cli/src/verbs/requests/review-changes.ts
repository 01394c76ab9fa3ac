import type { Change, RequestReview, VariableChange } from '@env-cli/client';
import { moveLine } from '@env-cli/editing';

import type { Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import type { Style } from '../../output/style.ts';
import { oneLine } from '../../output/text.ts';
import { changeLines, wholeVariableLine } from '../../writing/change-lines.ts';
import { printPreview } from '../../writing/dry-run.ts';

type Preview = NonNullable<RequestReview['preview']>;

/** Prints what a request would change, what it has changed, or what it stores. */
export async function printChanges(invocation: Invocation, review: RequestReview): Promise<void> {
  const { io, style, settings } = invocation;
  const { request, preview, stored, applied } = review;
  if (preview !== undefined) await printEffect(invocation, review, preview);
  if (stored.length > 0) await printData(io, `\n${stored.map((change) => storedLines(change, style)).join('')}`);
  for (const change of applied)
    await printData(
      io,
      `\n${style.bold(change.environment)} was ${change.kind}\n${changeLines(change, style, wholeVariableLine)}`,
    );
  if (request.revision > 0 && applied.length === 0)
    await printMessage(io, 'Its changes cannot be shown, because they are compacted.');
  const moved = new Set(preview?.moves?.filter((each) => each.differing.length === 0).map(({ to }) => to));
  const masked = [...(preview?.changes ?? []), ...stored, ...applied].filter(
    ({ environment, variables }) =>
      !moved.has(environment) &&
      variables.some(
        ({ after }) => after?.value === null && !after.redacted && !after.template?.text && (after.secret || stored.length > 0),
      ),
  );
  const names = masked.map(({ environment }) => environment).join(', ');
  if (names !== '')
    await printMessage(
      io,
      settings.reveal
        ? `The secrets of ${names} stay masked, because you lack the right reveal.`
        : 'To see the values of secrets, add --reveal.',
    );
}

async function printEffect(invocation: Invocation, review: RequestReview, preview: Preview): Promise<void> {
  const { io, style } = invocation;
  const { moves = [], notes = [], changes } = preview;
  await printData(io, '\n');
  const byName = new Map(changes.map((change) => [change.environment, change]));
  for (const move of moves) {
    const [from, to] = [byName.get(move.from)!, byName.get(move.to)!];
    const variables = move.differing.map((name) => ({
      name,
      before: from.variables.find((each) => each.name === name)?.before ?? null,
      after: to.variables.find((each) => each.name === name)?.after ?? null,
    }));
    const difference = {
      ...to,
      variables,
      labelsBefore: from.labelsBefore,
      ...(from.linksBefore && { linksBefore: from.linksBefore }),
    };
    await printData(io, `${style.bold(oneLine(moveLine(move)))}\n${changeLines(difference, style, wholeVariableLine)}`);
    for (const name of [move.from, move.to]) byName.delete(name);
  }
  await printPreview(invocation, { ...review, preview: { ...preview, changes: [...byName.values()] } }, (change) =>
    wholeVariableLine(review.request.temporaryMs === 0 ? change : withoutExpiry(change), style),
  );
  // They are a part of the review, so a reader of standard output must get them.
  if (notes.length > 0) await printData(io, `\n${notes.map((note) => `${style.yellow(oneLine(note))}\n`).join('')}`);
}

function storedLines(change: Change, style: Style): string {
  const { environment, kind, revision } = change;
  const rollback = revision === 0 ? '' : `${style.yellow('~ rollback')} to revision ${revision}\n`;
  const lines = changeLines(change, style, (variable) =>
    variable.after === null ? `${style.red(`- ${oneLine(variable.name)}`)}\n` : wholeVariableLine(variable, style),
  );
  return `${style.bold(environment)} was to be ${kind}\n${rollback}${lines}`;
}

/** The preview counts the end of a temporary value from now, and not from the execution. */
function withoutExpiry({ name, ...sides }: VariableChange): VariableChange {
  const [before = null, after = null] = [sides.before, sides.after].map(
    (side) => side && (({ expireTime: _end, ...rest }) => rest)(side),
  );
  return { name, before, after };
}
