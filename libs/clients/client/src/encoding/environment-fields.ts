import { EnvironmentSchema, VariableSchema, type Environment as WireEnvironment } from '@env-cli/wire';

import { type Environment, environmentWith, typeNames, type Variable, variableOf } from '../environments/environment.ts';
import type { ResponseReader } from './response-reader.ts';

export function readEnvironment(reader: ResponseReader): Environment {
  const end = reader.end();
  const variables: Variable[] = [];
  const environment: WireEnvironment = {
    $typeName: 'envcli.v1.Environment',
    namespace: '',
    name: '',
    variables: [],
    labels: {},
    description: '',
    createRevision: 0n,
    modifyRevision: 0n,
    version: 0n,
    home: '',
    personalIgnored: false,
  };
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 3) variables.push(readVariable(reader));
    else if (field === 1) environment.namespace = reader.string();
    else if (field === 2) environment.name = reader.string();
    else if (field === 4) readLabel(reader, environment.labels);
    else if (field === 5) environment.description = reader.string();
    else if (field === 6) environment.createRevision = reader.int64() as bigint;
    else if (field === 7) environment.modifyRevision = reader.int64() as bigint;
    else if (field === 8) environment.version = reader.int64() as bigint;
    else reader.mergeField(EnvironmentSchema, environment);
  }
  return environmentWith(environment, variables);
}

export function readLabel(reader: ResponseReader, labels: Record<string, string>): void {
  const end = reader.end();
  let key = '';
  let value = '';
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 1) key = reader.string();
    else if (field === 2) value = reader.string();
    else reader.skipField();
  }
  // An assignment would call an inherited setter, such as that of `__proto__`.
  if (key in labels) Object.defineProperty(labels, key, { value, enumerable: true, writable: true, configurable: true });
  else labels[key] = value;
}

/** Returns the result of {@link variableOf}, with the same order of properties, but creates only one object. */
export function readVariable(reader: ResponseReader): Variable {
  const end = reader.end();
  const start = reader.pos;
  const variable: { -readonly [Key in keyof Variable]: Variable[Key] } = {
    name: '',
    value: null,
    secret: false,
    valueBytes: 0,
    valueHash: '',
    type: null,
    comment: '',
    modifyRevision: 0,
  };
  while (reader.hasField(end)) {
    const field = reader.field();
    if (field === 1) variable.name = reader.string();
    else if (field === 2) variable.value = reader.string();
    else if (field === 3) variable.secret = reader.bool();
    else if (field === 4) variable.valueBytes = reader.natural();
    else if (field === 5) variable.valueHash = reader.string();
    else if (field === 6) variable.type = typeNames[reader.int32()] ?? null;
    else if (field === 7) variable.comment = reader.string();
    else if (field === 8) variable.modifyRevision = reader.natural();
    else if (field === 9) variable.origin = reader.string();
    else return variableOf(reader.message(VariableSchema, { start, end }));
  }
  return variable;
}
