import type { Stamp, Step, StepResult } from '@env-cli/mirroring';
import type { WriteCalls } from '@env-cli/outbox';

import type { ListedVariable } from './platform.ts';

/** One name at the platform, with its stamp. */
export interface Item {
  /** Null: only the stamp is left. */
  readonly variable: ListedVariable | null;
  readonly stamp: Stamp | null;
  /**
   * What is known about the value:
   *
   * - `stamped`: nothing indicates a change since the stamp.
   * - `changed`: the platform reports a later change.
   * - `unconfirmed`: a write was announced, and may or may not have happened.
   */
  readonly state: 'stamped' | 'changed' | 'unconfirmed';
  /** Set if a value of the mirror exists both as a secret and as a plain variable, after an interrupted write. */
  readonly isDoubled?: boolean;
}

/** The variables of a place at one time. */
export interface Listing {
  readonly items: ReadonlyMap<string, Item>;
  /** Executes steps that were planned from the same items. Returns a result for each. */
  apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]>;
}

/** A stamp without its owner and its environment, in about 55 characters. */
export function shortStampOf({ valueHash, epoch, revision, origin }: Stamp): string {
  const hash = Buffer.from(valueHash, 'hex').toString('base64url');
  return [hash, epoch.toString(36), revision.toString(36), origin === 'created' ? 'c' : 'a'].join('.');
}

/** Reads {@link shortStampOf}. Anyone who can edit variables can write these texts, so the result is null unless all parts are valid. */
export function stampFrom(
  short: string,
  { clusterId, mirror, environment }: Pick<Stamp, 'clusterId' | 'mirror' | 'environment'>,
): Stamp | null {
  // The epoch of a restored cluster is a time, and needs all 11 digits of a safe integer.
  const [, hash, epoch = '', revision = '', origin] = /^([\w-]{1,43})\.(\w{1,11})\.(\w{1,11})\.([ca])$/.exec(short) ?? [];
  const numbers = { epoch: parseInt(epoch, 36), revision: parseInt(revision, 36) };
  const isNamed = /^[0-9a-f]{1,64}$/.test(clusterId) && [mirror, environment].every((name) => /^[\w./-]{1,512}$/.test(name));
  if (hash === undefined || !isNamed || Number.isNaN(numbers.epoch + numbers.revision)) return null;
  const valueHash = Buffer.from(hash, 'base64url').toString('hex');
  return { clusterId, mirror, environment, ...numbers, valueHash, origin: origin === 'c' ? 'created' : 'adopted' };
}
