import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { MalformedBytes } from '@env-cli/support';
import { syncDirectory } from '@env-cli/system';

import { isMissing, removeIfThere, replaceFile } from './durable-file.ts';
import { seal, unseal } from './sealed-bytes.ts';

/** Records that the state was replaced with that of another member. The file is optional. */
export const repairedFileName = 'repaired';
const kind = { magic: 'envcliRP', format: 1 };

/**
 * Records durably that a damaged state was replaced. Alarms about the old state up to `index` no longer apply. Call it after the
 * new state is valid; for the old one the record would be wrong.
 */
export function writeRepaired(directory: string, index: number): void {
  replaceFile(join(directory, repairedFileName), encodeRepaired(index));
}

/** The content of the file `repaired`. */
export function encodeRepaired(index: number): Uint8Array {
  return seal(kind, (writer) => void writer.u64(index));
}

/**
 * The applied index of the state that replaced a damaged one. 0 if there was none or the file is unreadable; all alarms then
 * apply.
 */
export function readRepaired(directory: string): number {
  try {
    return unseal(kind, readFileSync(join(directory, repairedFileName)), (reader) => reader.u64());
  } catch (error) {
    if (isMissing(error) || error instanceof MalformedBytes) return 0;
    throw error;
  }
}

/** Called if the replacement is damaged as well. All alarms apply again. Durable when it returns. */
export function forgetRepaired(directory: string): void {
  removeIfThere(join(directory, repairedFileName));
  syncDirectory(directory);
}
