import type { ChangeRequest, TemporaryValue } from '@env-cli/client';

import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatAge, formatTime } from '../../output/text.ts';
import { formatTargets } from '../../writing/request-text.ts';

const requestColumns: readonly Column[] = [
  { title: 'REQUEST', align: 'right' },
  { title: 'STATE' },
  { title: 'AUTHOR' },
  { title: 'SUBMITTED' },
  { title: 'RUNS', optional: true },
  { title: 'CHANGE', wraps: true },
  { title: 'REASON', optional: true, wraps: true },
];
const valueColumns: readonly Column[] = [
  { title: 'TEMPORARY VALUE' },
  { title: 'ENVIRONMENT' },
  { title: 'AUTHOR' },
  { title: 'ENDS' },
  { title: 'CANNOT RETURN, BECAUSE', optional: true, wraps: true },
];

/** `env-cli request list [SCOPE]`. */
export async function list(invocation: Invocation, scope: string, { all = false }: { readonly all?: boolean }): Promise<void> {
  const { io } = invocation;
  const [requests, temporaryValues]: [ChangeRequest[], TemporaryValue[]] = [[], []];
  await withClient(invocation, async (client) => {
    for await (const request of client.requests.list({ scope, closed: all })) requests.push(request);
    for await (const value of client.requests.temporaryValues({ scope })) temporaryValues.push(value);
  });
  if (await printAsData(invocation, { requests, temporaryValues })) return;
  const requestRows = requests.map((request) => {
    const { number, state, author, submitTime, runTime, reason } = request;
    return [number, state, author, formatAge(submitTime, io.now()), formatTime(runTime), formatTargets(request), reason].map(
      cell,
    );
  });
  const valueRows = temporaryValues.map(({ variable, environment, principal, endTime, problem }) =>
    [variable, environment, principal, formatTime(endTime), problem].map(cell),
  );
  if (requestRows.length === 0)
    await printMessage(io, all ? 'There are no requests.' : 'There are no open requests. For the others, add --all.');
  else await printData(io, formatTable(requestColumns, requestRows, invocation));
  if (valueRows.length > 0)
    await printData(io, `${requestRows.length === 0 ? '' : '\n'}${formatTable(valueColumns, valueRows, invocation)}`);
}
