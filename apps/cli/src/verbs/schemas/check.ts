import { oneLine } from '@env-cli/support';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, readOptions, withClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { PagedOutput } from '../../output/paged-output.ts';
import type { Column } from '../../output/table.ts';
import { formatCount } from '../../output/text.ts';
import { wrongSlashWarnings } from '../../writing/scope-warnings.ts';

const columns: readonly Column[] = [
  { title: 'ENVIRONMENT' },
  { title: 'VARIABLE' },
  { title: 'KIND' },
  { title: 'SCHEMA' },
  { title: 'PROBLEM', wraps: true },
];

/** `env-cli check [SCOPE]`. Returns the exit code. */
export async function check(
  invocation: Invocation,
  scope: string,
  { strict = false }: { readonly strict?: boolean },
): Promise<number> {
  const output = new PagedOutput(invocation, 'findings', columns);
  const counts = { checked: 0, problems: 0, warnings: 0 };
  const remote = new Set<string>();
  const scopeWarnings = await withClient(invocation, async (client) => {
    for await (const { items, doubts, checked, remotePrefixes } of client.schemas
      .check({ ...readOptions(invocation), scope })
      .pages()) {
      counts.checked += checked;
      for (const prefix of remotePrefixes) remote.add(prefix);
      for (const { kind } of items) counts[kind === 'expiring' || kind === 'age-unknown' ? 'warnings' : 'problems']++;
      counts.warnings += doubts.length;
      await output.print([...items, ...doubts], ({ environment, variable, kind, policy, problem }) => [
        environment,
        variable,
        kind,
        policy,
        problem,
      ]);
    }
    return await wrongSlashWarnings(client, scope, readOptions(invocation));
  });
  counts.warnings += remote.size + scopeWarnings.length;
  await output.end(counts);
  for (const warning of scopeWarnings) await printMessage(invocation.io, warning);
  for (const prefix of remote)
    await printMessage(
      invocation.io,
      oneLine(`The check of ${prefix} is incomplete, because it has a home in another region. Check it there too.`),
    );
  const { checked, problems, warnings } = counts;
  // A mistyped scope or a missing right must not pass in CI.
  if (checked === 0) {
    const next = /[^/]$/.test(scope) ? `For a folder, write ${scope}/` : "To list all environments, run 'env-cli list'";
    throw new CliError(exitCodes.notFound, `the scope has no environment that you can read. ${next}.`);
  }
  if (invocation.output === 'table')
    await printMessage(
      invocation.io,
      `${formatCount(checked, 'environment')}: ${formatCount(problems, 'problem')}, ${formatCount(warnings, 'warning')}.`,
    );
  return problems > 0 || (strict && warnings > 0) ? exitCodes.refused : exitCodes.ok;
}
