import { isOwnFor, type Stamp } from '@env-cli/mirroring';
import type { ReadCalls, WriteCalls } from '@env-cli/outbox';

import type { Objects } from './objects.ts';
import { stampOf, type StoredObject } from './stamped-object.ts';

/** An object of the mirror, with the stamp of the content in it. */
export interface StampedKey {
  readonly key: string;
  readonly stamp: Stamp;
}

/**
 * The objects `NAME.previous` with the content for a rollback. They contain old secrets, so a mirror also deletes them if it no longer restarts
 * workloads.
 */
export class RollbackCopies {
  readonly #objects: Objects;

  constructor(objects: Objects) {
    this.#objects = objects;
  }

  /** Null: there is none. */
  async get(object: StampedKey, calls: ReadCalls): Promise<StoredObject | null> {
    const kept = await this.#objects.get(previousKeyOf(object.key), calls);
    return kept !== null && isCopyOf(kept, object) ? kept : null;
  }

  async delete(object: StampedKey, calls: WriteCalls): Promise<void> {
    const kept = await this.get(object, calls);
    if (kept !== null) await this.#objects.delete(previousKeyOf(object.key), kept, calls);
  }
}

export function previousKeyOf(key: string): string {
  return `${key}.previous`;
}

/** Whether the mirror created an object for a rollback. Another program or environment can have an object with the same name. */
export function isCopyOf({ metadata }: StoredObject, { stamp }: StampedKey): boolean {
  const kept = stampOf(metadata);
  return isOwnFor(kept, stamp, stamp.environment);
}
