import type { ChangeRefusal, MembershipChange, TransferRefusal } from '@env-cli/raft';
import type { HelloRefusal, MemberLocation } from '@env-cli/replica';

import type { UnsafeChange } from './change-check.ts';

/** Requests of the API to the consensus thread, in addition to proposals and reads. */
export type MemberRequest =
  /** Identify the member at a peer address. */
  | { readonly kind: 'send-hello'; readonly memberId: number; readonly address: string; readonly withinMs: number }
  /**
   * Change the configuration, as the leader. `force` allows a change that may lose the quorum ({@link UnsafeChange}). It defaults
   * to false.
   */
  | { readonly kind: 'change'; readonly changes: readonly MembershipChange[]; readonly force?: boolean }
  /** Transfer leadership to a member, or with null to the most up-to-date voter. */
  | { readonly kind: 'transfer'; readonly to: number | null };

export interface NumberedMemberRequest {
  readonly id: number;
  readonly request: MemberRequest;
}

/** `restoring`: the cluster was just restored, and its members have made no checkpoint yet. */
export type MemberRequestRefusal = ChangeRefusal | TransferRefusal | UnsafeChange | { readonly code: 'restoring' };

/** The reply to a member request. */
export type MemberReply =
  | {
      readonly kind: 'hello-received';
      readonly diskId: Uint8Array;
      readonly apiAddress: string;
      readonly location: MemberLocation;
      /** The names of its master keys. Null if it does not wait to join. */
      readonly masterKeys: readonly string[] | null;
    }
  /** There is no response from the address. */
  | { readonly kind: 'unreachable'; readonly problem: string; readonly isLookupPending: boolean }
  /** The process at the address is another member, or it refuses this cluster. */
  | { readonly kind: 'rejected'; readonly refusal: HelloRefusal }
  | { readonly kind: 'done' }
  | { readonly kind: 'refused'; readonly refusal: MemberRequestRefusal }
  /** Leadership was not transferred: the member did not take it in time, or it can no longer become the leader. */
  | { readonly kind: 'not-transferred' }
  /** The term ended or the member stopped, so the outcome is unknown. */
  | { readonly kind: 'unknown' };

/** Maximum number of pending requests. They come from operators, so there are few. */
export const memberRequestsMax = 64;
