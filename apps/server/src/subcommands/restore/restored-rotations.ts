import { nameOfKey, namespaceOfKey, readLive } from '@env-cli/keyspace';
import { type RotationEnvironment, stateLabel, stateVariable } from '@env-cli/rotation';

/** The state of a rotation, if this row of the table `environments` has one. */
export function rotationIn(key: Uint8Array, row: Uint8Array): RotationEnvironment | null {
  // Most rows end here, without being decoded.
  if (!Buffer.from(row.buffer, row.byteOffset, row.byteLength).includes(stateLabel)) return null;
  const [namespace, name] = [namespaceOfKey(key), nameOfKey(key)];
  const environment = readLive(namespace, name, row);
  if (environment?.labels().some((label) => label.key === stateLabel) !== true) return null;
  const state = environment.variable(stateVariable)?.value;
  const value = state?.kind === 'plain' ? Buffer.from(state.bytes).toString() : null;
  return { namespace, name, variables: [{ name: stateVariable, value }] };
}
