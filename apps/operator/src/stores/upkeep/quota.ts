import type { Client } from '@env-cli/client';
import { quotaDecision } from '@env-cli/operating';
import { unreachable } from '@env-cli/support';

import { type Finding, met, unmet } from '../conditions.ts';
import type { Turn } from '../turn.ts';
import { quantityOf } from '../units.ts';

const recordKey = 'quotaBytes';

/** Fits the quota to the smallest volume. It uses the capacity and not the request, because an expansion can fail. */
export async function keepQuota({ store, record, objects, seen }: Turn, leader: Client): Promise<Finding> {
  const sizes = (seen.plan?.members ?? [])
    .filter(({ leaving }) => !leaving)
    .map(({ id }) => quantityOf(objects.claims.get(id)?.status?.capacity?.storage ?? store.spec.storage.size));
  const { stateBytes, quotaBytes } = await leader.cluster.status();
  const recordedBytes = Number(record.get(recordKey)) || null;
  const { kind, fittingBytes } = quotaDecision({ volumeBytes: Math.min(...sizes), stateBytes, quotaBytes, recordedBytes });
  switch (kind) {
    case 'follow':
      if (quotaBytes !== fittingBytes) await leader.cluster.setQuota(fittingBytes);
      if (recordedBytes !== fittingBytes) await record.write({ [recordKey]: String(fittingBytes) });
      return met('FollowsVolumes', `The quota is ${sizeText(fittingBytes)}.`);
    case 'set-by-administrator':
      return met(
        'SetByAdministrator',
        `The quota is ${sizeText(quotaBytes)}. To let it follow the volumes, run 'env-cli cluster quota ${sizeText(fittingBytes)}'.`,
      );
    case 'state-too-large':
      return unmet(
        'StateTooLarge',
        `The volumes suit a quota of ${sizeText(fittingBytes)}, which is too little for the present state. ` +
          `The quota stays at ${sizeText(quotaBytes)}, so they can become full. Raise storage.size, or compact the history.`,
      );
    default:
      return unreachable(kind);
  }
}

function sizeText(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)}MiB`;
}
