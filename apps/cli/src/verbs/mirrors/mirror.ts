import type { Mirror } from '@env-cli/client';
import { durationText, shellWord } from '@env-cli/support';

import { requireFilled } from '../../arguments/filled-argument.ts';
import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { readOptions, withClient, type Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { printAsData } from '../../output/data-output.ts';
import { cell, formatTable, type Column } from '../../output/table.ts';
import { formatCount } from '../../output/text.ts';
import { printWarnings } from '../../output/warnings.ts';
import { pauseWarnings } from '../../mirrors/mirror-warnings.ts';
import { formatScope } from '../../mirrors/scope.ts';
import { formatTarget } from '../../mirrors/target.ts';
import { formatStuckMirrors } from '../../mirrors/stuck-mirrors.ts';
import type { Style } from '../../output/style.ts';

const listColumns: readonly Column[] = [
  { title: 'NAME' },
  { title: 'TARGET', wraps: true },
  { title: 'SCOPE' },
  { title: 'SELECTOR', optional: true, wraps: true },
  { title: 'VARIABLES', optional: true },
  { title: 'WITHDRAWAL' },
  { title: 'DRIFT' },
  { title: 'BRAKE', align: 'right' },
  { title: 'SCAN', optional: true },
  { title: 'REGIONS', optional: true },
  { title: 'STATE', optional: true },
];

const planColumns: readonly Column[] = [
  { title: 'ENVIRONMENT' },
  { title: 'KEY', wraps: true },
  { title: 'ACTION' },
  { title: 'BYTES', align: 'right' },
  { title: 'NOTE', optional: true, wraps: true },
];

/** `env-cli mirror retry NAME [ENVIRONMENT]`. */
export async function retry(invocation: Invocation, name: string, environment: string | undefined): Promise<void> {
  requireFilled('the environment', environment, 'To retry all failed environments, omit it');
  const options = environment === undefined ? {} : { environment };
  const response = await withClient(invocation, (client) => client.mirrors.retry(name, options));
  const what = environment === undefined ? 'all failed environments' : environment;
  await confirm(
    invocation,
    response,
    response.changed ? `Mirror ${name} retries ${what}.` : 'There is no failed delivery to retry.',
  );
}

/** `env-cli mirror bind NAME ENVIRONMENT`. */
export async function bind(invocation: Invocation, name: string, environment: string): Promise<void> {
  const response = await withClient(invocation, (client) => client.mirrors.bind(name, environment));
  const next = `To see the result, run 'env-cli mirror status ${shellWord(name)}'.`;
  await confirm(invocation, response, `Mirror ${name} now delivers ${environment} to its target. ${next}`);
}

/** `env-cli mirror take-back NAME`. */
export async function takeBack(invocation: Invocation, name: string): Promise<void> {
  const response = await withClient(invocation, (client) => client.mirrors.takeBack(name));
  const next = `Keep the restored cluster stopped. To wait for the target, run 'env-cli mirror wait ${shellWord(name)}'.`;
  await confirm(invocation, response, `Mirror ${name} delivers all environments again. ${next}`);
}

/** `env-cli mirror forget NAME`. */
export async function forget(invocation: Invocation, name: string): Promise<void> {
  const response = await withClient(invocation, (client) => client.mirrors.forget(name));
  const result = response.changed
    ? 'no longer reports its abandoned environments. Their old values remain at the target'
    : 'has no abandoned environment';
  await confirm(invocation, response, `Mirror ${name} ${result}.`);
}

/** `env-cli mirror pause NAME`. */
export async function pause(invocation: Invocation, name: string): Promise<void> {
  const response = await withClient(invocation, (client) => client.mirrors.pause(name));
  await confirm(
    invocation,
    response,
    `Mirror ${name} is paused. New changes are delivered after 'env-cli mirror resume ${shellWord(name)}'.`,
  );
  await printWarnings(invocation.io, pauseWarnings(response.mirror));
}

/** `env-cli mirror resume NAME`. */
export async function resume(invocation: Invocation, name: string): Promise<void> {
  const response = await withClient(invocation, (client) => client.mirrors.resume(name));
  await confirm(invocation, response, `Mirror ${name} has resumed its deliveries.`);
}

/** `env-cli mirror list`. */
export async function list(invocation: Invocation): Promise<void> {
  const response = await withClient(invocation, (client) => client.mirrors.list(readOptions(invocation)));
  if (await printAsData(invocation, response)) return;
  const rows = response.mirrors.map((mirror) => [
    cell(mirror.name),
    cell(formatTarget(mirror)),
    cell(formatScope(mirror)),
    cell(mirror.selector),
    mirror.variables ?? '',
    mirror.withdrawal,
    mirror.drift,
    `${mirror.deleteBrakePercent} %`,
    mirror.scanIntervalMs === undefined ? '' : durationText(mirror.scanIntervalMs),
    mirror.regions ?? '',
    formatMirrorState(mirror, invocation.style),
  ]);
  if (rows.length > 0) await printData(invocation.io, formatTable(listColumns, rows, invocation));
  else
    await printMessage(
      invocation.io,
      `Namespace ${invocation.settings.namespace} has no mirror. To create one, run 'env-cli mirror create NAME --file DIRECTORY --scope SCOPE'.`,
    );
}

/** Formats the state of a mirror. Empty if all deliveries have succeeded. */
function formatMirrorState(mirror: Mirror, style: Style): string {
  const { deleting, paused, standby, missingRight, pendingCount, failedCount, abandonedCount, fenced, behind } = mirror;
  return [
    ...(deleting ? [style.yellow('deleting')] : []),
    ...(paused ? [style.yellow('paused')] : []),
    ...(standby ? ['standby'] : []),
    ...(missingRight === '' ? [] : [style.red('owner lacks a right')]),
    ...(fenced ? [style.red('fenced')] : []),
    ...(abandonedCount ? [style.red(`${abandonedCount} abandoned`)] : []),
    ...(behind ? [style.yellow('behind')] : []),
    ...(failedCount > 0 ? [style.red(`${failedCount} failed`)] : []),
    ...(pendingCount > 0 ? [style.yellow(`${pendingCount} pending`)] : []),
  ].join(', ');
}

/** `env-cli mirror plan NAME [ENVIRONMENT]`. */
export async function plan(invocation: Invocation, name: string, environment: string | undefined): Promise<void> {
  const response = await withClient(invocation, (client) =>
    client.mirrors.plan(name, environment === undefined ? {} : { environment }),
  );
  if (await printAsData(invocation, response)) return;
  const rows = response.items.map(({ environment: of, key, action, valueBytes, note }) => [
    cell(of),
    cell(key),
    action,
    String(valueBytes),
    cell(note),
  ]);
  if (rows.length > 0) await printData(invocation.io, formatTable(planColumns, rows, invocation));
  const changes = response.items.filter(({ action }) => action !== 'unchanged').length;
  await printMessage(
    invocation.io,
    `A delivery would change ${changes} of ${formatCount(response.items.length, 'key')}. Nothing was written.`,
  );
  if (response.truncated)
    await printMessage(
      invocation.io,
      'The plan contains only the first 100 environments. To see the plan of another environment, add its name.',
    );
}

/** `env-cli mirror wait [NAME…]`. The exit code is 5 after a timeout. It is 1, without waiting, if a mirror needs an operator. */
export async function wait(
  invocation: Invocation,
  names: readonly string[],
  { atRevision = 0 }: { readonly atRevision?: number },
): Promise<void> {
  const response = await withClient(invocation, (client) =>
    client.mirrors.wait({ names, revision: atRevision, timeoutMs: invocation.settings.timeoutMs }),
  );
  const isData = await printAsData(invocation, response);
  const what = atRevision === 0 ? 'the newest revision' : `revision ${atRevision}`;
  if (response.stuck.length > 0) {
    throw new CliError(exitCodes.refused, `not all mirrors have delivered ${what}. ${formatStuckMirrors(response.stuck)}`);
  }
  if (response.behind.length > 0) {
    const which = response.behind.join(', ');
    throw new CliError(
      exitCodes.unavailable,
      `mirrors did not deliver ${what} within ${invocation.settings.timeoutMs / 1000} s: ${which}. To see the reason, run 'env-cli mirror status ${shellWord(response.behind[0]!)}'.`,
    );
  }
  const { standby } = response;
  const subject =
    standby === undefined ? 'All' : `Not checked, because they deliver at the home: ${standby.join(', ')}. All other`;
  if (!isData) await printMessage(invocation.io, `${subject} mirrors have delivered ${what}.`);
}

async function confirm(invocation: Invocation, response: unknown, sentence: string): Promise<void> {
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, sentence);
}
