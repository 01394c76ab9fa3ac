import { binaryString, type Row } from '@env-cli/keyspace';
import { ByteReader } from '@env-cli/support';

import type { VariableInput } from '../commands/operation.ts';
import { readWrite } from '../commands/write-codec.ts';
import { decodeReverts } from '../temporary/revert-rows.ts';
import { requestKeys, sortableLength } from './request-keys.ts';

const writePrefix = requestKeys.write(0).slice(0, -sortableLength);

/** The variables with values in a row of the table `requests`: those of an open request, or the earlier definitions of temporary values. */
export function inputsOfRequestRow({ key, value }: Row): VariableInput[] {
  const text = binaryString(key);
  if (text.startsWith(requestKeys.reverts)) return decodeReverts(value).flatMap(({ previous }) => previous ?? []);
  if (!text.startsWith(writePrefix)) return [];
  return readWrite(new ByteReader(value)).operations.flatMap((each) =>
    'variables' in each && each.kind !== 'unset' ? each.variables : [],
  );
}
