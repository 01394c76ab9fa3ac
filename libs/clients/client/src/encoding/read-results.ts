import {
  type BatchGetResponse,
  BatchGetResponseSchema,
  EnvironmentSchema,
  type GetResponse,
  GetResponseSchema,
  VariableSchema,
  type Environment as WireEnvironment,
} from '@env-cli/wire';

import { type Environment, environmentWith, typeNames, type Variable, variableOf } from '../environments/environment.ts';
import { type Lag, lagProperty } from '../environments/lag.ts';
import { EnvCliError } from '../errors/error.ts';
import { ResponseReader } from './response-reader.ts';

export interface BatchGetResult {
  readonly environments: readonly Environment[];
  readonly missing: readonly string[];
  readonly remaining: readonly string[];
  readonly mixed?: true;
  readonly lag?: Lag;
}

/** Decodes `envcli.v1.GetResponse`. Throws MALFORMED_ANSWER. */
export function decodeGet(bytes: Buffer): { readonly environment: Environment; readonly lag?: Lag } {
  return decode(bytes, (reader) => {
    const response: GetResponse = { $typeName: 'envcli.v1.GetResponse', notModified: false };
    let environment: Environment | undefined;
    while (reader.hasField(reader.len)) {
      if (reader.field() !== 2) reader.mergeField(GetResponseSchema, response);
      else if (environment === undefined) environment = readEnvironment(reader);
      else throw new RangeError('a second environment');
    }
    if (environment !== undefined)
      return response.lag === undefined ? { environment } : { environment, ...lagProperty(response.lag) };
    throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the response contains no environment' });
  });
}

/** Decodes `envcli.v1.BatchGetResponse`. Throws MALFORMED_ANSWER. */
export function decodeBatchGet(bytes: Buffer): BatchGetResult {
  return decode(bytes, (reader) => {
    const response: BatchGetResponse = {
      $typeName: 'envcli.v1.BatchGetResponse',
      environments: [],
      missing: [],
      remaining: [],
      mixed: false,
    };
    const environments: Environment[] = [];
    while (reader.hasField(reader.len)) {
      const field = reader.field();
      if (field === 2) environments.push(readEnvironment(reader));
      else if (field === 3) response.missing.push(reader.string());
      else reader.mergeField(BatchGetResponseSchema, response);
    }
    const { missing, remaining, mixed, lag } = response;
    return { environments, missing, remaining, ...(mixed && { mixed }), ...lagProperty(lag) };
  });
}

/** Throws MALFORMED_ANSWER. */
export function decode<T>(bytes: Buffer, read: (reader: ResponseReader) => T): T {
  try {
    return read(new ResponseReader(bytes));
  } catch (cause) {
    if (cause instanceof EnvCliError) throw cause;
    throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the response cannot be decoded', cause });
  }
}

function readEnvironment(reader: ResponseReader): Environment {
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
