import { exactHeaders } from '../calls/header.ts';
import type { Consistency, ReadOptions, View } from '../calls/options.ts';
import { backoffMs, type BackoffOptions } from '../connection/backoff.ts';
import type { Members } from '../connection/members.ts';
import type { Change } from '../environments/change.ts';
import type { GetAnswer } from '../environments/environment-calls.ts';
import type { Environment } from '../environments/environment.ts';
import type { Environments } from '../environments/environments.ts';
import type { Lag } from '../environments/lag.ts';
import type { EnvCliError } from '../errors/error.ts';
import type { Watch } from '../watch/watch.ts';
import { applyChange } from './apply-change.ts';
import { asError, FailureRule, isRevoked, isUnavailable, pause } from './failure-rule.ts';
import { HistoryGuard } from './history-guard.ts';
import { type History, historyOfToken, historyProblemOf } from './history.ts';
import type { Handover } from './live-options.ts';
import { type Origin, unknownClusterId } from './origin.ts';

/** The environment to follow. */
export interface FollowTarget {
  readonly name: string;
  readonly namespace: string;
  readonly view: View;
  /** Consistency of all reads. */
  readonly consistency: Consistency;
  /** Token for the first read. */
  readonly token: string | undefined;
  readonly handover?: Handover | undefined;
  /** The values of an earlier process. No older ones are reported. */
  readonly origin?: Origin | null;
}

/** Callbacks of a follower. */
export interface FollowerListener {
  /** Whether values are available. If they are, errors are treated as temporary. */
  readonly hasValues: () => boolean;
  /** Receives the newest state. Can throw an error, which ends the follower. */
  readonly onState: (environment: Environment, lag?: Lag) => void;
  readonly onDeleted: () => void;
  /** The cluster confirmed that the last reported state is current, or was `lag` ago. */
  readonly onConfirmed: (lag?: Lag) => void;
  /** A watch continues. The changes from its interruption can still follow. */
  readonly onResumed: (lag?: Lag) => void;
  /** The cluster does not respond or returned an error. The follower tries again. */
  readonly onUnavailable: (error: EnvCliError) => void;
  /** The next states belong to this history. */
  readonly onHistory: (history: History) => void;
}

export interface FollowerServices {
  readonly environments: Pick<Environments, 'get' | 'watch'>;
  readonly members: Pick<Members, 'current' | 'failed'>;
  readonly backoff: BackoffOptions;
  readonly random: () => number;
  /** Whether the client uses a token of an issuer. */
  readonly hasIssuedToken: () => boolean;
}

/** After these errors, the tokens of the follower are invalid. */
const historyResetReasons: ReadonlySet<string> = new Set(['EPOCH_CHANGED', 'TOKEN_AHEAD', 'TOKEN_FOREIGN']);

/** Whether the newest state must be read because the history, or the visible part of it, differs from the expected one. */
function mustReadAgain({ reason }: EnvCliError): boolean {
  const isMissing = reason === 'COMPACTED' || reason === 'REVISION_IN_FUTURE';
  return isMissing || reason === 'RIGHTS_CHANGED' || historyResetReasons.has(reason);
}

/**
 * Follows one environment, and starts again whenever a watch ends. A round starts a watch and reads the environment in the
 * meantime. If the watch starts after the revision of that read, the follower also reads the state right before the start.
 *
 * No change between the read and the watch is lost, at any consistency level and with any members. The watch does not have to
 * read the log from the last change of the environment, which can be old. A reported state is never older than the previous one,
 * unless the cluster was restored.
 */
export class LiveFollower {
  readonly #services: FollowerServices;
  readonly #target: FollowTarget;
  readonly #listener: FollowerListener;
  readonly #signal: AbortSignal;
  readonly #rule: FailureRule;
  /** The newest known state; null if there is none or the environment was deleted. */
  #newest: Environment | null = null;
  /** The revision of the newest known change, including deletions. */
  #lastRevision = 0;
  /** A state with this revision is in use, and has to be read again. */
  #floorRevision: number;
  readonly #guard: HistoryGuard;
  #token: string | undefined;
  /** Number of confirmations from the cluster. */
  #confirmations = 0;

  constructor(parts: {
    readonly services: FollowerServices;
    readonly target: FollowTarget;
    readonly listener: FollowerListener;
    /** Ends the follower. */
    readonly signal: AbortSignal;
  }) {
    this.#services = parts.services;
    this.#target = parts.target;
    this.#listener = parts.listener;
    this.#signal = parts.signal;
    this.#token = parts.target.token;
    const { handover, origin = null } = parts.target;
    const { environment, token = '', firstDeniedPauseMs } = handover ?? {};
    const isKnown = origin !== null && origin.clusterId !== unknownClusterId;
    this.#guard = new HistoryGuard(isKnown ? { clusterId: origin.clusterId, epoch: origin.epoch } : historyOfToken(token));
    this.#floorRevision = origin?.revision ?? 0;
    this.#rule = new FailureRule(parts.services.backoff, parts.services.hasIssuedToken, firstDeniedPauseMs);
    // The revisions of another region cannot be compared with those of the watch.
    if (environment === undefined || environment.home !== undefined) return;
    this.#newest = environment;
    this.#lastRevision = environment.modifyRevision;
  }

  /** Runs until the signal is aborted. Rejects with CLIENT_CLOSED, and with any permanent error before values are available. */
  async run(): Promise<void> {
    let failures = 0;
    while (!this.#signal.aborted) {
      const confirmationsBefore = this.#confirmations;
      try {
        await this.#followOnce();
        failures = 0;
      } catch (caught) {
        if (this.#signal.aborted) return;
        const error = this.#guard.explain(asError(caught));
        const isWithdrawn = this.#onFailure(error);
        failures = this.#confirmations === confirmationsBefore ? failures + 1 : 1;
        // The newest state can be read at once. After repeated failures, the follower waits.
        if (mustReadAgain(error) && failures === 1) continue;
        const isDenied = historyProblemOf(error) === 'lost-access' || (this.#target.handover !== undefined && isRevoked(error));
        if (isWithdrawn || isDenied) {
          await pause(this.#rule.nextDeniedPauseMs(), this.#signal);
          continue;
        }
      }
      await pause(backoffMs(Math.max(1, failures), this.#services.backoff, this.#services.random()), this.#signal);
    }
  }

  /** Throws the error if it ends the follower. Returns whether the client counts as revoked. */
  #onFailure(error: EnvCliError): boolean {
    if (error.reason === 'CLIENT_CLOSED') throw error;
    const hasValues = this.#listener.hasValues();
    // A token of another cluster is an error of the caller.
    if (!hasValues && (error.reason === 'TOKEN_FOREIGN' || !(isUnavailable(error) || mustReadAgain(error)))) throw error;
    if (historyResetReasons.has(error.reason)) this.#token = undefined;
    // The next response shows whether another history replaces the known one.
    if (error.reason === 'TOKEN_AHEAD') this.#forgetRevisions();
    const { members } = this.#services;
    // Another address can belong to the right cluster.
    if (historyProblemOf(error) !== undefined && members.current !== null) members.failed(members.current);
    const isWithdrawn = this.#rule.withdraws(error);
    // The same revision can show more or less than before.
    if (error.reason === 'RIGHTS_CHANGED' || isWithdrawn) {
      if (this.#newest !== null) this.#floorRevision = Math.max(this.#floorRevision, this.#lastRevision);
      this.#lastRevision = 0;
    }
    if (isWithdrawn) this.#deleted(0);
    this.#listener.onUnavailable(error);
    return isWithdrawn;
  }

  #forgetRevisions(): void {
    this.#newest = null;
    this.#lastRevision = 0;
    this.#floorRevision = 0;
  }

  /** Throws unless the state of a response may replace the values. */
  #admit(token: string, lag: Lag | undefined, hasEnvironment: boolean): void {
    if (this.#guard.admit({ token, lag, hasEnvironment })) {
      this.#token = undefined;
      this.#forgetRevisions();
    }
    if (this.#guard.history !== null) this.#listener.onHistory(this.#guard.history);
  }

  /** Returns the first revision of a watch. A read that finds no environment names no history, but the watch does. */
  async #started(watch: Watch): Promise<number> {
    const revision = await watch.started;
    this.#admit(watch.resumeToken, watch.lag, false);
    return revision;
  }

  /** Runs one watch until it ends. */
  async #followOnce(): Promise<void> {
    const watch = this.#watch();
    try {
      const isForwarded = await this.#followLocally(watch).then(
        () => false,
        (error: unknown) => this.#acceptForwarding(watch, asError(error)),
      );
      if (isForwarded || watch.spansRegions) await this.#followElsewhere(watch);
    } finally {
      await watch.return();
    }
  }

  /** Returns whether the home serves the reads even if the watch stays in this region. Throws unless a home can serve them. */
  async #acceptForwarding(watch: Watch, error: EnvCliError): Promise<boolean> {
    const followsHome = this.#target.handover !== undefined;
    const hasCopy = error.details.metadata['copy'] !== 'none';
    if (error.offeredHome === undefined || (hasCopy && !followsHome)) throw error;
    // Without a copy, the watch is refused too, unless the name is in a spread placement.
    await watch.started.catch(async (refusal: unknown) => {
      if (followsHome) await this.#readAtHome();
      // An error that offers the home shows that the values are current.
      throw followsHome && asError(refusal).reason === 'NOT_HOME' ? error : refusal;
    });
    return hasCopy;
  }

  async #followLocally(watch: Watch): Promise<void> {
    const readRevision = await this.#readNewest().catch(async (error: unknown) => {
      if (asError(error).reason === 'ENVIRONMENT_NOT_FOUND' && this.#guard.history !== null) await this.#started(watch);
      throw error;
    });
    const upTo = (await this.#started(watch)) - 1;
    if (watch.spansRegions) return;
    const { lag } = watch;
    // The watch can have shown another history than the read, which is then forgotten.
    if (readRevision < upTo || this.#newest === null) await this.#catchUp(upTo, lag);
    this.#onConfirmed(lag);
    // Leaving a `for await` loop would end the watch.
    for (let next = await watch.next(); next.done !== true && !watch.spansRegions; next = await watch.next()) {
      if (next.value.kind === 'changes' && !this.#apply(next.value.changes, next.value.lag)) return;
      this.#onConfirmed(next.value.lag);
    }
  }

  /** Returns the revision up to which the reported state has all changes, or 0. */
  async #readNewest(): Promise<number> {
    let { consistency } = this.#target;
    let found = await this.#read(0, consistency);
    // Only the leader knows whether this member is behind, or the state in use is gone.
    if (consistency !== 'strong' && found !== 'skipped' && (found?.environment.modifyRevision ?? 0) < this.#floorRevision)
      found = await this.#read(0, (consistency = 'strong'));
    if (found === null || found === 'skipped') return 0;
    this.#publishIfNewer(found.environment, found.lag, consistency === 'strong');
    return exactHeaders.has(found.header) ? found.header.revision : 0;
  }

  /** The revisions of several regions have no order, so each change leads to a strong read. */
  async #followElsewhere(watch: Watch): Promise<void> {
    await this.#readAtHome();
    this.#onConfirmed();
    for await (const event of watch) {
      if (event.kind === 'changes' && !event.changes.every((change) => isContainedIn(this.#newest, change)))
        await this.#readAtHome();
      this.#onConfirmed(event.lag);
    }
  }

  /** Counts as no confirmation, so that the backoff grows while the watch is refused. */
  async #readAtHome(): Promise<void> {
    const { name, namespace, view } = this.#target;
    const options = { namespace, view, signal: this.#signal, consistency: 'strong' } as const;
    try {
      const { header, environment } = await this.#services.environments.get(name, options);
      this.#admit(header.token, undefined, true);
      this.#token = header.token;
      this.#newest = environment;
      this.#lastRevision = 0;
      this.#listener.onState(environment);
    } catch (error) {
      if (asError(error).reason !== 'ENVIRONMENT_NOT_FOUND' || !this.#listener.hasValues()) throw error;
      this.#deleted(0);
    }
  }

  /** `isAuthoritative`: the read was strong. An older state then means that the history was replaced. */
  #publishIfNewer(environment: Environment, lag: Lag | undefined, isAuthoritative: boolean): void {
    const { modifyRevision } = environment;
    if (isAuthoritative && modifyRevision < this.#lastRevision) this.#forgetRevisions();
    if (modifyRevision > this.#lastRevision) this.#publish(environment, lag);
  }

  /** Reports the state at `upTo` if it is newer than the known state. The watch delivers later changes. */
  async #catchUp(upTo: number, lag: Lag | undefined): Promise<void> {
    if (this.#lastRevision >= upTo || this.#floorRevision > upTo) return;
    const found = await this.#read(upTo, this.#target.consistency);
    if (found === null) this.#deleted(upTo);
    else if (found !== 'skipped') this.#publishIfNewer(found.environment, lag, false);
  }

  /** Applies changes and reports the result. Returns false if the environment must be read again. */
  #apply(changes: readonly Change[], lag: Lag | undefined): boolean {
    const before = this.#newest;
    for (const change of changes) {
      if (change.revision <= this.#lastRevision) continue;
      // Only a strong read shows whether this member is behind, or a new cluster counts its revisions again.
      if (change.revision < this.#floorRevision) return false;
      if (change.kind === 'deleted') {
        this.#deleted(change.revision);
        continue;
      }
      const after = applyChange(this.#newest, change);
      if (after === null) return false;
      this.#newest = after;
      this.#lastRevision = after.modifyRevision;
    }
    if (this.#newest !== null && this.#newest !== before) this.#publish(this.#newest, lag);
    return true;
  }

  #publish(environment: Environment, lag: Lag | undefined): void {
    this.#floorRevision = 0;
    this.#newest = environment;
    this.#lastRevision = environment.modifyRevision;
    this.#confirmations++;
    this.#listener.onState(environment, lag);
  }

  /** `revision`: the revision of the deletion or a later one; 0 if the client may no longer see the environment. */
  #deleted(revision: number): void {
    this.#newest = null;
    this.#lastRevision = revision;
    if (revision > 0) this.#floorRevision = 0;
    this.#listener.onDeleted();
  }

  #onConfirmed(lag?: Lag): void {
    this.#rule.onConfirmed();
    this.#confirmations++;
    this.#listener.onConfirmed(lag);
  }

  #watch(): Watch {
    const { name, namespace, view } = this.#target;
    const watch: Watch = this.#services.environments.watch({
      name,
      namespace,
      view,
      signal: this.#signal,
      progress: true,
      onInterrupted: (error) => this.#listener.onUnavailable(this.#guard.explain(error)),
      onResumed: () => {
        this.#rule.onConfirmed();
        this.#confirmations++;
        this.#listener.onResumed(watch.lag);
      },
    });
    return watch;
  }

  /** Reads the environment at a revision; 0 reads the newest. Returns null if it was deleted. */
  async #read(revision: number, consistency: Consistency): Promise<GetAnswer | null | 'skipped'> {
    const { name, namespace, view } = this.#target;
    const token = consistency === 'strong' || this.#token === undefined ? {} : { token: this.#token };
    // The token of an earlier response can need another region. The read at the start revision of the watch needs none.
    const isOptional =
      consistency === 'eventual' && revision === 0 && this.#token !== undefined && this.#token !== this.#target.token;
    const skip = isOptional ? new AbortController() : null;
    const signal = skip?.signal ?? this.#signal;
    // Node.js 20.0 has no `AbortSignal.any`.
    const abort = (): void => skip?.abort();
    this.#signal.addEventListener('abort', abort);
    // The start ends before the read does, and its error must say what to do.
    const onRetry = (refusal: EnvCliError): void => {
      if (refusal.reason === 'HOME_UNREACHED' && skip !== null) skip.abort();
      else if (refusal.reason === 'HOME_UNREACHED' || refusal.reason === 'COPY_INCOMPLETE') this.#listener.onUnavailable(refusal);
    };
    // The revisions must be those of the watch.
    const options: ReadOptions = { home: false, namespace, view, signal, consistency, revision, ...token };
    try {
      const found = await this.#services.environments.get(name, { ...options, onRetry });
      const { header, lag } = found;
      this.#admit(header.token, lag, true);
      if (header.token !== '') this.#token = header.token;
      return found;
    } catch (error) {
      const { reason, details } = asError(error);
      if (this.#signal.aborted) throw error;
      if (skip !== null && (skip.signal.aborted || (reason === 'NOT_HOME' && details.metadata['copy'] !== 'none')))
        return 'skipped';
      // Before values are available, an unknown name is an error of the caller.
      const mayBeBehind = this.#floorRevision > 0 && consistency !== 'strong' && revision === 0;
      if (reason === 'ENVIRONMENT_NOT_FOUND' && (this.#listener.hasValues() || mayBeBehind)) return null;
      // This member is behind the member that serves the watch.
      if (reason === 'REVISION_IN_FUTURE' && consistency !== 'strong') return await this.#read(revision, 'strong');
      throw error;
    } finally {
      this.#signal.removeEventListener('abort', abort);
    }
  }
}

function isContainedIn(environment: Environment | null, { region, revision }: Change): boolean {
  return environment !== null && environment.home === region && environment.modifyRevision >= revision;
}
