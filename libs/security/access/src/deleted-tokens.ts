import { binaryString, bytesOfBinaryString, type ReadTables } from '@env-cli/keyspace';

const deletedPrefix = 'r';
/** The random end of an id selects one of 62^3 rows, which limits their number. A later deletion with the same end replaces the row. */
const keyDigits = 3;

export function rowOfDeletedToken(id: string): readonly [key: string, value: Uint8Array] {
  return [`${deletedPrefix}${id.slice(-keyDigits)}`, bytesOfBinaryString(id)];
}

export function isTokenDeleted(tables: ReadTables, id: string): boolean {
  const row = tables.get('access', bytesOfBinaryString(rowOfDeletedToken(id)[0]));
  return row !== undefined && binaryString(row) === id;
}
