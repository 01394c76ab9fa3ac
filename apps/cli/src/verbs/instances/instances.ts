import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, readOptions, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatAge, formatCount, oneLine } from '../../output/text.ts';
import { formatUnasked } from '../../writing/sent-text.ts';

const columns: readonly Column[] = [
  { title: 'PRINCIPAL' },
  { title: 'HOST' },
  { title: 'REVISION', align: 'right' },
  { title: 'STATE' },
  { title: 'SUBSCRIBED' },
  { title: 'LAST READ', optional: true },
];

/** `env-cli instances ENVIRONMENT`. */
export async function instances(invocation: Invocation, environment: string): Promise<void> {
  const { io } = invocation;
  invocation.attempt = { environment };
  const answer = await withClient(invocation, (client) => client.instances.list(environment, readOptions(invocation)));
  const { revision, instances: found, incomplete, region } = answer;
  // A mistyped name must not look like an environment without users.
  if (revision === 0 && found.length === 0)
    throw new CliError(exitCodes.notFound, `${environment} does not exist. Check the name.`);
  if (!(await printAsData(invocation, answer))) {
    const rows = found.map((instance) => [
      cell(instance.principal),
      cell(instance.host),
      instance.revision === 0 ? 'unknown' : String(instance.revision),
      revision === 0 ? '' : instance.revision < revision ? 'behind' : instance.partial ? 'partial' : 'current',
      instance.subscribed ? 'yes' : 'no',
      instance.readTime === null ? '' : formatAge(instance.readTime, io.now()),
    ]);
    if (rows.length > 0) await printData(io, formatTable(columns, rows, invocation));
    const where = region === '' ? '' : ` in the region ${oneLine(region)}`;
    const unasked = formatUnasked(answer.otherRegions);
    const current = found.filter((instance) => instance.revision >= revision).length;
    if (revision === 0) await printMessage(io, `${environment} does not exist.`);
    else if (found.length === 0) await printMessage(io, `No instance of ${environment} is known${where}.${unasked}`);
    else
      await printMessage(
        io,
        `Revision ${revision} was sent to ${current} of ${formatCount(found.length, 'instance')}${where}.${unasked}`,
      );
  }
  // A script must not take a part of the list for all of it.
  if (incomplete.length > 0)
    throw new CliError(exitCodes.unavailable, `the list is incomplete: ${oneLine(incomplete.join('; '))}. Try again later.`);
}
