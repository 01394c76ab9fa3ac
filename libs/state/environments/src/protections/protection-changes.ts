import { binaryString, bytesOfBinaryString, type ReadTables, type StateTransaction } from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { type Protection, readProtection, writeProtection } from './protection.ts';

/** A protection was created, replaced or deleted. Feature level 6. */
export interface ProtectionChange {
  /** At least the time of the change, so that versions also rise across a restore. */
  readonly version: number;
  readonly timeMs: number;
  readonly principal: string;
  readonly namespace: string;
  readonly scope: string;
  /** Null after a deletion. */
  readonly protection: Protection | null;
  readonly isNew: boolean;
}

/** Each further change removes the oldest one. Part of feature level 6. */
export const protectionChangesMax = 1_000;

/** The rows are in the table `policies`, after those of the policies. */
const headKey = 'q';
const keyOf = (version: number): string => `r${version.toString(16).padStart(14, '0')}`;

interface Head {
  readonly count: number;
  readonly version: number;
  /** The newest change that was removed. */
  readonly forgottenVersion: number;
}

function headOf(bytes: Uint8Array | undefined): Head {
  if (bytes === undefined) return { count: 0, version: 0, forgottenVersion: 0 };
  const reader = new ByteReader(bytes);
  return { count: reader.varint(), version: reader.varint(), forgottenVersion: reader.varint() };
}

/** The caller flushes the table. */
export function recordProtectionChanges(
  { policies: table, tables, progress }: StateTransaction,
  changes: readonly Omit<ProtectionChange, 'version' | 'timeMs'>[],
): void {
  const head = headOf(table.get(headKey));
  const excess = Math.max(0, head.count + changes.length - protectionChangesMax);
  const forgotten = excess === 0 ? [] : readProtectionChanges(tables, 0, excess).changes;
  for (const { version } of forgotten) table.remove(keyOf(version));
  let { version } = head;
  for (const { principal, namespace, scope, protection, isNew } of changes) {
    version = Math.max(version + 1, progress.peopleTimeMs);
    const writer = new ByteWriter().varint(progress.peopleTimeMs).text(principal).text(namespace).text(scope).u8(Number(isNew));
    writer.varint(Number(protection !== null));
    table.put(keyOf(version), (protection === null ? writer : writeProtection(writer, protection)).take());
  }
  const next = new ByteWriter().varint(head.count + changes.length - excess).varint(version);
  table.put(headKey, next.varint(forgotten.at(-1)?.version ?? head.forgottenVersion).take());
}

/** The first changes after a version, in all namespaces. */
export function readProtectionChanges(
  tables: ReadTables,
  afterVersion: number,
  limit: number,
): Head & { readonly changes: readonly ProtectionChange[] } {
  const range = { from: bytesOfBinaryString(keyOf(afterVersion + 1)), to: bytesOfBinaryString('s'), limit };
  const changes = tables.range('policies', range).map(({ key, value }): ProtectionChange => {
    const reader = new ByteReader(value);
    return {
      version: Number.parseInt(binaryString(key).slice(1), 16),
      timeMs: reader.varint(),
      principal: reader.text(),
      namespace: reader.text(),
      scope: reader.text(),
      isNew: reader.u8() === 1,
      protection: reader.list(readProtection)[0] ?? null,
    };
  });
  return { ...headOf(tables.get('policies', bytesOfBinaryString(headKey))), changes };
}
