import { createHash } from 'node:crypto';

/**
 * The `request_id` of a call. Google ignores a call whose ID it knows, for at least 60 minutes. `parts` must therefore name the state that the call
 * replaces: the same write after another program deleted its result is another call.
 */
export function requestIdOf(parts: readonly string[]): string {
  // No part contains a zero byte, so the joined string is unique.
  const digest = createHash('sha256').update(parts.join('\0')).digest();
  // Google requires the format of a UUID of version 4 (CreateParameterVersionRequest.request_id in service.proto).
  digest[6] = (digest[6]! & 0x0f) | 0x40;
  digest[8] = (digest[8]! & 0x3f) | 0x80;
  const hex = digest.toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join('-');
}
