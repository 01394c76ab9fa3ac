import type { WriteRequest } from '@env-cli/wire';

/** The unit of weight is the work for one short value. An operation costs two more, and so do 512 bytes. */
const operationWeight = 2;
const bytesPerWeight = 256;

/** An estimate that needs only the request. */
export interface WriteSize {
  /** The length of its names and values. */
  readonly bytes: number;
  /** Its work for the log and the state. */
  readonly weight: number;
}

export function sizeOfWrite({ operations }: WriteRequest): WriteSize {
  let [bytes, weight] = [0, 1];
  for (const { environment, action } of operations) {
    bytes += environment.length;
    weight += operationWeight;
    if (action.case !== 'set' && action.case !== 'replace' && action.case !== 'create') continue;
    weight += action.value.variables.length;
    for (const { name, value } of action.value.variables) bytes += name.length + value.length;
  }
  return { bytes, weight: weight + Math.floor(bytes / bytesPerWeight) };
}
