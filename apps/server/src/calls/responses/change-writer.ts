import {
  causesOf,
  hasLinks,
  type IsLaterSecret,
  type RedactedValues,
  type RedactionOf,
  refusalOfRedacted,
} from '@env-cli/environments';
import {
  type ChangeKind as RecordedKind,
  type ChangeReader,
  shownBytesMax,
  type VariableChange,
  type VariableCursor,
} from '@env-cli/keyspace';
import { storedOrigin } from '@env-cli/regions';
import { ChangeKind, type ProtoWriter } from '@env-cli/wire';

import type { Reveals } from '../audit/reveals.ts';
import { addOrigins } from '../audit/secret-origins.ts';
import { Refused } from '../errors/refusal.ts';
import type { Secrets } from '../secrets/secrets.ts';
import {
  type ValueView,
  type VariableContext,
  writeLabels,
  writeRedacted,
  writeTemplateOnly,
  writeTime,
  writeVariable,
} from './environment-writer.ts';
import { writeLinks } from './link-writer.ts';

/** Field numbers of `envcli.v1.Change`. */
const field = {
  revision: 1,
  namespace: 2,
  environment: 3,
  kind: 4,
  variables: 5,
  labelsBefore: 6,
  labelsAfter: 7,
  description: 8,
  version: 9,
  principal: 10,
  reason: 11,
  time: 12,
  previousRevision: 13,
  origin: 14,
  linksBefore: 16,
  linksAfter: 17,
  causes: 18,
} as const;

/** Field numbers of `envcli.v1.ChangeOrigin`. */
const originField = { region: 1, revision: 2, time: 3 } as const;
/** Field numbers of `envcli.v1.Cause`. */
const causeField = { environment: 1, revision: 2 } as const;
/** Field numbers of `envcli.v1.VariableChange`. */
const variableField = { name: 1, before: 2, after: 3 } as const;

/**
 * For larger changes, the response omits the previous values. Both sides of a very large environment would exceed 4 MiB, the
 * default limit of gRPC clients.
 */
const wholeRowBytesMax = 2.5 * 1024 * 1024;

const kinds: Readonly<Record<RecordedKind, ChangeKind>> = {
  created: ChangeKind.CREATED,
  updated: ChangeKind.UPDATED,
  deleted: ChangeKind.DELETED,
  // For a client, an environment that was deleted and created at one revision exists again.
  recreated: ChangeKind.CREATED,
};

/** What a preview omits of a new variable: the result of its template, its value and template, or its whole change. */
export type Hiding = 'result' | 'value' | 'variable';

/** How to display a change. `left` means that the environment no longer matches the filter of the watch. */
export interface ChangeOptions {
  readonly view: ValueView;
  readonly secrets: Secrets;
  readonly reveals: Reveals;
  /** For the environment of the change. */
  readonly laterSecretsAt: (revision: number) => IsLaterSecret;
  /** Null for a change that has just been applied. */
  readonly redacted: RedactedValues | null;
  /** Throws if the full view would have a redacted new value, because a program would load it. Defaults to false. */
  readonly isWatched?: boolean;
  readonly left: boolean;
  /** Omits the variables. Defaults to false. */
  readonly namesOnly?: boolean;
  /** Omits all earlier values, also those of deleted variables. Defaults to false. */
  readonly isBrief?: boolean;
  /** By the name of a variable. */
  readonly hidings?: ReadonlyMap<string, Hiding> | undefined;
}

export function isShownWhole(change: ChangeReader): boolean {
  let bytes = change.lengthBytes - (change.keyframeContent?.length ?? 0);
  if (hasLinks(change.propertiesBefore) || hasLinks(change.propertiesAfter))
    for (const { before, after } of change.variableChanges())
      for (const side of [before, after]) if (side?.isTemplate) bytes += shownBytesMax(side.variable());
  return bytes <= wholeRowBytesMax;
}

/** Writes the fields of an `envcli.v1.Change`. */
export function writeChange(writer: ProtoWriter, change: ChangeReader, options: ChangeOptions): void {
  const { view, secrets, reveals, laterSecretsAt, redacted, left, namesOnly = false, isBrief = false } = options;
  writer.uint(field.revision, change.revision);
  writer.string(field.namespace, change.namespace);
  writer.string(field.environment, change.name);
  writer.uint(field.kind, left ? ChangeKind.LEFT : kinds[change.kind]);
  const isWhole = !isBrief && isShownWhole(change);
  const isSecretBefore = laterSecretsAt(change.revision - 1);
  const isSecretAfter = laterSecretsAt(change.revision);
  const redactionBefore = redacted && redacted.at(change, change.revision - 1);
  const redactionAfter = redacted && redacted.at(change, change.revision);
  for (const { name, before, after } of namesOnly ? [] : change.variableChanges()) {
    const hiding = options.hidings?.get(name);
    if (hiding === 'variable') continue;
    const redaction = options.isWatched && view === 'full' && after !== null ? redactionAfter?.(after) : null;
    if (redaction) throw new Refused(refusalOfRedacted(change, name, redaction));
    const start = writer.begin(field.variables);
    writer.string(variableField.name, name);
    const isMarked = after !== null && isSecretAfter(after);
    // The earlier value can have another origin, or lie before a gap. That is no reason to hide the new value.
    const wasMarked = before !== null && isSecretBefore(before);
    if ((isMarked || wasMarked) && view === 'full') {
      reveals.add(change.namespace, change.name, change.revision);
      for (const side of [before, isMarked && hiding === undefined ? after : null]) if (side !== null) addOrigins(reveals, side);
    }
    const shown: VariableContext = {
      view: viewOfPair(view, before, after, isMarked),
      secrets,
      reveals,
      namespace: change.namespace,
      environment: change.name,
      revision: change.revision,
    };
    const shownBefore = wasMarked ? { ...shown, view: viewOfPair(view, before, after, true) } : shown;
    if (before !== null && (isWhole || after === null))
      writeValue(writer, 'before', before, isBrief ? { ...shown, view: 'blank' } : shownBefore, redactionBefore);
    if (hiding === 'result') writeSide(writer, variableField.after, () => writeTemplateOnly(writer, after!, shown));
    else if (after !== null) writeValue(writer, 'after', after, hiding ? { ...shown, view: 'blank' } : shown, redactionAfter);
    writer.end(start);
  }
  if (change.labelBytesBefore.length > 0) writeLabels(writer, field.labelsBefore, change.labelsBefore());
  if (change.labelBytesAfter.length > 0) writeLabels(writer, field.labelsAfter, change.labelsAfter());
  if (change.descriptionBefore !== change.descriptionAfter) writer.presentBytes(field.description, change.descriptionAfter);
  writer.uint(field.version, change.head.version);
  writer.string(field.principal, change.head.modifiedBy);
  writer.bytes(field.reason, change.reason);
  writeTime(writer, field.time, change.head.modifyTimeMs);
  writer.uint(field.previousRevision, change.previous.revision);
  if (change.propertiesBefore.isEmpty && change.propertiesAfter.isEmpty) return;
  writeLinks(writer, field.linksBefore, change.propertiesBefore);
  writeLinks(writer, field.linksAfter, change.propertiesAfter);
  for (const { environment, revision } of causesOf(change.propertiesAfter))
    writeSide(writer, field.causes, () => {
      writer.string(causeField.environment, environment);
      writer.uint(causeField.revision, revision);
    });
  const origin = storedOrigin(change.propertiesAfter);
  // The deletion of a copy has the revision 0, because no region wrote it.
  if (origin === null || origin.revision === 0) return;
  writeSide(writer, field.origin, () => {
    writer.string(originField.region, origin.regionName);
    writer.uint(originField.revision, origin.revision);
    writeTime(writer, originField.time, origin.timeMs);
  });
}

/** One of two compared states. */
export interface ComparedSide extends VariableContext {
  readonly isLaterSecret: IsLaterSecret;
  readonly redactionOf: RedactionOf | null;
}

/** Whether the variable became a secret later. Records the reveal if the response shows its value. */
function isMarkedSide(variable: VariableChange['before'], side: ComparedSide): boolean {
  if (variable === null || !side.isLaterSecret(variable)) return false;
  if (side.view === 'full') {
    side.reveals.add(side.namespace, side.environment, side.revision);
    addOrigins(side.reveals, variable);
  }
  return true;
}

/** Writes the fields of an `envcli.v1.VariableChange`. */
export function writeVariableChange(
  writer: ProtoWriter,
  { name, before, after }: VariableChange,
  shownBefore: ComparedSide,
  shownAfter: ComparedSide,
): void {
  writer.string(variableField.name, name);
  const marked = [isMarkedSide(before, shownBefore), isMarkedSide(after, shownAfter)].includes(true);
  const left = { ...shownBefore, view: viewOfPair(shownBefore.view, before, after, marked) };
  const right = { ...shownAfter, view: viewOfPair(shownAfter.view, before, after, marked) };
  if (before !== null) writeValue(writer, 'before', before, left, left.redactionOf);
  if (after !== null) writeValue(writer, 'after', after, right, right.redactionOf);
}

/**
 * A value can be secret on one side and plain on the other. A masked view then hides both, because they can be equal. The same holds if
 * the variable became a secret later.
 */
function viewOfPair(
  view: ValueView,
  before: VariableChange['before'],
  after: VariableChange['after'],
  isLaterSecret: boolean,
): ValueView {
  if (!isLaterSecret && before?.secret !== true && after?.secret !== true) return view;
  return view === 'masked' ? 'withheld' : view === 'concealed' ? 'blank' : view;
}

function writeValue(
  writer: ProtoWriter,
  side: 'before' | 'after',
  cursor: VariableCursor,
  shown: VariableContext,
  redactionOf: RedactionOf | null,
): void {
  const start = writer.begin(variableField[side]);
  if (redactionOf?.(cursor)) writeRedacted(writer, cursor, shown);
  else writeVariable(writer, cursor, shown);
  writer.end(start);
}

function writeSide(writer: ProtoWriter, number: number, write: () => void): void {
  const start = writer.begin(number);
  write();
  writer.end(start);
}
