import {
  DeliveryState,
  type EnvironmentDelivery,
  type Mirror,
  type MirrorsStatusResponse,
  MirrorTargetSchema,
} from '@env-cli/wire/messages';

import { capitalized, enumName, formatNumber } from '../base/wording.ts';

const urgency = ['bad', 'warn', 'accent', 'neutral', 'good'] as const;

/** The properties of a `Light`. */
export interface Health {
  readonly tone: (typeof urgency)[number];
  readonly children: string;
}

export const failedStates = [
  DeliveryState.BLOCKED_BY_POLICY,
  DeliveryState.SOURCE_ERROR,
  DeliveryState.TARGET_ERROR,
  DeliveryState.INTERNAL_ERROR,
];

export const byUrgency = (one: Health, other: Health): number => urgency.indexOf(one.tone) - urgency.indexOf(other.tone);

export function mirrorHealth(mirror: Mirror): Health {
  if (mirror.missingRight !== '' || mirror.fenced) return { tone: 'bad', children: 'Stopped' };
  if (mirror.abandonedCount > 0n) return { tone: 'bad', children: `${formatNumber(mirror.abandonedCount)} abandoned` };
  if (mirror.failedCount > 0n) return { tone: 'bad', children: `${formatNumber(mirror.failedCount)} failed` };
  if (mirror.paused) return { tone: 'warn', children: 'Paused' };
  if (mirror.deleting || mirror.standby) return { tone: 'neutral', children: mirror.deleting ? 'Deleting' : 'Standby' };
  if (mirror.pendingCount > 0n) return { tone: 'accent', children: `${formatNumber(mirror.pendingCount)} pending` };
  if (mirror.behind) return { tone: 'warn', children: 'Behind' };
  return { tone: 'good', children: 'Delivered' };
}

/** Also knows the scans and repairs, which only the status contains. */
export function checkedHealth(mirror: Mirror, status: MirrorsStatusResponse | undefined): Health {
  const health = mirrorHealth(mirror);
  if (health.tone !== 'good') return health;
  if (status === undefined) return { tone: 'neutral', children: 'Checking' };
  if (status.repairingCount > 0n) return { tone: 'warn', children: `${formatNumber(status.repairingCount)} retrying` };
  return status.scanError === '' ? health : { tone: 'warn', children: 'Scan failed' };
}

export function deliveryHealth(delivery: EnvironmentDelivery | undefined, mirror: Mirror): Health {
  if (delivery === undefined) return { tone: 'neutral', children: 'Checking' };
  const { state } = delivery;
  if (state === DeliveryState.SYNCED) return { tone: 'good', children: 'Delivered' };
  if (state === DeliveryState.UNSYNCED) return { tone: 'warn', children: 'Drift' };
  if (state !== DeliveryState.PENDING) return { tone: 'bad', children: capitalized(enumName(DeliveryState, state)) };
  if (mirror.missingRight !== '') return mirrorHealth(mirror);
  if (mirror.paused) return { tone: 'warn', children: 'Paused' };
  return delivery.error === '' ? { tone: 'accent', children: 'Delivering' } : { tone: 'warn', children: 'Retrying' };
}

/** The provider as the command line names it, such as `aws-ssm`. */
export function providerOf({ target }: Mirror): string {
  return (
    MirrorTargetSchema.fields.find(({ localName }) => localName === target?.provider.case)?.name.replaceAll('_', '-') ?? 'unknown'
  );
}

export const selectionOf = ({ prefix, selector }: Mirror): string =>
  [prefix && `${prefix}*`, selector].filter(Boolean).join(' with ') || 'all environments';
