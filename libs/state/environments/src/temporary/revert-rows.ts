import { binaryString, bytesOfBinaryString, type CachedTable, type ReadTables } from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

import type { Obstacle } from '../change-requests/change-request.ts';
import { addTo, dueSubjects, marker, requestKeys, rowsWith, sortable } from '../change-requests/request-keys.ts';
import { readVariableInput, writeVariableInput } from '../commands/operation-codec.ts';
import type { VariableInput } from '../commands/operation.ts';

/** The end of a temporary value. It exists for as long as the variable has that value. */
export interface Revert {
  readonly variable: string;
  /** The expiry of the variable. */
  readonly endMs: number;
  /** When the leader tries it next. */
  readonly dueMs: number;
  /** The author of the temporary value. */
  readonly principal: string;
  /** The own definition from before. Null if there was none. */
  readonly previous: VariableInput | null;
  /** Why its last attempt was refused. Feature level 6. */
  readonly obstacle?: Obstacle;
}

export interface RevertPlace {
  readonly namespace: string;
  readonly environment: string;
}

/** One row has all reverts of an environment, sorted by variable. */
export function revertsOf(table: CachedTable, place: RevertPlace): Revert[] {
  const bytes = table.get(requestKeys.reverts + subjectOf(place));
  return bytes === undefined ? [] : decodeReverts(bytes);
}

export function storeReverts(table: CachedTable, place: RevertPlace, reverts: readonly Revert[]): void {
  const [before, key] = [revertsOf(table, place), requestKeys.reverts + subjectOf(place)];
  addTo(table, requestKeys.revertCount, reverts.length - before.length);
  if (before.length > 0) table.remove(dueKeyOf(place, before));
  if (reverts.length === 0) {
    table.remove(key);
    return;
  }
  table.put(dueKeyOf(place, reverts), marker);
  table.put(key, encodeReverts(reverts));
}

/** The reverts of the environments in a scope whose names follow `after`, in their order. */
export function* revertsIn(
  tables: ReadTables,
  { namespace, scope }: { readonly namespace: string; readonly scope: string },
  after = '',
): Generator<{ readonly environment: string; readonly reverts: readonly Revert[] }> {
  const start = requestKeys.reverts + subjectOf({ namespace, environment: '' });
  if (scope !== '' && !scope.endsWith('/')) {
    const bytes = after === '' ? tables.get('requests', bytesOfBinaryString(start + scope)) : undefined;
    if (bytes !== undefined) yield { environment: scope, reverts: decodeReverts(bytes) };
    return;
  }
  for (const { key, value } of rowsWith(tables, start + scope, start + (after === '' ? scope : `${after}\0`)))
    yield { environment: binaryString(key).slice(start.length), reverts: decodeReverts(value) };
}

export function* dueReverts(tables: ReadTables, nowMs: number): Generator<RevertPlace> {
  for (const subject of dueSubjects(tables, requestKeys.dueReverts, nowMs)) yield placeOfSubject(subject);
}

export function placeOfSubject(subject: string): RevertPlace {
  const [namespace = '', environment = ''] = subject.split('\0');
  return { namespace, environment };
}

/** The reverts, and then their obstacles if one of them has any. */
export function encodeReverts(reverts: readonly Revert[]): Uint8Array {
  const writer = new ByteWriter().varint(reverts.length);
  const sorted = reverts.toSorted((a, b) => (a.variable < b.variable ? -1 : 1));
  for (const { variable, endMs, dueMs, principal, previous } of sorted) {
    writer
      .text(variable)
      .varint(endMs)
      .varint(dueMs)
      .text(principal)
      .u8(Number(previous !== null));
    if (previous !== null) writeVariableInput(writer, previous);
  }
  if (reverts.some(({ obstacle }) => obstacle !== undefined))
    for (const { obstacle } of sorted)
      writer
        .text(obstacle?.code ?? '')
        .text(obstacle?.environment ?? '')
        .text(obstacle?.variable ?? '');
  return writer.take();
}

export function decodeReverts(bytes: Uint8Array): Revert[] {
  const reader = new ByteReader(bytes);
  const reverts = reader.list(() => ({
    variable: reader.text(),
    endMs: reader.varint(),
    dueMs: reader.varint(),
    principal: reader.text(),
    previous: reader.u8() === 0 ? null : readVariableInput(reader),
  }));
  if (reader.remaining === 0) return reverts;
  return reverts.map((revert) => {
    const obstacle = { code: reader.text(), environment: reader.text(), variable: reader.text() };
    return obstacle.code === '' ? revert : { ...revert, obstacle };
  });
}

function subjectOf({ namespace, environment }: RevertPlace): string {
  return `${namespace}\0${environment}`;
}

function dueKeyOf(place: RevertPlace, reverts: readonly Revert[]): string {
  return requestKeys.dueReverts + sortable(Math.min(...reverts.map(({ dueMs }) => dueMs))) + subjectOf(place);
}
