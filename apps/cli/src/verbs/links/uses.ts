import { assertOnlyNames } from '../../arguments/assignments.ts';
import { CliError, exitCodes, usageError } from '../../errors/cli-error.ts';
import { type Invocation, readOptions, withClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { PagedOutput } from '../../output/paged-output.ts';
import type { Column } from '../../output/table.ts';
import { formatCount } from '../../output/text.ts';

const columns: readonly Column[] = [
  { title: 'ENVIRONMENT' },
  { title: 'VARIABLES', wraps: true },
  { title: 'STATE' },
  { title: 'MIRRORS', wraps: true },
];
const pageSize = 1000;

interface Selection {
  readonly variable: string;
  readonly copies: boolean;
}

/** `env-cli uses SOURCE [VARIABLE]`. */
export async function uses(invocation: Invocation, source: string, selection: Selection): Promise<void> {
  const { variable, copies } = selection;
  assertOnlyNames('uses', [variable]);
  if (copies && variable === '') throw usageError('--copies needs the name of a secret after the source');
  invocation.attempt = { environment: source };
  const output = new PagedOutput(invocation, 'uses', columns);
  let hidden = 0;
  let isFound = false;
  await withClient(invocation, async ({ links }) => {
    const options = { ...readOptions(invocation), ...selection, contained: copies, pageSize };
    for await (const page of links.uses(source, options).pages()) {
      hidden += page.hidden;
      isFound ||=
        hidden > 0 || page.items.some(({ state, variables }) => state !== 'source' || variable === '' || variables.length > 0);
      await output.print(page.items, ({ environment, variables, state, mirrors }) => [
        environment,
        variables.join(' '),
        state,
        mirrors.map(({ mirror, delivered }) => `${mirror}: ${delivered ? 'delivered' : 'behind'}`).join(', '),
      ]);
    }
  });
  await output.end({ hidden });
  if (hidden > 0) await printMessage(invocation.io, `Your rights hide ${formatCount(hidden, 'further dependent')}.`);
  // A mistyped name must not look like a secret that is safe to retire.
  if (!isFound)
    throw new CliError(
      exitCodes.notFound,
      `${variable === '' ? source : `${variable} in ${source}`} does not exist. Check the name.`,
    );
  if (copies)
    await printMessage(
      invocation.io,
      'The search covers only the environments of this namespace whose secrets you may read, and finds no copy in base64.',
    );
}
