import type { TransferResult } from './pending-changes.ts';

export interface StepDownPorts {
  /** Asks the core to transfer leadership to the voter with the longest log. `done` is called once. */
  readonly transfer: (done: (result: TransferResult) => void) => void;
  /** Called once if no voter took over in time. The member must then give up leadership without a successor. */
  readonly onNoSuccessor: () => void;
}

/**
 * Ends the leadership of a member that should not lead, for example because it is slow. It first transfers leadership to an
 * up-to-date voter, which avoids the wait for an election. If that fails, the member steps down without a successor.
 */
export class LeaderStepDown {
  readonly #ports: StepDownPorts;
  #startedCount = 0;
  /** Identifies the current leadership. Results of a transfer that belongs to an earlier one are ignored. */
  #leadershipCount = 0;
  #state: 'none' | 'wanted' | 'asked' = 'none';

  constructor(ports: StepDownPorts) {
    this.#ports = ports;
  }

  /** The number of step-downs that were started. */
  get startedCount(): number {
    return this.#startedCount;
  }

  /** True while a step-down is in progress. Commands proposed during that time could have an unknown outcome. */
  get isRunning(): boolean {
    return this.#state !== 'none';
  }

  /** Starts a step-down. Returns false if one is already in progress. */
  start(): boolean {
    if (this.isRunning) return false;
    this.#startedCount++;
    this.#requestTransfer();
    return true;
  }

  /** Called on each tick. Retries a transfer that was refused because another transfer was in progress. */
  ticked(): void {
    if (this.#state === 'wanted') this.#requestTransfer();
  }

  /** Called when the role of this member changed. */
  leadershipEnded(): void {
    this.#leadershipCount++;
    this.#state = 'none';
  }

  #requestTransfer(): void {
    const leadership = this.#leadershipCount;
    this.#state = 'asked';
    this.#ports.transfer((result) => {
      if (leadership !== this.#leadershipCount) return;
      const waits = result.kind === 'refused' && result.refusal.code === 'transferring';
      this.#state = waits ? 'wanted' : 'none';
      if (result.kind === 'ended' && result.outcome !== 'leadership-ended') this.#ports.onNoSuccessor();
    });
  }
}
