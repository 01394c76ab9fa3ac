import { requireFilled } from '../../arguments/filled-argument.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { pendingHomeLines } from '../../output/pending-homes.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { oneLine } from '../../output/text.ts';
import { changeOptions, printChange } from './federation-change.ts';
import { copiesMessage, formatStatus } from './status-tables.ts';

const columns: readonly Column[] = [
  { title: 'REGION' },
  { title: 'JURISDICTIONS', optional: true },
  { title: 'ADDRESSES', optional: true, wraps: true },
  { title: 'NOTE' },
];
const checkCommand = 'env-cli region status';

/** `env-cli region list`. */
export async function list(invocation: Invocation): Promise<void> {
  const response = await withClient(invocation, (client) => client.regions.list());
  if (await printAsData(invocation, response)) return;
  const rows = response.regions.map(({ name, jurisdictions, addresses }) =>
    [name, jurisdictions.join(','), addresses.join(' '), name === response.region ? 'this region' : ''].map(cell),
  );
  if (rows.length === 0)
    await printMessage(invocation.io, 'This cluster belongs to no federation. See docs/regions/federation.md.');
  else await printData(invocation.io, formatTable(columns, rows, invocation));
}

/** `env-cli region status [PREFIX]`. */
export async function status(invocation: Invocation, prefix: string | undefined): Promise<void> {
  requireFilled('the prefix', prefix, 'Omit it to show all placements');
  const response = await withClient(invocation, (client) => client.regions.status({ prefix: prefix ?? '' }));
  if (!(await printAsData(invocation, response))) await printData(invocation.io, formatStatus(response, invocation));
}

/** `env-cli region add NAME ADDRESS...`. */
export async function add(invocation: Invocation, name: string, given: readonly string[], force: boolean): Promise<void> {
  const addresses = given.flatMap((each) => each.split(','));
  invocation.attempt = { checkCommand };
  const response = await withClient(invocation, (client) =>
    client.regions.add(name, addresses, { ...changeOptions(invocation), force }),
  );
  await printChange(invocation, response, `${name} is a region of the federation. '${checkCommand}' shows its copies.`);
  for (const line of pendingHomeLines(name, response)) await printMessage(invocation.io, line);
}

/** `env-cli region remove NAME`. */
export async function remove(invocation: Invocation, name: string): Promise<void> {
  invocation.attempt = { checkCommand };
  const response = await withClient(invocation, (client) => client.regions.remove(name, changeOptions(invocation)));
  await printChange(
    invocation,
    response,
    `${name} was removed. It deletes its copies when it learns of this. Its history and its backups keep them.\nIf it has mirrors, check their targets: --wait mirrored no longer notices old values there.`,
  );
}

/** `env-cli region rejoin`. */
export async function rejoin(invocation: Invocation, alone: boolean): Promise<void> {
  invocation.attempt = { checkCommand };
  await withClient(invocation, async ({ regions }) => {
    const before = await regions.status();
    const isRestored = before.alarms.some(({ kind, region }) => kind === 'restored' && region === before.region);
    if (isRestored && before.placements.length > 0)
      await printMessage(invocation.io, `Before the rejoin:\n${copiesMessage(before, invocation)}`);
    const response = await regions.rejoin({ ...changeOptions(invocation), alone });
    await printChange(
      invocation,
      response,
      `${oneLine(before.region)} has rejoined, with the newest state that it could reach. Check '${checkCommand}'.`,
    );
    const silent = oneLine(before.regions.flatMap(({ name, reached }) => (reached ? [] : name)).join(', '));
    if (alone && silent !== '')
      await printMessage(
        invocation.io,
        `Warning: ${silent} did not respond, and can have newer writes. They become conflicts there, so run 'env-cli conflicts list' there later.`,
      );
  });
}
