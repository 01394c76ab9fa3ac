import { bytesOfBinaryString } from '@env-cli/keyspace';

/** Length of the mirror's ID in a key. */
const idLength = 8;

/**
 * The key of a row in `outbox` or `deliveries`: the ID of the mirror in 8 hexadecimal digits, then the name of the environment.
 */
export function mirrorEnvironmentKey(mirror: number, environment: string): string {
  return mirror.toString(16).padStart(idLength, '0') + environment;
}

/** The environment of a key. */
export function environmentOfKey(key: Uint8Array): string {
  let name = '';
  for (let i = idLength; i < key.length; i++) name += String.fromCharCode(key[i]!);
  return name;
}

/** The key range of a mirror's rows after an environment. An empty name selects all rows. */
export function keyRangeAfter(mirror: number, after: string): { readonly from: Uint8Array; readonly to: Uint8Array } {
  // No name contains a zero byte, so the range starts directly after the row of that name.
  const from = mirrorEnvironmentKey(mirror, after === '' ? '' : `${after}\0`);
  return { from: bytesOfBinaryString(from), to: bytesOfBinaryString(mirrorEnvironmentKey(mirror, '\u00ff')) };
}
