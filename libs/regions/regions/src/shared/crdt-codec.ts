import { cursorOn, type VariableCursor } from '@env-cli/keyspace';
import { type ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { readOrigin, writeOrigin } from '../mark.ts';
import type { CrdtEnvironment, SharedWrite } from './crdt-environment.ts';
import { isSameValue, type RegisterValues } from './register-values.ts';
import { counterIn, type WriteId } from './version-vector.ts';

const tombstoneCode = 0;
const shownCode = 1;
const valueCode = 2;

/** Values that are equal to those in `shown` are left out, so that the rotation of keys finds each present value in one place. */
export function writeCrdt(writer: ByteWriter, { seen, writes }: CrdtEnvironment, shown: RegisterValues = new Map()): ByteWriter {
  writer.varint(seen.length);
  for (const last of seen) writer.text(last.writer).varint(last.counter);
  writer.varint(writes.length);
  for (const write of writes) {
    writer.text(write.writer).varint(write.counter).varint(write.stamp).varint(write.number);
    // The history of another region shows only the reason of a last write.
    const reason = counterIn(seen, write.writer) === write.counter ? write.reason : '';
    writeOrigin(writer, write.origin).text(write.principal).text(reason).varint(write.registers.size);
    for (const [key, value] of write.registers) {
      if (value === null) writer.u8(tombstoneCode).text(key);
      else if (isSameValue(value, shown.get(key))) writer.u8(shownCode).text(key);
      else writer.u8(valueCode).bytes(value.encoded);
    }
  }
  return writer;
}

/** Returns the value that a row has left out. */
export interface ShownValues {
  get(key: string): VariableCursor | null | undefined;
}

/** Reads what {@link writeCrdt} wrote with the same `shown`. */
export function readCrdt(reader: ByteReader, shown: ShownValues = new Map()): CrdtEnvironment {
  const readId = (): WriteId => ({ writer: reader.text(), counter: reader.varint() });
  const readWrite = (): SharedWrite => ({
    ...readId(),
    stamp: reader.varint(),
    number: reader.varint(),
    origin: readOrigin(reader),
    principal: reader.text(),
    reason: reader.text(),
    registers: new Map(readEach(reader, () => readRegister(reader, shown))),
  });
  return { seen: readEach(reader, readId), writes: readEach(reader, readWrite) };
}

/** Reads a count, and that many items. */
export function readEach<T>(reader: ByteReader, read: () => T): T[] {
  const items: T[] = [];
  for (let left = reader.varint(); left > 0; left--) items.push(read());
  return items;
}

function readRegister(reader: ByteReader, shown: ShownValues): [string, VariableCursor | null] {
  const code = reader.u8();
  if (code === valueCode) {
    const value = cursorOn(reader.bytes());
    return [value.name, value];
  }
  const key = reader.text();
  if (code === tombstoneCode) return [key, null];
  const value = code === shownCode ? shown.get(key) : undefined;
  if (value === undefined) throw new MalformedBytes('a register of a shared environment without its value');
  return [key, value];
}
