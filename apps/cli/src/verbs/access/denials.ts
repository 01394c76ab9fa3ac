import type { Client, Denial } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { smallestRoles } from '../../errors/smallest-roles.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { isClusterRight } from './roles.ts';
import { scopeArguments } from './scope.ts';

const columns: readonly Column[] = [
  { title: 'PRINCIPAL' },
  { title: 'RIGHT' },
  { title: 'NAMESPACE' },
  { title: 'ENVIRONMENTS', wraps: true },
  { title: 'REQUESTS', align: 'right' },
  { title: 'LAST' },
  { title: 'RESULT' },
];

/** The denials of all members. */
export interface ClusterDenials {
  /** The newest first. */
  readonly denials: readonly Denial[];
  /** The members that did not respond, with the cause. */
  readonly unreached: readonly { readonly memberId: number; readonly error: string }[];
}

/** `env-cli access denials`. */
export async function denials(invocation: Invocation): Promise<void> {
  const found = await withClient(invocation, denialsOfCluster);
  if (await printAsData(invocation, found)) return;
  for (const { memberId, error } of found.unreached)
    await printMessage(invocation.io, `Member ${memberId} did not report its denials: ${oneLine(error)}.`);
  if (found.denials.length === 0) {
    await printMessage(invocation.io, 'No request was denied since the members started.');
    return;
  }
  const rows = found.denials.map((denial) => [
    cell(denial.principal),
    denial.verb,
    cell(denial.namespace),
    denial.environment === '' ? '*' : cell(denial.environment),
    String(denial.count),
    formatTime(denial.lastTime),
    denial.granted
      ? 'allowed by now'
      : denial.dryRun
        ? invocation.style.yellow('would be denied')
        : invocation.style.red('denied'),
  ]);
  await printData(invocation.io, formatTable(columns, rows, invocation));
  const proposal = proposalFor(found.denials);
  if (proposal !== null)
    await printMessage(invocation.io, `To allow the requests of ${oneLine(proposal.principal)}, run '${proposal.command}'.`);
}

/** Asks every member. Equal denials of several members are counted together. */
export async function denialsOfCluster({ access }: Client): Promise<ClusterDenials> {
  const found = await access.denialsOfAll();
  const byKey = new Map<string, Denial>();
  for (const denial of found.denials) merge(byKey, denial);
  return { denials: [...byKey.values()].toSorted((a, b) => timeOf(b) - timeOf(a)), unreached: found.unreached };
}

function timeOf({ lastTime }: Denial): number {
  return lastTime?.getTime() ?? 0;
}

function merge(byKey: Map<string, Denial>, denial: Denial): void {
  const { principal, verb, namespace, environment, dryRun } = denial;
  const key = [principal, verb, namespace, environment, dryRun].join('\0');
  const other = byKey.get(key);
  if (other === undefined) {
    byKey.set(key, denial);
    return;
  }
  const [older, newer] = timeOf(other) < timeOf(denial) ? [other, denial] : [denial, other];
  byKey.set(key, { ...newer, count: older.count + newer.count, granted: older.granted && newer.granted });
}

/** The form of a scope. No other text of a denial may reach a proposed command. */
const scopePattern = /^(?:[a-z0-9][a-z0-9._/-]*)?$/;

/**
 * The command that gives the first missing right with the smallest role. Null if there is none to propose. Any user can cause a denial,
 * so it never proposes the role `admin`, a maintainer of a whole namespace, or the environments of all namespaces.
 */
export function proposalFor(all: readonly Denial[]): { readonly principal: string; readonly command: string } | null {
  const missing = all.find(
    ({ granted, verb, namespace, environment, principal }) =>
      !granted &&
      (namespace !== '*' || isClusterRight(verb)) &&
      smallestRoles[verb] !== 'admin' &&
      (smallestRoles[verb] !== 'maintainer' || environment !== '') &&
      scopePattern.test(environment) &&
      !principal.startsWith('-'),
  );
  if (missing === undefined) return null;
  const { principal, verb, namespace, environment: environments } = missing;
  const role = smallestRoles[verb];
  const scope = scopeArguments({ subject: principal, role, namespace, environments });
  return { principal, command: `env-cli access grant ${shellWord(principal)} ${role}${scope}` };
}
