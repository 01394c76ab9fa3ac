import { type Timestamp, timestampDate } from '@bufbuild/protobuf/wkt';
import {
  type ChangeRequest as RequestMessage,
  RequestState as WireState,
  type TemporaryValue as ValueMessage,
} from '@env-cli/wire';

import { numberOf } from '../encoding/numbers.ts';

/**
 * - `waiting`: open, and needs further approvals.
 * - `approved`: open, and runs at once or at its `runTime`.
 * - `outdated`: open, but its variables, its protections or its home have changed. It can never run.
 * - `applied`, `closed`, `failed`: its write was executed, a person has closed it, or its write was refused, its time has passed
 *   or the credential of its author has ended.
 * - `unknown`: a state that this client does not know.
 */
export type RequestState = 'waiting' | 'approved' | 'outdated' | 'applied' | 'closed' | 'failed' | 'unknown';

/** What a request does to one environment. */
export interface RequestTarget {
  readonly environment: string;
  /** The kinds of its operations, such as `set` or `restore`. Empty if only a condition names the environment. */
  readonly actions: readonly string[];
  /** The first 10 variables that the operations name. */
  readonly variables: readonly string[];
  readonly variableCount: number;
}

/** A write that waits for approvals or for its time. It contains no values. */
export interface ChangeRequest {
  readonly number: number;
  readonly namespace: string;
  readonly state: RequestState;
  readonly author: string;
  readonly reason: string;
  readonly targets: readonly RequestTarget[];
  readonly submitTime: Date;
  /** Null if it runs as soon as it is approved. */
  readonly runTime: Date | null;
  /** When it fails if it is still open. */
  readonly expireTime: Date;
  /** For how long its values stay. 0 if they are permanent. */
  readonly temporaryMs: number;
  /** The valid approvals. There can be more than it needs. */
  readonly approvals: readonly { readonly principal: string; readonly time: Date }[];
  /** The last approvals whose approver has lost a right or its credential. `voidTime` is null until the cluster has recorded that. */
  readonly voidApprovals: readonly { readonly principal: string; readonly time: Date; readonly voidTime: Date | null }[];
  /** The number of further approvals that it needs at least. */
  readonly approvalsMissing: number;
  /** The principals and groups that can give them. Empty if any writer can. */
  readonly approvers: readonly string[];
  /** Why it is outdated or has failed, or the reason with which it was closed. Otherwise empty, unless its author has lost a right. */
  readonly problem: string;
  /** Empty unless the state is `closed`. */
  readonly closedBy: string;
  /** Null unless it is outdated. */
  readonly outdatedTime: Date | null;
  /** The service token with which it was submitted, or empty. */
  readonly tokenId: string;
  /** Null while it is open. */
  readonly closeTime: Date | null;
  /** The revision of its write. 0 unless it was applied and changed something. */
  readonly revision: number;
  /** The version of the list at its last change. */
  readonly version: number;
}

/** A variable that returns to its earlier definition. */
export interface TemporaryValue {
  readonly environment: string;
  readonly variable: string;
  /** It is in the past while the return is refused, for example by a schema. */
  readonly endTime: Date;
  readonly principal: string;
  /** The environment had no own variable of this name before. */
  readonly removes: boolean;
  /** Why the value cannot return, or empty. In the list of one environment, it is known before the end. */
  readonly problem: string;
  /** The leader has tried the return in vain. */
  readonly refused: boolean;
}

const states: Readonly<Record<number, RequestState>> = {
  [WireState.WAITING]: 'waiting',
  [WireState.APPROVED]: 'approved',
  [WireState.OUTDATED]: 'outdated',
  [WireState.APPLIED]: 'applied',
  [WireState.CLOSED]: 'closed',
  [WireState.FAILED]: 'failed',
};

export function requestOf(message: RequestMessage): ChangeRequest {
  const { namespace, author, reason, approvalsMissing, approvers, problem, closedBy, tokenId } = message;
  return {
    number: numberOf(message.number),
    namespace,
    state: states[message.state] ?? 'unknown',
    author,
    reason,
    targets: message.targets.map(({ environment, actions, variables, variableCount }) => ({
      environment,
      actions,
      variables,
      variableCount,
    })),
    submitTime: dateOf(message.submitTime)!,
    runTime: dateOf(message.runTime),
    expireTime: dateOf(message.expireTime)!,
    temporaryMs: numberOf(message.temporarySeconds) * 1_000,
    approvals: message.approvals.map(({ principal, time }) => ({ principal, time: dateOf(time)! })),
    voidApprovals: message.voidApprovals.map(({ principal, time, voidTime }) => ({
      principal,
      time: dateOf(time)!,
      voidTime: dateOf(voidTime),
    })),
    approvalsMissing,
    approvers,
    problem,
    closedBy,
    outdatedTime: dateOf(message.outdatedTime),
    tokenId,
    closeTime: dateOf(message.closeTime),
    revision: numberOf(message.revision),
    version: numberOf(message.version),
  };
}

export function temporaryValueOf(message: ValueMessage): TemporaryValue {
  const { environment, variable, endTime, principal, removes, problem, refused } = message;
  return { environment, variable, endTime: dateOf(endTime)!, principal, removes, problem, refused };
}

function dateOf(time: Timestamp | undefined): Date | null {
  return time === undefined ? null : timestampDate(time);
}
