import { equalBytes } from '@env-cli/support';

import type { VariableCursor } from './variable-bytes.ts';

/** Whether a change has certainly replaced a value. It is false for a new comment, and for a new mark, which can change the stored form. */
export function hasOtherValue(before: VariableCursor | null, after: VariableCursor | null): boolean {
  if (before === null || after === null) return true;
  return before.secret === after.secret && !equalBytes(before.hash ?? before.valueBytes, after.hash ?? after.valueBytes);
}
