import type { MirrorRow } from '@env-cli/mirroring';
import type { Forecast, LiveStatus, OutboxWorker, PlannedEnvironment, RunProgress } from '@env-cli/outbox';

import { token } from '../../../base/providers.ts';
import type { MirrorCosts } from '../costs/mirror-costs.ts';
import type { DriftHistory } from './drift-history.ts';

/** The row of a mirror after a change, and the principal that asks for this change. */
export type ForecastMirror = MirrorRow & { readonly author: string };

/** The part of the outbox worker that the API uses. The worker runs only on the leader. */
export interface OutboxView {
  /**
   * The status of an environment that only the worker knows; null if there is none. `due` is the kind of the outbox row, or null.
   */
  status(mirror: number, environment: string, due: 'deliver' | 'withdraw' | null): LiveStatus | null;
  /** Plans deliveries of these environments. Reads the target and changes nothing. */
  plan(mirror: number, environments: readonly string[]): Promise<readonly PlannedEnvironment[]>;
  /** Adds to `forecast` what a mirror would do with this row. Reads the target and changes nothing. */
  readonly forecast: (proposed: ForecastMirror, forecast: Forecast, progress: RunProgress) => Promise<void>;
  readonly repair: OutboxWorker['repair'];
  readonly scanStatus: OutboxWorker['scanStatus'];
  readonly drift: DriftHistory['of'];
  readonly lastDriftMs: DriftHistory['lastMs'];
  /** Opens a target for one request of a user. Works on every member. */
  readonly withTarget: OutboxWorker['withTarget'];
  /** Tests the target of a mirror with a probe. */
  readonly probe: OutboxWorker['probe'];
  /** Delivers an environment before the others, because a client waits for it. Has no effect on a member that does not lead. */
  expedite(mirror: number, environment: string): void;
  readonly retry: OutboxWorker['retry'];
  /** The calls of a mirror since this member leads; null if it does not. */
  readonly usage: OutboxWorker['usage'];
  /** The cost of a mirror in US dollars; null if it is not known. */
  monthlyCostUsd(mirror: number): number | null;
  /** Null if this member never delivers. */
  readonly costs: MirrorCosts | null;
}

export const OUTBOX = token<OutboxView>('outbox');
