import { type Client, EnvCliError } from '@env-cli/client';

import type { Trial } from './trial.ts';

/** Size of one value, close to the maximum for values. */
const valueBytes = 250 * 1024;
/** Number of bytes to write between two checks of the log. */
const portionBytes = 8 * 1024 * 1024;
/**
 * Four times the size of the log tail that members keep for slow followers. See `tailBytesMax` in
 * libs/consensus/replica/src/replica-limits.ts.
 */
const logBytesMax = 4 * 64 * 1024 * 1024;
/** Number of concurrent writes. */
const concurrentWrites = 4;

/** Lets the log grow but not the state, with writes that fail when they are applied. */
export class LogFiller {
  readonly #admin: Client;

  constructor(admin: Client) {
    this.#admin = admin;
  }

  /** Writes until `isOver` returns true or `bytesMax` bytes are in the log. */
  async fill(isOver: () => boolean, bytesMax: number): Promise<void> {
    await this.#admin.environments.set('filler', { X: '' }, { createIfAbsent: true });
    const variables = { X: 'x'.repeat(valueBytes) };
    let left = Math.ceil(bytesMax / valueBytes);
    const writer = async (): Promise<void> => {
      while (left-- > 0 && !isOver()) await this.#refused(variables);
    };
    await Promise.all(Array.from({ length: concurrentWrites }, writer));
  }

  /**
   * Writes until all running members have compacted the entry after `index`. A member whose log ends at `index` then needs a
   * snapshot.
   */
  async outgrow(trial: Trial, index: number): Promise<void> {
    for (let bytes = 0; bytes < logBytesMax; bytes += portionBytes) {
      await this.fill(() => false, portionBytes);
      const views = await Promise.all(trial.running.map((id) => trial.viewOf(id)));
      if (views.every(({ firstLogIndex }) => firstLogIndex > index + 1)) return;
    }
    throw new Error(`after ${logBytesMax} bytes, a member still has log entry ${index + 1}`);
  }

  /** Writes until a member exits. It must be armed to be killed when its log starts or removes a segment. */
  async fillUntilExit(trial: Trial, id: number): Promise<void> {
    await this.fill(() => trial.cluster.member(id).process === null, logBytesMax);
  }

  async #refused(variables: Readonly<Record<string, string>>): Promise<void> {
    const operations = [{ kind: 'set', environment: 'filler', variables }] as const;
    try {
      await this.#admin.environments.write({ operations, conditions: [{ kind: 'absent', environment: 'filler' }] });
    } catch (error) {
      const isExpected = error instanceof EnvCliError && ['CONDITION_FAILED', 'REPLAYED_REFUSAL'].includes(error.reason);
      if (!isExpected) throw error;
      return;
    }
    throw new Error('a write succeeded although its condition was false');
  }
}
