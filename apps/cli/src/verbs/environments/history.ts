import type { Change } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { readOptions, withClient, type Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { PagedData } from '../../output/paged-data.ts';
import type { Style } from '../../output/style.ts';
import { cell, TableWriter, type Column } from '../../output/table.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { changeSummary } from '../../writing/change-lines.ts';

const columns: readonly Column[] = [
  { title: 'REVISION', align: 'right' },
  { title: 'ORIGIN', optional: true },
  { title: 'TIME' },
  { title: 'BY' },
  { title: 'DID' },
  { title: 'CHANGES', wraps: true },
  { title: 'REASON', optional: true, wraps: true },
];

/** Maximum number of changes in a page. The cluster has the same limit. */
const pageSizeMax = 1000;

/** `env-cli history ENVIRONMENT`. Prints at most `limit` changes, newest first. Each page is printed when it arrives. */
export async function history(invocation: Invocation, environment: string, { limit }: { readonly limit: number }): Promise<void> {
  invocation.attempt = { environment };
  const table = new TableWriter(columns, invocation);
  const data = PagedData.of(invocation.output, 'changes', 'line-per-field');
  const end = await withClient(invocation, async (client) => {
    const listing = client.environments.history(environment, {
      ...readOptions(invocation),
      pageSize: Math.min(limit, pageSizeMax),
    });
    let remaining = limit;
    for await (const { items, compacted, nextPageToken } of listing.pages()) {
      const changes = items.slice(0, remaining);
      const isLast = nextPageToken === '' || items.length >= remaining;
      if (isLast && remaining === limit && changes.length === 0 && !compacted)
        throw neverExistedError(environment, invocation.settings.revision);
      await printData(invocation.io, (await data?.formatPage({}, changes)) ?? formatPage(table, changes, invocation.style));
      remaining -= changes.length;
      if (isLast) return { compacted, more: items.length > changes.length || nextPageToken !== '' };
    }
    // The last page has no token, and ends the loop.
    throw new Error('a listing ended without a last page');
  });
  if (data !== null) await printData(invocation.io, await data.formatEnd(end));
  else if (end.more) await printMessage(invocation.io, `There are older changes. To see them, increase --limit above ${limit}.`);
  else if (end.compacted) await printMessage(invocation.io, 'Older changes have been compacted.');
}

function formatPage(table: TableWriter, changes: readonly Change[], style: Style): string {
  if (changes.length === 0) return '';
  const rows = changes.map((change) => [
    String(change.revision),
    change.origin === undefined ? '' : cell(`${change.origin.region}:${change.origin.revision}`),
    formatTime(change.time),
    cell(change.principal),
    change.kind,
    changeSummary(change, style),
    cell(change.reason),
  ]);
  return table.formatRows(rows);
}

/** The error for a name without any change, even a compacted one. */
export function neverExistedError(environment: string, revision: number): CliError {
  const at = revision === 0 ? '' : ` at revision ${revision}`;
  const next =
    revision === 0
      ? "To list all environments, run 'env-cli list'"
      : `To list all changes, run 'env-cli history ${shellWord(environment)}'`;
  return new CliError(exitCodes.notFound, `environment ${oneLine(environment)} has never existed${at}. ${next}.`);
}
