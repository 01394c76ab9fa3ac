import type { ObservedKey, Step } from '@env-cli/mirroring';

import { bytesOf, type Entry, type Operation, operationsMax } from './consul-transaction.ts';
import { stampDocument } from './stamp-document.ts';

/** Maximum size of the operations in a transaction, in bytes of Base64. Consul accepts requests of 512 KiB. */
const transactionBytesMax = 515_000;

export interface PlannedStep {
  readonly step: Step;
  readonly operations: readonly Operation[];
}

/** Groups steps into transactions that Consul accepts. */
export function transactionsOf(steps: readonly PlannedStep[]): PlannedStep[][] {
  const transactions: PlannedStep[][] = [];
  let operations = operationsMax;
  let bytes = 0;
  for (const planned of steps) {
    const size = bytesOf(planned.operations);
    if (operations + planned.operations.length > operationsMax || bytes + size > transactionBytesMax) {
      transactions.push([]);
      operations = 0;
      bytes = 0;
    }
    transactions.at(-1)!.push(planned);
    operations += planned.operations.length;
    bytes += size;
  }
  return transactions;
}

/** The operations of a step on its key and on the key with its stamp. */
export function operationsOf(step: Step, stampKey: string): readonly Operation[] {
  const { key } = step;
  const { value, stamp, flags } = stateOf(step.found);
  if (step.kind === 'release') return deletionOf(stampKey, stamp);
  if (step.kind === 'delete') return [...deletionOf(key, value), ...deletionOf(stampKey, stamp)];
  const mark = { Verb: 'cas', Key: stampKey, Value: base64(stampDocument(step.stamp)), Index: stamp } as const;
  if (step.kind === 'mark') return [{ Verb: 'check-index', Key: key, Index: value }, mark];
  return [{ Verb: 'cas', Key: key, Value: base64(step.bytes), Index: value, ...(flags !== '' && { Flags: flags }) }, mark];
}

/** The version of a key contains all that its next write needs. */
export function versionOf(value: Entry | undefined, stamp: Entry | undefined): string {
  return `${value?.index ?? 0} ${stamp?.index ?? 0} ${value?.flags ?? ''}`.trimEnd();
}

/** Reads {@link versionOf}: the indexes of a key and of its stamp, which are 0 if it does not exist, and the flags of the key. */
export function stateOf(found: ObservedKey | null): { readonly value: number; readonly stamp: number; readonly flags: string } {
  const [value = '0', stamp = '0', flags = ''] = (found?.version ?? '').split(' ');
  return { value: Number(value), stamp: Number(stamp), flags };
}

function deletionOf(Key: string, Index: number): readonly Operation[] {
  return Index === 0 ? [] : [{ Verb: 'delete-cas', Key, Index }];
}

function base64(value: Uint8Array | string): string {
  return Buffer.from(value).toString('base64');
}
