import { linksOf } from '@env-cli/environments';
import {
  type ChangeReader,
  environmentKeyBytes,
  type EnvironmentReader,
  type PropertySection,
  type ReadTables,
  type VariableContent,
} from '@env-cli/keyspace';
import { type CopyProblem, type Federation, type KnownPlacement, type Origin, originOf } from '@env-cli/regions';
import { decodeUtf8 } from '@env-cli/support';

import type { RequestOf, SentChange, SentVariable } from '../messages.ts';
import type { RegionKeys } from '../ports.ts';

/** Ends a feed before a change that the receiver cannot take. Nothing is skipped. */
export class FeedStop extends Error {
  readonly id: number;
  readonly problem: CopyProblem;

  constructor(id: number, problem: CopyProblem) {
    super(problem);
    this.id = id;
    this.problem = problem;
  }
}

export interface Sending {
  readonly tables: ReadTables;
  readonly federation: Federation;
  readonly keys: RegionKeys;
  readonly receiver: Pick<RequestOf<'feed'>, 'featureLevel' | 'keys'>;
}

/** The size of a change without its texts, labels and variables. */
const headBytes = 128;

/** Converts a row of the change log. Throws {@link FeedStop}. */
export function sentChange(sending: Sending, placement: KnownPlacement, change: ChangeReader): SentChange {
  const { federation, tables } = sending;
  const { kind, name, head, before, reason, descriptionAfter } = change;
  const links = sentLinks(sending, placement, change.propertiesAfter);
  const variables: SentVariable[] = [];
  const removed: string[] = [];
  let bytes = headBytes + name.length + reason.length + descriptionAfter.length + change.labelBytesAfter.length;
  if (links !== undefined) bytes += change.propertiesAfter.lengthBytes;
  for (const { name: variable, after } of change.variableChanges()) {
    if (after !== null) variables.push(sentVariable(sending, placement, name, after.variable()));
    else if (kind === 'updated') removed.push(variable);
    bytes += after === null ? variable.length : after.end - after.start;
  }
  const originAt = ({ modifyRevision, modifyTimeMs }: ChangeReader['head'], properties: PropertySection): Origin =>
    originOf(federation, placement, { modifyRevision, modifyTimeMs, properties });
  const replaced = before && originAt(before, change.propertiesBefore);
  const row = kind === 'updated' ? tables.get('environments', environmentKeyBytes(placement.namespace, name)) : undefined;
  return {
    placement: placement.id,
    name,
    kind: kind === 'created' ? 'whole' : kind,
    origin: originAt(head, change.propertiesAfter),
    replaces: replaced && { region: replaced.region, revision: replaced.revision },
    version: head.version,
    principal: head.modifiedBy,
    reason: decodeUtf8(reason),
    labels: change.labelsAfter(),
    description: decodeUtf8(descriptionAfter),
    variables,
    removed,
    ...(links && { links }),
    bytes,
    environmentBytes: row?.length ?? change.lengthBytes,
  };
}

/** Converts an environment for a fill. Throws {@link FeedStop}. */
export function sentState(sending: Sending, placement: KnownPlacement, environment: EnvironmentReader): SentChange {
  const { name, lengthBytes } = environment;
  const links = sentLinks(sending, placement, environment.properties);
  const variables: SentVariable[] = [];
  for (const cursor = environment.variables(); cursor.next();)
    variables.push(sentVariable(sending, placement, name, cursor.variable()));
  return {
    placement: placement.id,
    name,
    kind: 'whole',
    origin: originOf(sending.federation, placement, environment),
    replaces: null,
    version: environment.version,
    principal: environment.modifiedBy,
    reason: '',
    labels: environment.labels(),
    description: decodeUtf8(environment.description),
    variables,
    removed: [],
    ...(links && { links }),
    bytes: headBytes + name.length + lengthBytes,
    environmentBytes: lengthBytes,
  };
}

function sentLinks({ receiver }: Sending, { id }: KnownPlacement, properties: PropertySection): SentChange['links'] {
  if (properties.isEmpty) return undefined;
  if (properties.level > receiver.featureLevel) throw new FeedStop(id, 'level');
  return linksOf(properties);
}

/** Decrypts a value and its parts. Throws {@link FeedStop}. */
export function sentVariable(
  sending: { readonly keys: RegionKeys; readonly receiver: Pick<Sending['receiver'], 'keys'> },
  placement: KnownPlacement,
  environment: string,
  variable: VariableContent,
): SentVariable {
  const { keys, receiver } = sending;
  const { name, secret, type, details } = variable;
  const isEncrypted = variable.value.kind === 'sealed';
  if (isEncrypted ? receiver.keys !== 'encrypted' : secret && receiver.keys === 'locked')
    throw new FeedStop(placement.id, 'no-master-key');
  const value = keys.open(
    { namespace: placement.namespace, environment: details?.origin || environment, variable: name },
    variable,
  );
  const sent = { name, value: decodeUtf8(value), secret, isEncrypted, type, comment: decodeUtf8(variable.comment) };
  if (details === undefined) return sent;
  const template = details.template && {
    ...details.template,
    parts: details.template.parts.map((part) => sentVariable(sending, placement, environment, part)),
  };
  return { ...sent, details: { ...details, template } };
}
