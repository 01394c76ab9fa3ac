import type { Timestamp } from '@bufbuild/protobuf/wkt';
import { ChangeSchema, type Change as WireChange } from '@env-cli/wire';

import { type Change, changeWith, type VariableChange } from '../environments/change.ts';
import { readLabel, readVariable } from './environment-fields.ts';
import { decode, type ResponseReader } from './response-reader.ts';

/** Decodes `envcli.v1.WatchChanges`. With `onlyNames`, each `before` and `after` is null. Throws MALFORMED_ANSWER. */
export function decodeWatchChanges(bytes: Buffer, onlyNames = false): Change[] {
  return decode(bytes, (reader) => {
    const changes: Change[] = [];
    while (reader.hasField(reader.len)) {
      if (reader.field() === 1) changes.push(readChange(reader, onlyNames));
      else reader.skipField();
    }
    return changes;
  });
}

function readChange(reader: ResponseReader, onlyNames: boolean): Change {
  const end = reader.end();
  const variables: VariableChange[] = [];
  const change: WireChange = {
    $typeName: 'envcli.v1.Change',
    revision: 0n,
    namespace: '',
    environment: '',
    kind: 0,
    variables: [],
    labelsBefore: {},
    labelsAfter: {},
    version: 0n,
    principal: '',
    reason: '',
    previousRevision: 0n,
    region: '',
    causes: [],
  };
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 5) variables.push(readVariableChange(reader, onlyNames));
    else if (field === 1) change.revision = reader.int64() as bigint;
    else if (field === 2) change.namespace = reader.string();
    else if (field === 3) change.environment = reader.string();
    else if (field === 4) change.kind = reader.int32() as WireChange['kind'];
    else if (field === 6) readLabel(reader, change.labelsBefore);
    else if (field === 7) readLabel(reader, change.labelsAfter);
    else if (field === 9) change.version = reader.int64() as bigint;
    else if (field === 10) change.principal = reader.string();
    else if (field === 12) change.time = readTime(reader);
    else if (field === 13) change.previousRevision = reader.int64() as bigint;
    else reader.mergeField(ChangeSchema, change);
  }
  return changeWith(change, variables);
}

function readVariableChange(reader: ResponseReader, onlyNames: boolean): VariableChange {
  const end = reader.end();
  const change: { -readonly [Key in keyof VariableChange]: VariableChange[Key] } = { name: '', before: null, after: null };
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 1) change.name = reader.string();
    else if (field === 2 && !onlyNames) change.before = readVariable(reader);
    else if (field === 3 && !onlyNames) change.after = readVariable(reader);
    else reader.skipField();
  }
  return change;
}

function readTime(reader: ResponseReader): Timestamp {
  const end = reader.end();
  const time: Timestamp = { $typeName: 'google.protobuf.Timestamp', seconds: 0n, nanos: 0 };
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 1) time.seconds = reader.int64() as bigint;
    else if (field === 2) time.nanos = reader.int32();
    else reader.skipField();
  }
  return time;
}
