import { hexOf } from '@env-cli/support';

import type { ApiRefusal } from './refusal.ts';

/**
 * The parts of the identity of this cluster that can explain why it refuses a credential. If one differs from that of the cluster which
 * has served the client before, the client has met a restore or a new cluster. It then keeps its values.
 */
export function refusingHistory(
  refusal: ApiRefusal,
  { clusterId, epoch }: { readonly clusterId: Uint8Array; readonly epoch: number },
): Readonly<Record<string, string>> {
  if (refusal.code === 'access-denied')
    return { cluster_id: hexOf(clusterId), ...(refusal.isNeverRevoked && { epoch: String(epoch) }) };
  if (refusal.code !== 'token-rejected' || refusal.known === 'deletion') return {};
  return { cluster_id: hexOf(clusterId), ...(refusal.known === 'nothing' && { epoch: String(epoch) }) };
}
