import { blockCommandOf, formatShare, heavyCallerFindings } from '@env-cli/doctor';

import { exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatSize, oneLine } from '../../output/text.ts';
import { connectionFlagsOf } from '../../settings/connection-flags.ts';

const columns: readonly Column[] = [
  { title: 'CALLER', wraps: true },
  ...['TIME', 'CALLS/S', 'CONNECTIONS', 'WRITTEN'].map((title): Column => ({ title, align: 'right' })),
  { title: 'ADDED', align: 'right', optional: true },
];

/** `env-cli cluster status --callers`. Returns the exit code. */
export async function callers(invocation: Invocation): Promise<number> {
  const { io, style, settings } = invocation;
  const response = await withClient(invocation, (client) => client.cluster.callers());
  if (await printAsData(invocation, response)) return exitCodes.ok;
  const rows = response.callers.map(({ name, timeShare, callsPerSecond, connections, writtenBytes, addedBytes }) => [
    cell(name),
    formatShare(timeShare),
    callsPerSecond.toFixed(1),
    String(connections),
    formatSize(writtenBytes),
    addedBytes === 0 ? '' : formatSize(addedBytes),
  ]);
  await printData(io, formatTable(columns, rows, invocation));
  await printMessage(
    io,
    'TIME is the highest share of one member. TIME and CALLS/S cover about 10 s, and WRITTEN about an hour.',
  );
  const warn = (message: string): Promise<void> => printMessage(io, `${style.yellow('Warning')}: ${oneLine(message)}`);
  for (const { memberId, error } of response.uncountedMembers)
    await warn(`The callers of member ${memberId} are missing: ${error}.`);
  for (const caller of response.callers.filter(({ heavyIn }) => heavyIn.length > 0)) {
    for (const { message } of heavyCallerFindings(caller)) await warn(message);
    const command = blockCommandOf(caller);
    if (command !== null) await printMessage(io, `To block it, run '${command}${connectionFlagsOf(settings)}'.`);
  }
  return exitCodes.ok;
}
