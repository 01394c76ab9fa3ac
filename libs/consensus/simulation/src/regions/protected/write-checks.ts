import { isDeepStrictEqual } from 'node:util';

import { nextDue, readFrozen, readIntegrity } from '@env-cli/environments';

import type { Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import { demand } from '../invariants.ts';
import {
  type Change,
  namesOf,
  type Observed,
  acceptsWrites,
  protectionsOf,
  type RegionModel,
  staysHome,
  strengthOf,
} from './region-model.ts';

/** Checks that a protected environment changes only in the permitted ways. Requests and reverts have further checks. */
export function checkWrites(observed: Observed): void {
  checkWriteByName(observed);
  for (const change of observed.changes)
    if (staysHome(observed, change.name) && protectionsOf(observed.model, [change.name]).length > 0)
      checkChange(observed, change);
}

/** Checks nothing while a propagation is pending. */
export function checkThawed(cluster: Cluster, model: RegionModel): void {
  if (nextDue(cluster.first.tables) !== null) return;
  for (const name of model.views.keys()) {
    const frozen = acceptsWrites(cluster, name) ? readFrozen(cluster.first.tables, namespace, name) : null;
    if (frozen?.code !== 'source-unprotected') continue;
    const isWeaker = strengthOf(model, frozen.source) < strengthOf(model, name);
    demand(isWeaker, 'a protection of its source thaws a dependent', `${name} in ${cluster.name}`);
  }
}

function checkWriteByName({ cluster, body, principal, result, model, count }: Observed): void {
  if (body.kind !== 'write') return;
  const protections = protectionsOf(model, namesOf(body));
  const cause = body.options?.cause;
  const what = `${namesOf(body).join()} by ${principal} in ${cluster.name}`;
  let way: string | null = null;
  if (body.operations.every((each) => each.kind === 'link-grants' && each.give.length === 0)) way = 'revocation';
  else if (cause !== 'import' && protections.every(({ exempt }) => exempt.includes(principal))) way = 'exempt write';
  else if (cause === 'emergency') way = 'emergency';
  const isPermitted = way !== null || protections.length === 0;
  if (result.kind === 'refused') {
    if (result.refusal.code !== 'protected') return;
    demand(!isPermitted, 'a protection refuses no permitted write', what);
    return count(cause === 'import' ? 'refused import' : 'refused write');
  }
  demand(isPermitted, 'a write that names a protected environment is refused', `${what} is ${result.kind}`);
  if (protections.length === 0) return;
  count(way!);
  const hasAlarm = (): boolean => readIntegrity(cluster.first.tables).alarms.some(({ kind }) => kind === 'emergency-write');
  demand(way !== 'emergency' || hasAlarm(), 'an emergency raises an alarm', what);
}

function checkChange({ cluster, body, write, model, count }: Observed, { name, before, after }: Change): void {
  const what = `${name} by ${body.kind} in ${cluster.name}`;
  const isNamed = body.kind === 'revert' ? body.environment === name : write !== null && namesOf(write).includes(name);
  demand(
    isNamed || isDeepStrictEqual([before?.own, before?.parents], [after?.own, after?.parents]),
    'a protected definition changes only by a write that names it',
    what,
  );
  if (after === null || after.inherited.every((text) => before?.inherited.includes(text))) return;
  count('change from a source');
  demand(
    after.parents.every((parent) => strengthOf(model, parent) >= strengthOf(model, name)),
    'a protected environment takes values only from protected sources',
    what,
  );
}
