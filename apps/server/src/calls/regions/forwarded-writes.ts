import { fromBinary } from '@bufbuild/protobuf';
import { durationMs } from '@bufbuild/protobuf/wkt';
import { currentEnvironment } from '@env-cli/environments';
import { RegionError } from '@env-cli/federation';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import { includesWrite, lineageAt, type Mark, placedById } from '@env-cli/regions';
import { Environments, type WriteRequest, WriteRequestSchema, type WriteResponse, WriteResponseSchema } from '@env-cli/wire';

import { type Member, MemberUnavailable, type MonotonicMs } from '../../member/member.ts';
import type { CallContext } from '../admission/call-context.ts';
import { errorInfoOf } from '../errors/error-reason.ts';
import { ForwardedStatus } from '../errors/faults.ts';
import { Refused } from '../errors/refusal.ts';
import { forwardedChange } from '../leader-calls.ts';
import { updatesOf } from '../requests/variable-inputs.ts';
import type { AccessControl } from '../rights/access-control.ts';
import { shownEnvironment } from '../rights/shown-refusal.ts';
import { mirrorWaitMsDefault, type ProposalResult } from '../writes/proposal-result.ts';
import { type KnownFederation, regionWaitMsMax } from '../reads/known-federation.ts';
import { MarkSearch, type PlacedState, rowOf } from './mark-search.ts';
import { homeUnreached, isUnfilled, lackOf } from './placed-names.ts';
import { isLeaderless, pathOf, type RegionCalls } from './region-calls.ts';
import type { SeenMarks } from './seen-marks.ts';
import { reachOf, withheldBy } from './withheld-rights.ts';
import { refusalOfRestore } from './write-revisions.ts';
import { type ForwardRoute, writtenNames } from './write-route.ts';

export interface ForwardingParts {
  readonly member: Member;
  readonly access: AccessControl;
  readonly known: KnownFederation;
  readonly seen: SeenMarks;
  readonly calls: RegionCalls;
}

interface Attempt {
  readonly context: CallContext;
  readonly request: WriteRequest;
  readonly route: ForwardRoute;
  /** The end of the wait for the copy. */
  readonly untilMs: MonotonicMs;
}

/** Sends writes to their home, and returns results and refusals in the revisions of this region. */
export class ForwardedWrites {
  readonly #parts: ForwardingParts;
  readonly #search = new MarkSearch();

  constructor(parts: ForwardingParts) {
    this.#parts = parts;
  }

  async write(attempt: Attempt): Promise<ProposalResult> {
    const { context, request, route } = attempt;
    const response = await this.#send(attempt);
    const { changed, replayed, dependents, mirrorsBehind, mirrorsStuck, heldVariables, marked } = response;
    const mark = { region: route.home.number, revision: Number(response.revision) };
    // Dependents can change in later revisions, up to that of the header.
    const resolved = request.awaitMirrors === undefined ? 0 : Number(response.header?.revision ?? 0);
    const awaited = { ...mark, revision: Math.max(mark.revision, resolved) };
    try {
      return await this.#afterArrival(attempt, awaited, (state, hasArrived) => {
        const { appliedIndex, revision: stateRevision } = readProgress(state.tables);
        if (!hasArrived) this.#parts.seen.note(context, mark);
        const result = {
          changed,
          replayed,
          dependents,
          mirrorsBehind,
          mirrorsStuck,
          heldVariables,
          marked,
          appliedIndex,
          stateRevision,
        };
        if (request.home !== undefined) return { ...result, revision: mark.revision };
        if (!hasArrived) return { ...result, revision: 0 };
        return { ...result, revision: changed ? this.#revisionOf(state, request, mark) : stateRevision };
      });
    } catch (error) {
      // Its code would tell the client that nothing was written.
      throw error instanceof MemberUnavailable ? outcomeUnknown(error) : error;
    }
  }

  async #send(attempt: Attempt): Promise<WriteResponse> {
    const { context, request, route } = attempt;
    const call = {
      ...forwardedChange(pathOf(Environments.method.write), WriteRequestSchema, request),
      details: route.details,
      isRepeatable: request.session !== undefined,
    };
    const [rights, names] = [this.#parts.access.rightsOf(context.identity), writtenNames(request)];
    const limits = { withheld: withheldBy(rights, names, ['read', 'reveal']), ...reachOf(rights, names, route.prefixes) };
    try {
      const response = await this.#parts.calls.forward(
        route.home,
        call,
        { ...context, identity: { ...context.identity, ...limits }, deadline: deadlineOf(attempt) },
        route.stay,
      );
      return fromBinary(WriteResponseSchema, response);
    } catch (error) {
      // A home of 0.8.0 refuses the field `no_guess`, and never guesses.
      const unguessed = request.operations.flatMap(updatesOf).filter(({ noGuess }) => noGuess);
      if (unguessed.length > 0 && error instanceof ForwardedStatus && errorInfoOf(error)?.reason === 'UNKNOWN_FIELD') {
        for (const update of unguessed) update.noGuess = false;
        return await this.#send(attempt);
      }
      if (isLeaderless(error)) throw homeUnreached(route.placement, 'its member has no leader', true);
      if (error instanceof ForwardedStatus && request.home === undefined) throw await this.#ownRefusal(attempt, error);
      if (!(error instanceof RegionError)) throw error;
      const mayHaveRun = (error.code === 'unreached' || error.code === 'unavailable') && !error.isUnsent;
      throw mayHaveRun ? outcomeUnknown(error) : homeUnreached(route.placement, error.message, true);
    }
  }

  async #ownRefusal(attempt: Attempt, error: ForwardedStatus): Promise<Error> {
    const { context, request, route } = attempt;
    const { reason, metadata = {} } = errorInfoOf(error) ?? {};
    const { namespace, names } = writtenNames(request);
    // A redaction at the home has no counterpart here, and its message names no revision.
    if (reason === 'REVISION_IN_FUTURE' || (reason === 'COMPACTED' && metadata['variable'] === undefined))
      return this.#read((tables) => refusalOfRestore({ tables, namespace }, request));
    const { environment = '', variable = '', field = '', current_revision: revision } = metadata;
    if ((reason !== 'CONDITION_FAILED' && reason !== 'ENVIRONMENT_EXISTS') || !names.includes(environment)) return error;
    return this.#afterArrival(attempt, { region: route.home.number, revision: Number(revision) }, (state) => {
      const row = rowOf(state, environment);
      const found = currentEnvironment(row, variable === '' ? null : (row?.live?.cursorAt(variable) ?? null));
      const current = shownEnvironment(found, { namespace, name: environment }, this.#parts.access.rightsOf(context.identity));
      const facts = { field, environment, current };
      return new Refused(
        reason === 'CONDITION_FAILED' ? { code: 'condition-failed', variable, ...facts } : { code: 'already-exists', ...facts },
      );
    });
  }

  /** Runs `work` on the first state that contains a write of the home, or on the present one when the wait ends. */
  async #afterArrival<T extends object>(
    attempt: Attempt,
    mark: Mark,
    work: (state: PlacedState, hasArrived: boolean) => T,
  ): Promise<T> {
    const { request, route, untilMs } = attempt;
    const { known } = this.#parts;
    const selection = writtenNames(request);
    for (;;) {
      const { appliedCount } = known.local;
      const result = await this.#read((tables) => {
        const federation = known.in(tables)!;
        const all = route.details.tenures.map(({ id }) => placedById(federation, id));
        const hasArrived = all.every((placed) => {
          if (placed?.holding.kind === 'home') return includesWrite(placed.holding.lineage, mark);
          return (
            placed?.holding.kind === 'copy' &&
            includesWrite(lineageAt(placed.holding), mark) &&
            !isUnfilled(placed.placement, placed.holding, selection)
          );
        });
        const isComing =
          request.home === undefined && all.every((placed) => placed !== null && lackOf(federation, placed) === null);
        if (!hasArrived && isComing && performance.now() < untilMs) return null;
        return work({ tables, federation, namespace: selection.namespace }, hasArrived);
      });
      if (result !== null) return result;
      await known.advanced(appliedCount, untilMs);
    }
  }

  /** 0 if a fill has skipped the write. A later revision would let a condition overlook the changes in between. */
  #revisionOf(state: PlacedState, request: WriteRequest, mark: Mark): number {
    const { names } = writtenNames(request);
    return Math.max(0, ...names.map((name) => this.#search.revisionOf(state, name, mark, names.length) ?? 0));
  }

  /** The deadline of the call can have passed while the home waited for mirrors. */
  #read<T>(work: (tables: ReadTables) => T): Promise<T> {
    return this.#parts.member.read(
      { freshness: { kind: 'any' }, appliedIndex: 0, deadline: performance.now() + regionWaitMsMax },
      work,
    );
  }
}

function deadlineOf({ context, request: { awaitMirrors } }: Attempt): MonotonicMs {
  if (context.hasDeadline) return context.deadline;
  const deadline = Math.min(context.deadline, performance.now() + regionWaitMsMax);
  if (awaitMirrors === undefined) return deadline;
  return deadline + (awaitMirrors.timeout === undefined ? mirrorWaitMsDefault : durationMs(awaitMirrors.timeout));
}

function outcomeUnknown({ message }: Error): Refused {
  const next = 'Send it again in its session, or read the state first';
  return new Refused({ code: 'outcome-unknown', problem: `${message}. The home may have executed the write. ${next}` });
}
