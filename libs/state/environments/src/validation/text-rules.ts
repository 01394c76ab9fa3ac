import { isUtf8 } from '@env-cli/support';

import { violation, type Violation, tooLarge } from './violation.ts';
import type { LimitName, Limits } from '../limits/cluster-limits.ts';

/** Checks the length and the encoding of a UTF-8 text. */
export function validateText(bytes: Uint8Array, limit: LimitName & keyof Limits, limits: Limits): Violation | null {
  if (bytes.length > limits[limit]) return tooLarge(limit, limits, bytes.length);
  return isUtf8(bytes) ? null : violation('must be valid UTF-8');
}
