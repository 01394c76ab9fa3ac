import { unreachable } from '@env-cli/support';
import { Consistency as WireConsistency, MalformedStringError, ProtoWriter } from '@env-cli/wire';

import { wireTypes } from '../environments/environment.ts';
import { EnvCliError } from '../errors/error.ts';
import {
  type Condition,
  isTemplateUpdate,
  type KeptUpdate,
  type Operation,
  type SealedUpdate,
  type Updates,
} from '../environments/operation.ts';
import { type AwaitMirrors, type Consistency, type View, wireViews, type WriteOptions } from '../calls/options.ts';
import { naturalNumber } from './numbers.ts';

/** The options of a read as they are sent. */
export interface SentReadOptions {
  readonly consistency: Consistency;
  /** The token of the caller or of the client; empty for none. */
  readonly token: string;
  readonly revision: number;
  readonly view: View;
  readonly home?: string | undefined;
}

const wireConsistencies = {
  strong: WireConsistency.STRONG,
  'read-your-writes': WireConsistency.READ_YOUR_WRITES,
  eventual: WireConsistency.EVENTUAL,
} as const satisfies Record<string, WireConsistency>;

/** A buffer that grew beyond this size is released after the message. */
const retainedBytesMax = 256 * 1024;

/** Field numbers are those of proto/envcli/v1. A test compares the written bytes with the generated code. */
const writer = new ProtoWriter(4_096, retainedBytesMax);

/** Returns one message. Leaves the writer empty if a field is invalid. */
function message(write: () => void): Uint8Array {
  writer.truncate(0);
  try {
    write();
    return writer.take();
  } catch (error) {
    if (!(error instanceof MalformedStringError)) throw error;
    throw new EnvCliError({ reason: 'INVALID_FIELD', message: `${error.message}, which UTF-8 cannot encode` });
  }
}

/** `envcli.v1.ReadOptions` without a parent message. */
export function encodeReadOptions(options: SentReadOptions): Uint8Array {
  return message(() => readOptions(options));
}

/** `envcli.v1.GetRequest`. */
export function encodeGet(namespace: string, name: string, options: SentReadOptions, variables: readonly string[]): Uint8Array {
  return message(() => {
    writer.string(1, namespace);
    writer.string(2, name);
    const start = writer.begin(3);
    readOptions(options);
    writer.end(start);
    for (const variable of variables) writer.presentString(4, variable);
  });
}

/** `envcli.v1.BatchGetRequest`. */
export function encodeBatchGet(namespace: string, names: readonly string[], options: SentReadOptions): Uint8Array {
  return message(() => {
    writer.string(1, namespace);
    for (const name of names) writer.presentString(2, name);
    const start = writer.begin(3);
    readOptions(options);
    writer.end(start);
  });
}

/** `envcli.v1.WriteRequest` without its session. */
export function encodeWrite(
  namespace: string,
  write: { readonly operations: readonly Operation[]; readonly conditions?: readonly Condition[] },
  reason: string,
  awaited?: AwaitMirrors,
  options?: Pick<WriteOptions, 'atomic' | 'freezeDependents' | 'emergency' | 'temporaryMs' | 'permanent'>,
): Uint8Array {
  return message(() => {
    writer.string(1, namespace);
    for (const each of write.operations) {
      const start = writer.begin(2);
      operation(each);
      writer.end(start);
    }
    for (const each of write.conditions ?? []) {
      const start = writer.begin(3);
      condition(each);
      writer.end(start);
    }
    writer.string(5, reason);
    if (awaited !== undefined) awaitMirrors(awaited);
    if (options?.atomic) writer.uint(8, 1);
    if (options?.freezeDependents) writer.uint(9, 1);
    if (options?.emergency) writer.uint(10, 1);
    if (options?.temporaryMs !== undefined) writer.uint(11, temporarySecondsOf(options.temporaryMs));
    if (options?.permanent) writer.uint(12, 1);
  });
}

/** The encoder omits 0, which would make the values permanent. */
function temporarySecondsOf(ms: number): number {
  if (Number.isSafeInteger(ms / 1_000) && ms > 0) return ms / 1_000;
  throw new EnvCliError({ reason: 'INVALID_FIELD', message: 'temporaryMs must be whole seconds, from 1 second to 30 days' });
}

/** Adds `home` to the result of {@link encodeWrite}. */
export function writeAtHome(request: Uint8Array, home: string): Uint8Array {
  return message(() => {
    writer.raw(request);
    writer.presentString(7, home);
  });
}

function awaitMirrors({ names = [], timeoutMs }: AwaitMirrors): void {
  const start = writer.begin(6);
  for (const name of names) writer.presentString(1, name);
  if (timeoutMs !== undefined) {
    const wait = writer.begin(2);
    duration(timeoutMs, 'awaitMirrors.timeoutMs');
    writer.end(wait);
  }
  writer.end(start);
}

function readOptions({ consistency, token, revision, view, home }: SentReadOptions): void {
  if (typeof consistency === 'object') {
    writer.uint(1, WireConsistency.EVENTUAL);
    const start = writer.begin(2);
    duration(consistency.maxLagMs, 'consistency.maxLagMs');
    writer.end(start);
  } else {
    writer.uint(1, wireConsistencies[consistency]);
  }
  writer.string(3, token);
  writer.uint(4, naturalNumber(revision, 'revision'));
  writer.uint(5, wireViews[view]);
  if (home !== undefined) writer.presentString(6, home);
}

/** `google.protobuf.Duration`. */
function duration(spanMs: number, name: string): void {
  if (!Number.isFinite(spanMs) || spanMs < 0) {
    const problem = `${name} must be a number of milliseconds of 0 or more, not ${spanMs}`;
    throw new EnvCliError({ reason: 'INVALID_FIELD', message: problem });
  }
  writer.uint(1, Math.floor(spanMs / 1000));
  writer.uint(2, Math.floor((spanMs % 1000) * 1_000_000));
}

function operation(of: Operation): void {
  writer.string(1, of.environment);
  switch (of.kind) {
    case 'create': {
      const start = writer.begin(2);
      updates(of.variables ?? {});
      entries(2, of.labels ?? {});
      writer.string(3, of.description ?? '');
      writer.end(start);
      break;
    }
    case 'set':
    case 'replace': {
      const start = writer.begin(of.kind === 'set' ? 3 : 5);
      updates(of.variables);
      writer.bool(2, of.createIfAbsent ?? false);
      if (of.kind === 'replace' && of.definition) writer.uint(3, 1);
      writer.end(start);
      break;
    }
    case 'unset': {
      const start = writer.begin(4);
      for (const name of of.names) writer.presentString(1, name);
      writer.end(start);
      break;
    }
    case 'label': {
      const start = writer.begin(6);
      entries(1, of.set ?? {});
      for (const key of of.remove ?? []) writer.presentString(2, key);
      writer.end(start);
      break;
    }
    case 'describe': {
      const start = writer.begin(7);
      writer.string(1, of.description);
      writer.end(start);
      break;
    }
    case 'delete':
      writer.end(writer.begin(8));
      break;
    case 'restore': {
      const start = writer.begin(9);
      writer.uint(1, naturalNumber(of.revision, 'the revision to restore'));
      writer.end(start);
      break;
    }
    case 'set-parents': {
      const start = writer.begin(10);
      for (const parent of of.parents) writer.presentString(1, parent);
      writer.end(start);
      break;
    }
    case 'link-grants': {
      const start = writer.begin(11);
      for (const { scope, variables = [] } of of.give ?? []) {
        const grant = writer.begin(1);
        writer.string(1, scope);
        for (const name of variables) writer.presentString(2, name);
        writer.end(grant);
      }
      for (const scope of of.revoke ?? []) writer.presentString(2, scope);
      writer.bool(3, of.replace ?? false);
      writer.end(start);
      break;
    }
    default:
      unreachable(of);
  }
}

function updates(variables: Updates): void {
  for (const name of Object.keys(variables)) {
    const start = writer.begin(1);
    writer.string(1, name);
    const given = variables[name]!;
    if (typeof given === 'string') writer.string(2, given);
    else update(name, given);
    writer.end(start);
  }
}

function update(name: string, given: Exclude<Updates[string], string>): void {
  const { sealed } = given as Partial<SealedUpdate>;
  const isSealed = typeof sealed === 'string';
  const { keepValue, fromRevision } = given as Partial<KeptUpdate>;
  const { value = '', secret, type, comment } = given;
  writer.string(2, value);
  if (secret !== undefined) writer.presentUint(3, secret ? 1 : 0);
  if (type !== undefined) writer.presentUint(4, wireTypes[type]);
  else if ('removesType' in given) writer.presentUint(4, 0);
  if (comment !== undefined) writer.presentString(5, comment);
  if (isSealed) writer.presentString(6, sealed);
  if (keepValue === true && fromRevision === undefined) writer.uint(7, 1);
  if (isTemplateUpdate(given)) writer.presentString(8, given.template);
  if (fromRevision !== undefined) writer.presentUint(10, naturalNumber(fromRevision, `the fromRevision of ${name}`));
  if ('noGuess' in given && given.noGuess) writer.uint(11, 1);
  if (given.expireTime === undefined) return;
  // A timestamp has the fields of a duration since 1970.
  const start = writer.begin(9);
  duration(given.expireTime?.getTime() ?? 0, `the expireTime of ${name}`);
  writer.end(start);
}

/** A `map<string, string>` field. */
function entries(field: number, map: Readonly<Record<string, string>>): void {
  for (const key of Object.keys(map)) {
    const start = writer.begin(field);
    writer.string(1, key);
    writer.string(2, map[key]!);
    writer.end(start);
  }
}

function condition(of: Condition): void {
  writer.string(1, of.environment);
  switch (of.kind) {
    case 'at-revision':
      writer.presentUint(2, naturalNumber(of.revision, 'the revision of a condition'));
      break;
    case 'exists':
    case 'absent':
      writer.presentUint(3, of.kind === 'exists' ? 1 : 0);
      break;
    case 'variable-at-revision':
    case 'variable-equals': {
      const start = writer.begin(4);
      writer.string(1, of.variable);
      if (of.kind === 'variable-equals') writer.presentString(3, of.value);
      else writer.presentUint(2, naturalNumber(of.revision, 'the revision of a condition'));
      writer.end(start);
      break;
    }
    default:
      unreachable(of);
  }
}
