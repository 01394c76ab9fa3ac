import { isDeepStrictEqual } from 'node:util';

import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { isInherited, linkGrantsOf, parentsOf, templateText } from '@env-cli/environments';
import { PropertySection, VariableFinder, variableTypes } from '@env-cli/keyspace';
import { type Conflict, descriptionKey, type Federation, isVariableKey, placedAt, selects, standingOf } from '@env-cli/regions';
import { decodeUtf8, shellWord } from '@env-cli/support';
import {
  type OperationSchema,
  type RegionsTakeConflictRequest,
  type VariableType,
  type VariableUpdate,
  VariableUpdateSchema,
  type WriteRequest,
  WriteRequestSchema,
} from '@env-cli/wire';

import { invalid, Refused } from '../../../calls/errors/refusal.ts';
import { variableName } from '../../../calls/requests/requested-names.ts';
import { labelsOf } from '../../../calls/responses/environment-writer.ts';
import { type Secrets, storedTextOf } from '../../../calls/secrets/secrets.ts';
import { descriptionOf } from './conflict-response.ts';
import type { LostState } from './lost-state.ts';

type Action = NonNullable<MessageInitShape<typeof OperationSchema>['action']>;

/** Refuses a conflict whose write would only create a local environment, while another region has the present state. */
export function requireWayToHome(federation: Federation, conflict: Conflict): void {
  const { namespace, name } = conflict;
  if (standingOf(federation) === 'removed')
    throw new Refused({
      code: 'region-not-ready',
      problem:
        `this region was removed from its federation, so the home of ${name} would not get the write. ` +
        `Run \`env-cli region add ${shellWord(federation.name)} HOST:PORT\` in another region, and take the conflict then`,
      namesNextStep: true,
    });
  if (placedAt(federation, namespace, name) !== null) return;
  const [last] = federation.placements
    .filter((placement) => placement.namespace === namespace && selects(placement, name))
    .toSorted((a, b) => b.tenure.epoch - a.tenure.epoch);
  if (last === undefined || last.tenure.homeName === federation.name) return;
  throw new Refused({
    code: 'region-not-ready',
    problem:
      `the placement ${last.prefix} is not in effect here, so the region ${last.tenure.homeName} would not get the write. ` +
      `Read the values with \`env-cli conflicts show ${conflictWords(conflict)} --reveal\`, write them there, and dismiss the conflict`,
    namesNextStep: true,
  });
}

/** The error for a conflict that was written, but perhaps not dismissed. */
export function undismissed(conflict: Conflict): Refused {
  return new Refused({
    code: 'outcome-unknown',
    problem:
      `the lost state of ${conflict.name} was written, but its conflict can still be listed. ` +
      `If it is, run \`env-cli conflicts dismiss ${conflictWords(conflict)}\``,
  });
}

function conflictWords({ namespace, name, revision }: Conflict): string {
  return `${shellWord(`${name}@${revision}`)} -n ${shellWord(namespace)}`;
}

/** The write that brings back a lost state, or some of its variables. */
export function conflictWrite(
  state: LostState,
  secrets: Secrets,
  { variables, reason, presentRevision }: RegionsTakeConflictRequest,
): WriteRequest {
  const { namespace, name: environment, origin } = state.conflict;
  const { remoteHome } = state;
  if (remoteHome !== null && presentRevision !== undefined)
    throw invalid('present_revision', 'must be absent, because this region has no current copy of the environment');
  const updates = updatesOf(state, secrets);
  const actions = variables.length === 0 ? wholeState(state, updates) : chosenVariables(state, updates, variables);
  return create(WriteRequestSchema, {
    namespace,
    operations: actions.map((action) => ({ environment, action })),
    conditions:
      presentRevision === undefined ? [] : [{ environment, demand: { case: 'modifyRevision', value: presentRevision } }],
    ...(remoteHome !== null && { home: remoteHome }),
    reason: reason || `take the lost write ${origin.regionName}:${origin.revision}`,
  });
}

function updatesOf(
  { conflict: { namespace, name: environment, environment: lost }, present, isLaterSecret }: LostState,
  secrets: Secrets,
): VariableUpdate[] {
  const updates: VariableUpdate[] = [];
  const finder = present && new VariableFinder(present);
  for (const cursor = lost?.variables(); cursor?.next();) {
    if (isInherited(cursor, environment)) continue;
    const { template, expireMs = 0 } = cursor.details ?? {};
    const literal = storedTextOf(secrets, { namespace, environment }, cursor.variable());
    const isSecret = cursor.secret ? (template?.secret ?? true) : isLaterSecret(cursor);
    const hasExpiry = expireMs > 0 || Boolean(finder?.find(cursor.name)?.details?.expireMs);
    updates.push(
      create(VariableUpdateSchema, {
        name: cursor.name,
        ...(template ? { template: templateText({ ...template, literal }) } : { value: decodeUtf8(literal) }),
        ...(hasExpiry && { expireTime: timestampFromMs(expireMs) }),
        // Never false: the home keeps a mark that this region does not know yet.
        ...(isSecret && { secret: true }),
        type: (cursor.type === null ? 0 : variableTypes.indexOf(cursor.type) + 1) as VariableType,
        comment: decodeUtf8(cursor.comment),
      }),
    );
  }
  return updates;
}

function wholeState({ conflict: { environment: lost, lostKeys }, present }: LostState, variables: VariableUpdate[]): Action[] {
  if (lost === null) return [{ case: 'delete', value: {} }];
  const [before, after] = [labelsOf(present), labelsOf(lost)];
  // A label that a mirror selects by needs the right `reveal`, so equal labels are left out.
  const set = Object.entries(after).filter(([key, value]) => before[key] !== value);
  const remove = Object.keys(before).filter((key) => !Object.hasOwn(after, key));
  // A write to other registers of a shared environment would settle their conflicts too.
  const absent = new Set(lostKeys?.filter(isVariableKey));
  const named = variables.filter(({ name }) => absent.delete(name));
  const actions: Action[] = [];
  if (lostKeys === undefined || present === null)
    actions.push({ case: 'replace', value: { variables, createIfAbsent: true, definition: true } });
  else if (named.length > 0) actions.push({ case: 'set', value: { variables: named, createIfAbsent: true } });
  if (absent.size > 0) actions.push({ case: 'unset', value: { names: [...absent] } });
  if (lostKeys?.includes(descriptionKey) ?? true) actions.push({ case: 'describe', value: { description: descriptionOf(lost) } });
  if (set.length + remove.length > 0) actions.push({ case: 'label', value: { set: Object.fromEntries(set), remove } });
  return [...actions, ...linkActions(present?.properties ?? PropertySection.none, lost.properties)];
}

/** Parents and link grants need further rights, so equal ones are left out. */
function linkActions(present: PropertySection, lost: PropertySection): Action[] {
  const actions: Action[] = [];
  const parents = parentsOf(lost);
  const give = linkGrantsOf(lost).map(({ scope, variables }) => ({ scope, variables: [...variables] }));
  if (!isDeepStrictEqual(parents, parentsOf(present))) actions.push({ case: 'setParents', value: { parents } });
  if (!isDeepStrictEqual(give, linkGrantsOf(present))) actions.push({ case: 'linkGrants', value: { give, replace: true } });
  return actions;
}

function chosenVariables({ present }: LostState, updates: readonly VariableUpdate[], names: readonly string[]): Action[] {
  const absent = new Set(names.map((name, at) => variableName(name, `variables[${at}]`)));
  const variables = updates.filter(({ name }) => absent.delete(name));
  const finder = present && new VariableFinder(present);
  const unknown = names.findIndex((name) => absent.has(name) && !finder?.find(name));
  if (unknown !== -1) throw invalid(`variables[${unknown}]`, 'is neither in the lost state nor in the present one');
  const actions: Action[] = [];
  if (variables.length > 0) actions.push({ case: 'set', value: { variables, createIfAbsent: true } });
  if (absent.size > 0) actions.push({ case: 'unset', value: { names: [...absent] } });
  return actions;
}
