import type { Lag } from '../environments/lag.ts';
import { EnvCliError, noDetails } from '../errors/error.ts';
import { isOfOtherHistory } from '../errors/other-history.ts';
import { emptyCluster, type History, historyOfToken, isReplaced, lostAccess, replacedCluster } from './history.ts';

/**
 * Decides for the values of one environment what a response of another history means: a restore that they follow, or an outage.
 *
 * @internal
 */
export class HistoryGuard {
  #history: History | null;

  /** `history`: that of the values so far. */
  constructor(history: History | null = null) {
    this.#history = history;
  }

  get history(): History | null {
    return this.#history;
  }

  /**
   * Accepts a response with a read token or a resume token, or throws an outage. Returns whether the history has changed.
   *
   * @internal
   */
  admit({
    token,
    lag,
    hasEnvironment,
  }: {
    readonly token: string;
    readonly lag?: Lag | undefined;
    readonly hasEnvironment: boolean;
  }): boolean {
    const known = this.#history;
    const found = historyOfToken(token);
    if (found === null || (found.clusterId === known?.clusterId && found.epoch === known.epoch)) return false;
    if (known !== null) {
      if (isReplaced(found, known)) throw replacedCluster(found, known);
      if (found.clusterId !== known.clusterId && !hasEnvironment) throw emptyCluster(found, known);
      // A restored region gets the later writes back when it rejoins.
      if (lag?.problem != null) throw notRejoined(lag.problem);
    }
    this.#history = found;
    return known !== null;
  }

  /**
   * Turns a refusal into an outage if a restore or a new cluster explains it.
   *
   * @internal
   */
  explain(error: EnvCliError): EnvCliError {
    const known = this.#history;
    if (known === null || !isOfOtherHistory(error, known)) return error;
    const { cluster_id: clusterId = known.clusterId, epoch = known.epoch } = error.details.metadata;
    const found = { clusterId, epoch: Number(epoch) };
    return isReplaced(found, known) ? replacedCluster(found, known) : lostAccess(error);
  }
}

/** The problem of a lag names the step for an operator. */
const followsByItself = 'Updates resume when that is solved.';

/** The outage while a member responds with a state that falls behind. */
export function lagError(problem: string): EnvCliError {
  return new EnvCliError({ reason: 'HOME_UNREACHED', message: problem, next: followsByItself });
}

/** The outage while a restored region can lack writes that the client has seen. It needs an operator, so logs show it in any outage. */
export function notRejoined(problem: string): EnvCliError {
  const details = { ...noDetails, metadata: { cause: 'not-rejoined', history: 'other', problem } };
  return new EnvCliError({ reason: 'HOME_UNREACHED', message: problem, details, next: followsByItself });
}
