import {
  afterPrefix,
  binaryString,
  bytesOfBinaryString,
  type CachedTable,
  environmentKey,
  EnvironmentReader,
  keyAfter,
  PropertySection,
  type ReadTables,
} from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { type Origin, readOrigin, writeOrigin } from './mark.ts';
import type { Scope } from './placement.ts';

/** Names a conflict within its namespace. */
export interface ConflictId {
  readonly name: string;
  /** The revision of this region that wrote the lost state. */
  readonly revision: number;
}

/** An acknowledged state of an environment that the present home never had, and that this region has therefore replaced. */
export interface Conflict extends ConflictId {
  readonly namespace: string;
  readonly origin: Origin;
  readonly principal: string;
  /** With its values encrypted as they were. Null if the lost write was a deletion. */
  readonly environment: EnvironmentReader | null;
  /** The registers that lost, if the environment is shared. `revision` then only counts its writes. */
  readonly lostKeys?: readonly string[];
}

const format = 1;

/** The key in the table `conflicts`, as a binary string. Conflicts sort by namespace, name and revision. */
export function conflictKey(namespace: string, { name, revision }: ConflictId): string {
  return `${environmentKey(namespace, name)}\0${binaryString(new ByteWriter(8).u64(revision).take())}`;
}

/** Several conflicts can have one revision. The others get lower ones if possible, so that each later secret mark counts for them. */
export function storeConflict(table: CachedTable, conflict: Conflict): void {
  const { namespace, name } = conflict;
  let { revision } = conflict;
  const isUsed = (): boolean => table.get(conflictKey(namespace, { name, revision })) !== undefined;
  while (revision > 1 && isUsed()) revision--;
  while (isUsed()) revision++;
  table.put(conflictKey(namespace, { name, revision }), encodeConflict({ ...conflict, revision }));
}

function encodeConflict({ namespace, name, revision, origin, principal, environment }: Conflict): Uint8Array {
  const writer = new ByteWriter(256).u8(format).text(namespace).text(name).varint(revision);
  writeOrigin(writer, origin).text(principal);
  (environment?.properties ?? PropertySection.none).writeTo(writer);
  return (environment === null ? writer : writer.raw(environment.content)).take();
}

export function decodeConflict(bytes: Uint8Array): Conflict {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('a conflict of an unknown format');
  const head = {
    namespace: reader.text(),
    name: reader.text(),
    revision: reader.varint(),
    origin: readOrigin(reader),
    principal: reader.text(),
  };
  const properties = PropertySection.read(reader);
  const content = bytes.subarray(reader.position);
  return {
    ...head,
    environment: content.length === 0 ? null : new EnvironmentReader(head.namespace, head.name, properties, content),
  };
}

/** The conflicts of names with a prefix, after `after`. Each step reads one row, because a row can have megabytes. */
export function* conflictsIn(
  tables: ReadTables,
  { namespace, prefix }: Scope,
  after: ConflictId | null = null,
): Generator<Conflict> {
  const to = afterPrefix(namespace, prefix);
  let from =
    after === null
      ? bytesOfBinaryString(environmentKey(namespace, prefix))
      : keyAfter(bytesOfBinaryString(conflictKey(namespace, after)));
  for (;;) {
    const [row] = tables.range('conflicts', { from, to, limit: 1 });
    if (row === undefined) return;
    yield decodeConflict(row.value);
    from = keyAfter(row.key);
  }
}
