import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import {
  type ChangeRequest,
  contentOfInput,
  withGuessedMark,
  getEnvironment,
  type Operation,
  templateText,
  type VariableInput,
  type WriteBody,
} from '@env-cli/environments';
import { readChangesAfter, VariableFinder, variableTypes } from '@env-cli/keyspace';
import { decodeUtf8, unreachable } from '@env-cli/support';
import {
  type Change,
  ChangeKind,
  ChangeSchema,
  LinksSchema,
  VariableChangeSchema,
  type VariableSchema,
  type VariableType,
} from '@env-cli/wire';

import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { storedTextOf } from '../../calls/secrets/secrets.ts';

type VariableOf = (input: VariableInput) => MessageInitShape<typeof VariableSchema>;

/** The write of an open request as `ChangeRequestsShowResponse.stored`. `reveals` tells for which environments it can contain secrets. */
export function storedChangesOf(
  snapshot: Snapshot,
  request: ChangeRequest,
  { operations }: WriteBody,
  reveals: (environment: string) => boolean,
): Change[] {
  return [...Map.groupBy(operations, ({ environment }) => environment)].map(([environment, own]) => {
    const change = create(ChangeSchema, { namespace: request.namespace, environment, kind: ChangeKind.UPDATED });
    const variableOf = variablesOf(snapshot, request, environment, reveals(environment));
    for (const operation of own) addOperation(change, operation, variableOf);
    const byName = new Map(change.variables.map((each) => [each.name, each]));
    change.variables = [...byName.keys()].toSorted().map((name) => byName.get(name)!);
    return change;
  });
}

function addOperation(change: Change, operation: Operation, variableOf: VariableOf): void {
  const add = (fields: MessageInitShape<typeof VariableChangeSchema>): void =>
    void change.variables.push(create(VariableChangeSchema, fields));
  if ('variables' in operation && operation.kind !== 'unset')
    for (const input of operation.variables) add({ name: input.name, after: variableOf(input) });
  switch (operation.kind) {
    case 'create':
      change.kind = ChangeKind.CREATED;
      for (const { key, value } of operation.labels) change.labelsAfter[key] = value;
      if (operation.description.length > 0) change.description = decodeUtf8(operation.description);
      return;
    case 'set':
    case 'replace':
      return;
    case 'unset':
      for (const name of operation.variables) add({ name, before: { name } });
      return;
    case 'label':
      for (const { key, value } of operation.set) change.labelsAfter[key] = value;
      for (const key of operation.remove) change.labelsBefore[key] = '';
      return;
    case 'describe':
      change.description = decodeUtf8(operation.description);
      return;
    case 'set-parents':
      change.linksAfter = create(LinksSchema, { grants: change.linksAfter?.grants ?? [], parents: [...operation.parents] });
      return;
    case 'link-grants': {
      const grants = operation.give.map(({ scope, variables }) => ({ scope, variables: [...variables] }));
      change.linksAfter = create(LinksSchema, { parents: change.linksAfter?.parents ?? [], grants });
      change.linksBefore = create(LinksSchema, { grants: operation.revoke.map((scope) => ({ scope })) });
      return;
    }
    case 'delete':
      change.kind = ChangeKind.DELETED;
      return;
    case 'restore':
      change.revision = BigInt(operation.revision);
      return;
    default:
      unreachable(operation);
  }
}

/** A value is withheld like a secret if its variable is one, or can have been one since the submission. */
function variablesOf(snapshot: Snapshot, request: ChangeRequest, environment: string, reveals: boolean): VariableOf {
  const { tables, secrets, progress, laterSecrets } = snapshot;
  const { namespace, submittedMs, targets } = request;
  const place = { namespace, name: environment };
  const found = getEnvironment(tables, { ...place, revision: null });
  const finder = found.kind === 'found' ? new VariableFinder(found.environment) : null;
  const [oldest] = readChangesAfter(tables, progress.floor, progress.revision, { rowsMax: 1, bytesMax: 1 }).changes;
  const hasHistory = progress.floor === 0 || (oldest !== undefined && oldest.head.modifyTimeMs < submittedMs);
  const hadSecrets = !hasHistory && targets.some((each) => each.environment === environment && each.needsReveal);
  return (input) => {
    const { name, type, comment, references, expireMs = 0 } = input;
    const present = finder?.find(name) ?? null;
    const wasSecret = laterSecrets.wasEverSecret(place, name);
    const secret =
      withGuessedMark(input, present).secret ?? (present === null ? wasSecret : (present.details?.template ?? present).secret);
    // The text of a template is as secret as its result, which is unknown.
    const isGuarded =
      secret || input.guess === 'public' || present?.secret === true || wasSecret || hadSecrets || references !== undefined;
    const content = isGuarded && !reveals ? null : contentOfInput(input);
    if (content !== null && isGuarded) snapshot.reveals.add(namespace, environment, progress.revision);
    const literal = content && storedTextOf(secrets, { namespace, environment }, content);
    const sources = [...new Set(references?.map((each) => each.environment))].filter(Boolean).toSorted();
    return {
      name,
      secret,
      ...(references === undefined
        ? literal && { value: decodeUtf8(literal), valueBytes: BigInt(literal.length) }
        : { template: { secret, sources, ...(literal && { text: templateText({ literal, references }) }) } }),
      ...(type !== null && type !== 'none' && { type: (variableTypes.indexOf(type) + 1) as VariableType }),
      ...(comment !== null && { comment: decodeUtf8(comment) }),
      ...(expireMs > 0 && { expireTime: timestampFromMs(expireMs) }),
    };
  };
}
