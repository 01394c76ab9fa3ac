import type { ConflictId, ConflictPage } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { requireFilled } from '../../arguments/filled-argument.ts';
import { usageError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { PagedData } from '../../output/paged-data.ts';
import { cell, type Column, TableWriter } from '../../output/table.ts';
import { formatCount, formatTime, oneLine } from '../../output/text.ts';
import { revisionNumber } from '../../settings/settings.ts';
import { changeLines } from '../../writing/change-lines.ts';
import { printChange } from './federation-change.ts';

const columns: readonly Column[] = [
  { title: 'CONFLICT' },
  { title: 'LOST' },
  { title: 'WRITTEN IN' },
  { title: 'BY' },
  { title: 'TIME' },
  { title: 'VARIABLES', optional: true, wraps: true },
];
const fields = { revision: 'the conflict', present_revision: '--if-revision' } as const;
const listedPerCall = 1_000;
/** The limit of the API. */
const dismissedPerCall = 16;

function idOf(text: string): ConflictId {
  requireFilled('the environment', text, "Name one of 'env-cli conflicts list'.");
  const sign = text.lastIndexOf('@');
  if (sign === -1) return { name: text };
  const revision = revisionNumber(text.slice(sign + 1));
  if (revision === null)
    throw usageError(`'${oneLine(text)}' does not end with a revision. Name one of 'env-cli conflicts list'.`);
  return { name: text.slice(0, sign), revision };
}

/** `env-cli conflicts list [PREFIX]`. */
export async function list(invocation: Invocation, prefix: string | undefined): Promise<void> {
  requireFilled('the prefix', prefix, 'Omit it to list all conflicts');
  const { io, output, settings } = invocation;
  const data = PagedData.of(output, 'conflicts', 'line-per-item');
  const table = new TableWriter(columns, invocation);
  await withClient(invocation, async ({ regions }) => {
    let count = 0;
    for await (const page of regions.conflicts.list({ prefix: prefix ?? '', pageSize: listedPerCall }).pages()) {
      const { items, otherRegions, unreachedRegions } = page;
      const rows = items.map(({ name, revision, deleted, origin, principal, time, variables }) =>
        [`${name}@${revision}`, deleted ? 'deletion' : 'write', origin, principal, formatTime(time), variables.join(', ')].map(
          cell,
        ),
      );
      count += rows.length;
      if (data !== null) await printData(io, await data.formatPage({}, items));
      else if (rows.length > 0) await printData(io, table.formatRows(rows));
      if (page.nextPageToken !== '') continue;
      if (data !== null) return printData(io, await data.formatEnd({ otherRegions, unreachedRegions }));
      if (count === 0)
        await printMessage(
          io,
          `This region has no conflicts${prefix === undefined ? '' : ` under ${prefix}`} in the namespace ${settings.namespace}.`,
        );
      await printOtherRegions(invocation, page);
      await printMessage(io, 'After a forced move, the list can lack deletions that were compacted (docs/regions/runbook.md).');
    }
    return undefined;
  });
}

async function printOtherRegions({ io }: Invocation, { otherRegions, unreachedRegions }: ConflictPage): Promise<void> {
  if (otherRegions.length > 0)
    await printMessage(io, oneLine(`There are conflicts in ${otherRegions.join(', ')}. Run the command there.`));
  if (unreachedRegions.length > 0)
    await printMessage(io, oneLine(`There can be conflicts in ${unreachedRegions.join(', ')}, which did not respond.`));
}

/** `env-cli conflicts show NAME`. */
export async function show(invocation: Invocation, text: string): Promise<void> {
  const { io, settings, style } = invocation;
  const id = idOf(text);
  invocation.attempt = { environment: id.name, fields };
  const response = await withClient(invocation, ({ regions }) =>
    regions.conflicts.get(id, { view: settings.reveal ? 'full' : 'masked' }),
  );
  if (await printAsData(invocation, response)) return;
  const { name, revision, deleted, principal, origin, time } = response.conflict;
  const lines = changeLines(response, style);
  await printMessage(
    io,
    oneLine(`${name} was ${deleted ? 'deleted' : 'written'} by ${principal} in ${origin} at ${formatTime(time)}.`),
  );
  if (!response.presentExists) await printMessage(io, 'The environment does not exist now, or this region has no copy of it.');
  await printMessage(
    io,
    lines === '' ? 'The variables and labels do not differ.' : 'Changes from the present state to the lost one:',
  );
  await printData(io, lines);
  if (response.presentRevision === undefined) return;
  const words = `${shellWord(`${name}@${revision}`)} -n ${shellWord(settings.namespace)} --if-revision ${response.presentRevision}`;
  await printMessage(io, `To make exactly these changes, run 'env-cli conflicts take ${words}'.`);
}

/** `env-cli conflicts take NAME [VARIABLE...]`. */
export async function take(
  invocation: Invocation,
  text: string,
  variables: readonly string[],
  { reason = '', ifRevision }: { readonly reason?: string; readonly ifRevision?: number },
): Promise<void> {
  const id = idOf(text);
  for (const variable of variables) requireFilled('the name of a variable', variable, 'Omit all names to take the whole state');
  invocation.attempt = { environment: id.name, variables, ifRevision, fields };
  const response = await withClient(invocation, ({ regions }) =>
    regions.conflicts.take(id, { reason, presentRevision: ifRevision, ...(variables.length > 0 && { variables }) }),
  );
  const taken = variables.length === 0 ? 'its lost state' : `the lost state of ${variables.join(', ')}`;
  await printChange(
    invocation,
    response,
    `${id.name} ${response.changed ? 'now has' : 'already had'} ${taken}. The conflict was dismissed${variables.length === 0 ? '' : ', with its other values'}.`,
  );
}

/** `env-cli conflicts dismiss`. */
export async function dismiss(
  invocation: Invocation,
  chosen: { readonly name: string } | { readonly prefix: string },
): Promise<void> {
  const which = 'name' in chosen ? idOf(chosen.name) : chosen;
  invocation.attempt = { checkCommand: 'env-cli conflicts list', fields };
  let dismissedCount = 0;
  await withClient(invocation, async ({ regions: { conflicts } }) => {
    const pages = 'name' in which ? [{ items: [which] }] : conflicts.list({ ...which, pageSize: dismissedPerCall }).pages();
    for await (const { items } of pages) {
      if (items.length > 0) await conflicts.dismiss(items);
      dismissedCount += items.length;
    }
  });
  await printChange(invocation, { dismissedCount }, `Dismissed ${formatCount(dismissedCount, 'conflict')}.`);
}
