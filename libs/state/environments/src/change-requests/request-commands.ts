import type { StateTransaction } from '@env-cli/keyspace';
import { ByteWriter, encodeUtf8, equalBytes, unreachable } from '@env-cli/support';

import type { StateCaches } from '../apply/state-caches.ts';
import type { Command, RequestBody } from '../commands/command.ts';
import { refusalOfQuota } from '../limits/state-quota.ts';
import type { WorkMeter } from '../limits/work-meter.ts';
import { canApprove } from '../protections/protection.ts';
import { asksForAnotherAttempt, type Refusal } from '../results/command-refusal.ts';
import type { CommandResult } from '../results/command-result.ts';
import { aboveRequestLimit, refusalAt } from '../validation/violation.ts';
import type { Write } from '../writes/write.ts';
import { writeSettingsOf } from '../writes/write-settings.ts';
import type { ChangeRequest, Obstacle } from './change-request.ts';
import { requestLimits } from './request-limits.ts';
import { findRequest, findSubmission, RequestRows, writeOfRequest } from './request-rows.ts';
import {
  expireMsOf,
  lackingApprovals,
  obstacle,
  obstacleIn,
  obstacleOf,
  protectionsOfRequest,
  refusalOfApproval,
  refusalOfOutdated,
  type RequestState,
  tracksRequests,
} from './request-status.ts';
import { submitRequest } from './submit-request.ts';

type Body<Kind> = Extract<RequestBody, { readonly kind: Kind }>;
type Outcome = Refusal | 'applied' | 'unchanged';

/** Applies the commands of change requests (docs/decisions/0130-change-requests.md). Each has reserved a whole entry. */
export class RequestCommands {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;
  readonly #write: (write: Write) => CommandResult;
  readonly #rows: RequestRows;

  constructor(transaction: StateTransaction, caches: StateCaches, write: (write: Write) => CommandResult) {
    this.#transaction = transaction;
    this.#caches = caches;
    this.#write = write;
    this.#rows = new RequestRows(transaction, caches);
  }

  apply(command: Command, body: RequestBody, work: WorkMeter): CommandResult {
    const { tables, entryStampMs: nowMs, progress } = this.#transaction;
    // The members use the same functions for their responses, which read the tables.
    this.#transaction.flush();
    const { policies, federation, identity } = this.#caches;
    const outcome = this.#outcomeOf({ tables, nowMs, policies, federation, identity }, command, body, work);
    return typeof outcome === 'string' ? { kind: outcome, revision: progress.revision } : { kind: 'refused', refusal: outcome };
  }

  #outcomeOf(state: RequestState, command: Command, body: RequestBody, work: WorkMeter): Outcome {
    if (body.kind === 'submit-request') {
      if (findSubmission(state.tables, body.submission) !== null) return 'unchanged';
      return submitRequest(this.#transaction, this.#caches, state, command, body) ?? 'applied';
    }
    const request = findRequest(state.tables, body.number);
    if (request === null) return { code: 'request-not-found', number: body.number };
    switch (body.kind) {
      case 'approve-request':
        return this.#approve(state, request, command, body);
      case 'close-request': {
        const { number, closure } = request;
        if (closure !== null)
          return closure.kind === 'applied' ? { code: 'request-closed', number, state: closure.kind } : 'unchanged';
        this.#rows.close(request, { kind: 'closed', timeMs: state.nowMs, principal: command.principal, reason: command.reason });
        return 'applied';
      }
      case 'run-request':
        return request.closure === null ? this.#run(state, request, body, work) : 'unchanged';
      default:
        return unreachable(body);
    }
  }

  #approve(
    state: RequestState,
    request: ChangeRequest,
    { principal }: Command,
    { nonce, groups, credential }: Body<'approve-request'>,
  ): Outcome {
    if (!equalBytes(nonce, request.nonce)) return refusalOfOutdated(request.number, obstacle('other-request'));
    const isRepeated = request.approvals.some((each) => each.principal === principal);
    // A retry can arrive after the request has run.
    if (isRepeated && request.closure?.kind === 'applied') return 'unchanged';
    const approval = { principal, groups, timeMs: state.nowMs, ...(credential && { credential }) };
    const refusal = refusalOfApproval(state, request, approval);
    if (refusal !== null) return refusal;
    const protections = protectionsOfRequest(state, request);
    const counts = lackingApprovals(protections, request).some(({ protection }) =>
      canApprove(protection, request.author, approval),
    );
    if (isRepeated || (!counts && !tracksRequests(state))) return 'unchanged';
    const approvals = [...request.approvals, approval];
    // A further approval counts if another one becomes void. The protections limit the number of those that count now.
    const excess = counts ? null : aboveRequestLimit('storedApprovalsMax', approvals.length);
    if (excess !== null) return refusalAt('approvals', excess);
    const isApproved = lackingApprovals(protections, { ...request, approvals }).length === 0;
    this.#rows.update(request, { approvals, dueMs: isApproved ? request.runMs : request.dueMs });
    return 'applied';
  }

  /** The write and the closure are one command, so that no change of the leader can repeat the write. */
  #run(state: RequestState, request: ChangeRequest, { denied, isEnded, checks }: Body<'run-request'>, work: WorkMeter): Outcome {
    const { nowMs: timeMs } = state;
    const fail = (cause: Obstacle): Outcome => {
      this.#rows.close(request, { kind: 'failed', timeMs, obstacle: cause });
      return 'applied';
    };
    const found = obstacleOf(state, request);
    // A former home must not keep the values until the request is due.
    const isEarly = timeMs < request.dueMs && found?.code !== 'moved';
    if (!isEarly && found !== null) return fail(found);
    if (isEnded) return fail(obstacle('credential-ended'));
    if (isEarly) return tracksRequests(state) ? this.#deny(state, request, denied) : 'unchanged';
    if (denied.includes(request.author.principal)) return fail(obstacle('author-denied'));
    const valid = { ...request, ...approvalsWithout(state, request, denied) };
    if (lackingApprovals(protectionsOfRequest(state, request), valid).length > 0) {
      this.#rows.update(request, { ...valid, dueMs: expireMsOf(request) });
      return 'applied';
    }
    const stored = writeOfRequest(state.tables, request);
    const body = { ...stored, options: { isAtomic: false, freezes: false, ...stored.options, checks } };
    const settings = writeSettingsOf(this.#caches);
    const full = refusalOfQuota(body, this.#transaction.progress.stateBytes, settings.limits);
    if (full !== null) return fail(obstacle(full.code));
    const reason = reasonOf(valid, settings.limits.reasonBytesMax);
    const author = { namespace: request.namespace, principal: request.author.principal, reason };
    const result = this.#write({ cause: 'request', author, body, settings, work });
    if (result.kind === 'refused')
      return asksForAnotherAttempt(result.refusal) ? result.refusal : fail(obstacleIn(result.refusal));
    this.#rows.close(valid, { kind: 'applied', timeMs, revision: result.kind === 'applied' ? result.revision : 0 });
    return 'applied';
  }

  /** Stores void approvals before the request is due. The rights of its author count only when it runs. */
  #deny(state: RequestState, request: ChangeRequest, denied: readonly string[]): Outcome {
    const valid = { ...request, ...approvalsWithout(state, request, denied) };
    if (valid.approvals.length === request.approvals.length) return 'unchanged';
    const isApproved = lackingApprovals(protectionsOfRequest(state, request), valid).length === 0;
    this.#rows.update(request, { ...valid, dueMs: isApproved ? request.dueMs : expireMsOf(request) });
    return 'applied';
  }
}

function approvalsWithout(
  state: RequestState,
  { approvals, voidApprovals }: ChangeRequest,
  denied: readonly string[],
): Pick<ChangeRequest, 'approvals' | 'voidApprovals'> {
  const voided = approvals
    .filter(({ principal }) => denied.includes(principal) && tracksRequests(state))
    .map(({ principal, timeMs }) => ({ principal, timeMs, voidMs: state.nowMs }));
  return {
    approvals: approvals.filter(({ principal }) => !denied.includes(principal)),
    voidApprovals: [...voidApprovals, ...voided].slice(-requestLimits.storedApprovalsMax),
  };
}

/** The reason in the history, such as `request 17, approved by bob: more load`. */
function reasonOf({ number, approvals, reason }: ChangeRequest, bytesMax: number): Uint8Array {
  const approved = approvals.length === 0 ? '' : `, approved by ${approvals.map(({ principal }) => principal).join(', ')}`;
  const start = encodeUtf8(`request ${number}${approved}${reason.length === 0 ? '' : ': '}`);
  const bytes = new ByteWriter().raw(start).raw(reason).take();
  let end = Math.min(bytes.length, bytesMax);
  // The cut must not divide a character.
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return bytes.subarray(0, end);
}
