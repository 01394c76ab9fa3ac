import {
  type ChangeRefusal,
  type Index,
  isJoint,
  isMember,
  type Status,
  type TransferOutcome,
  type TransferRefusal,
} from '@env-cli/raft';

/**
 * The result of a membership change. `unsafe`: the safety check failed. `unknown`: this member lost leadership or stopped before
 * the change was confirmed.
 */
export type ChangeResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'refused'; readonly refusal: ChangeRefusal }
  | { readonly kind: 'unsafe' }
  | { readonly kind: 'unknown' };

/** The result of a leadership transfer. `unknown`: this member stopped. */
export type TransferResult =
  | { readonly kind: 'ended'; readonly outcome: TransferOutcome }
  | { readonly kind: 'refused'; readonly refusal: TransferRefusal }
  | { readonly kind: 'unknown' };

interface WaitingChange {
  /** Null until the change is in the log. */
  index: Index | null;
  readonly done: (result: ChangeResult) => void;
}

/**
 * Membership changes and leadership transfers that were requested on this member and have no result yet. The core allows one of
 * each at a time.
 */
export class PendingChanges {
  readonly #changes = new Map<number, WaitingChange>();
  readonly #transfers = new Map<number, (result: TransferResult) => void>();

  addChange(id: number, done: (result: ChangeResult) => void): void {
    this.#changes.set(id, { index: null, done });
  }

  addTransfer(id: number, done: (result: TransferResult) => void): void {
    this.#transfers.set(id, done);
  }

  /** Records the log index of a change. Returns false if `id` is not a change. */
  proposed(id: number, index: Index): boolean {
    const change = this.#changes.get(id);
    if (change !== undefined) change.index = index;
    return change !== undefined;
  }

  endChange(id: number, result: ChangeResult): void {
    const change = this.#changes.get(id);
    this.#changes.delete(id);
    change?.done(result);
  }

  endTransfer(id: number, result: TransferResult): void {
    const done = this.#transfers.get(id);
    this.#transfers.delete(id);
    done?.(result);
  }

  /**
   * Completes the changes whose configuration is confirmed. From then on, removed members can be switched off. A leader that
   * removed itself and lost leadership before the confirmation cannot learn the outcome, so it reports `unknown`.
   */
  settle({
    id: self,
    role,
    configuration,
    configurationIndex,
    configurationConfirmed,
  }: Pick<Status, 'id' | 'role' | 'configuration' | 'configurationIndex' | 'configurationConfirmed'>): void {
    if (this.#changes.size === 0 || isJoint(configuration)) return;
    if (!configurationConfirmed && (role === 'leader' || isMember(configuration, self))) return;
    const kind = configurationConfirmed ? 'done' : 'unknown';
    for (const [id, { index }] of this.#changes) if (index !== null && index <= configurationIndex) this.endChange(id, { kind });
  }

  /** Called after a snapshot was installed. It does not reveal which changes it contains. */
  forgetChanges(): void {
    for (const [id, { index }] of this.#changes) if (index !== null) this.endChange(id, { kind: 'unknown' });
  }

  /** Called when this member stops. */
  abandon(): void {
    for (const id of this.#changes.keys()) this.endChange(id, { kind: 'unknown' });
    for (const id of this.#transfers.keys()) this.endTransfer(id, { kind: 'unknown' });
  }
}
