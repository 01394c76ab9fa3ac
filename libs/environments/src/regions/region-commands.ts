import type { StateTransaction } from '@env-cli/keyspace';
import type { MirrorState } from '@env-cli/mirroring';
import { afterRestore, applyEvent, conflictKey, type Federation, writeFederation } from '@env-cli/regions';
import { unreachable } from '@env-cli/support';

import type { StateCaches } from '../apply/state-caches.ts';
import type { CommandResult } from '../results/command-result.ts';
import type { WriteApplier } from '../writes/write-applier.ts';
import type { RegionBody, TakeChangesBody } from './region-bodies.ts';
import { takeChanges } from './take-changes.ts';

/** Applies the commands of a federation. */
export class RegionCommands {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;
  readonly #writer: WriteApplier;
  readonly #mirrors: MirrorState;

  constructor(transaction: StateTransaction, caches: StateCaches, writer: WriteApplier, mirrors: MirrorState) {
    this.#transaction = transaction;
    this.#caches = caches;
    this.#writer = writer;
    this.#mirrors = mirrors;
  }

  apply(namespace: string, body: RegionBody): CommandResult {
    const { conflicts, progress } = this.#transaction;
    const { revision, peopleTimeMs: timeMs } = progress;
    switch (body.kind) {
      case 'change-regions':
        return this.#store(applyEvent(this.#caches.federation, body.event, { revision, timeMs }));
      case 'take-changes':
        return this.#take(body);
      case 'dismiss-conflicts': {
        const keys = body.conflicts.map((id) => conflictKey(namespace, id)).filter((key) => conflicts.get(key) !== undefined);
        for (const key of keys) conflicts.remove(key);
        return { kind: keys.length === 0 ? 'unchanged' : 'applied', revision };
      }
      default:
        return unreachable(body);
    }
  }

  /** Call it after the command `restore`. The region is the home of no placement until it has asked the others. */
  markRestored(): void {
    const { federation } = this.#caches;
    if (federation !== null) this.#store(afterRestore(federation, this.#transaction.progress.gaps.at(-1)!.below));
  }

  #take(body: TakeChangesBody): CommandResult {
    const { federation, seals } = this.#caches;
    for (const { name: environment, variables } of seals ? body.changes : []) {
      const plain = variables.find(({ secret, value }) => secret && value.kind === 'plain');
      if (plain !== undefined)
        return { kind: 'refused', refusal: { code: 'secret-not-sealed', environment, variable: plain.name } };
    }
    return this.#store(federation && takeChanges({ transaction: this.#transaction, writer: this.#writer, federation }, body));
  }

  #store(after: Federation | null): CommandResult {
    if (after === null) return { kind: 'refused', refusal: { code: 'regions-changed' } };
    const { revision } = this.#transaction.progress;
    if (after === this.#caches.federation) return { kind: 'unchanged', revision };
    writeFederation(this.#transaction, after, this.#caches.federation);
    if (this.#caches.federation !== null) this.#mirrors.federationChanged(this.#caches.federation, after);
    this.#caches.federation = after;
    return { kind: 'applied', revision };
  }
}
