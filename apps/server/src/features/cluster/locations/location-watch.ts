import { survivalFigures } from '@env-cli/operating';

import type { Log } from '../../../base/observability/log.ts';
import { every } from '../../../base/services.ts';
import { acceptsConnections } from '../../../calls/secrets/leadership-transfer.ts';
import type { Member } from '../../../member/member.ts';
import { LeaderPreference, type LeaderPreferenceOptions, type Successor } from './leader-preference.ts';

export interface LocationWatchOptions extends LeaderPreferenceOptions {
  /** The interval of heartbeats in milliseconds. */
  readonly tickMs: number;
  readonly log: Log;
}

/** Executes the transfers of {@link LeaderPreference}, and reports the metrics of locations. */
export class LocationWatch {
  readonly stop: () => void;
  readonly #member: Member;
  readonly #options: LocationWatchOptions;
  readonly #preference: LeaderPreference;
  readonly #transfers = { done: 0, failed: 0 };
  #isTransferring = false;

  constructor(member: Member, options: LocationWatchOptions) {
    this.#member = member;
    this.#options = options;
    this.#preference = new LeaderPreference(options);
    this.stop = every(options.tickMs, () => this.#tick());
  }

  figures(): Record<string, number> {
    return {
      ...survivalFigures(this.#member.view().members),
      'location_transfers_total{outcome="done"}': this.#transfers.done,
      'location_transfers_total{outcome="failed"}': this.#transfers.failed,
    };
  }

  #tick(): void {
    const successor = this.#isTransferring ? null : this.#preference.tick(this.#member.view());
    if (successor === null) return;
    this.#isTransferring = true;
    void this.#transfer(successor).finally(() => (this.#isTransferring = false));
  }

  async #transfer(successor: Successor): Promise<void> {
    const { tickMs, electionTicks, log } = this.#options;
    const to = successor.memberId;
    const address = this.#member.view().members.find(({ memberId }) => memberId === to)?.apiAddress ?? null;
    // A member that waits for its master key would return leadership at once.
    if (!(await acceptsConnections(address))) {
      log.warn(
        `member ${to} has a preferred location, but does not become the leader until its API at ${address} accepts connections`,
      );
      return;
    }
    // Raft ends a transfer after one election timeout.
    const deadline = performance.now() + 2 * electionTicks * tickMs;
    const reply = await this.#member.request({ kind: 'transfer', to }, deadline).catch(() => null);
    if (reply?.kind === 'done') {
      this.#transfers.done++;
      this.#preference.transferred(successor);
      log.info(`leadership was transferred to member ${to}, which has a preferred location`);
    } else if (reply?.kind !== 'refused') {
      this.#transfers.failed++;
      this.#preference.transferFailed(successor);
      log.warn(`member ${to} has a preferred location, but did not take leadership in time. The next attempt waits longer`);
    }
  }
}
