import { token } from '../../../base/providers.ts';
import type { Member } from '../../../member/member.ts';

/** Keeps the mirrors of a leader from delivering a state that may be older than a backup. */
export interface DeliveryGate {
  /** Why deliveries wait for an administrator. Null if they do not. */
  readonly hold: string | null;
  /** As `Member.onLeadership`, but reports null while the leader must not deliver. */
  readonly onOpen: Member['onLeadership'];
}

export const DELIVERY_GATE = token<DeliveryGate>('delivery gate');
