import { create } from '@bufbuild/protobuf';
import { durationText } from '@env-cli/support';
import {
  DeliveryState,
  type EnvironmentDelivery,
  type Mirror,
  type MirrorsStatusResponse,
  MirrorsStatusResponseSchema,
  type MirrorState,
  mirrorStateOf,
  type MirrorTarget,
  MirrorTargetSchema,
  optionNameOf,
  propertyValueOf,
  targetPropertiesOf,
} from '@env-cli/wire/messages';

import { capitalized, enumName, formatNumber } from '../base/wording.ts';

const urgency = ['bad', 'warn', 'accent', 'neutral', 'good'] as const;

/** The properties of a `Light`. */
export interface Health {
  readonly tone: (typeof urgency)[number];
  readonly children: string;
}

export const failedStates: DeliveryState[] = [
  DeliveryState.BLOCKED_BY_POLICY,
  DeliveryState.SOURCE_ERROR,
  DeliveryState.TARGET_ERROR,
  DeliveryState.INTERNAL_ERROR,
];

export const byUrgency = (one: Health, other: Health): number => urgency.indexOf(one.tone) - urgency.indexOf(other.tone);

const tones: Readonly<Record<MirrorState, Health['tone']>> = {
  stopped: 'bad',
  abandoned: 'bad',
  failed: 'bad',
  blocked: 'bad',
  paused: 'warn',
  retrying: 'warn',
  behind: 'warn',
  'scan-failed': 'warn',
  pending: 'accent',
  deleting: 'neutral',
  standby: 'neutral',
  unknown: 'neutral',
  delivered: 'good',
};

/** Knows only the list of mirrors. */
export function mirrorHealth(mirror: Mirror): Health {
  return checkedHealth(mirror, create(MirrorsStatusResponseSchema));
}

/** Also knows the attempts, scans and repairs, which only the status contains. */
export function checkedHealth(mirror: Mirror, status: MirrorsStatusResponse | undefined): Health {
  const state = mirrorStateOf(mirror, status);
  if (state === 'deleting' && isStuck(mirror, status)) return { tone: 'bad', children: 'Deletion stuck' };
  const counts: Partial<Record<MirrorState, bigint>> = {
    abandoned: mirror.abandonedCount,
    failed: mirror.failedCount,
    pending: mirror.pendingCount,
    retrying: status?.retryingCount || (status?.repairingCount ?? 0n),
  };
  const count = counts[state];
  const words = state === 'unknown' ? 'checking' : state.replace('-', ' ');
  return { tone: tones[state], children: count ? `${formatNumber(count)} ${words}` : capitalized(words) };
}

function isStuck({ failedCount, paused, fenced }: Mirror, status: MirrorsStatusResponse | undefined): boolean {
  const isHeld = status?.environments.some(({ state }) => failedStates.includes(state)) === true;
  return failedCount > 0n || paused || fenced || isHeld || Boolean(status?.retryingCount);
}

export function deliveryHealth(delivery: EnvironmentDelivery | undefined, mirror: Mirror): Health {
  if (delivery === undefined) return { tone: 'neutral', children: 'Checking' };
  const { state } = delivery;
  if (mirror.deleting)
    return failedStates.includes(state) ? { tone: 'bad', children: 'Deletion stuck' } : { tone: 'neutral', children: 'Deleting' };
  if (state === DeliveryState.SYNCED) return { tone: 'good', children: 'Delivered' };
  if (state === DeliveryState.UNSYNCED) return { tone: 'warn', children: 'Drift' };
  if (state !== DeliveryState.PENDING) return { tone: 'bad', children: capitalized(enumName(DeliveryState, state)) };
  if (mirror.missingRight !== '') return mirrorHealth(mirror);
  if (mirror.paused) return { tone: 'warn', children: 'Paused' };
  return delivery.error === '' ? { tone: 'accent', children: 'Delivering' } : { tone: 'warn', children: 'Retrying' };
}

/** The name of the kind of target, such as `aws-ssm`. */
export function providerOf({ target }: Mirror): string {
  if (target?.provider.case === 'generic') return target.provider.value.kind;
  return (
    MirrorTargetSchema.fields.find(({ localName }) => localName === target?.provider.case)?.name.replaceAll('_', '-') ?? 'unknown'
  );
}

/** The options of a generic target. */
export type Values = Readonly<Record<string, string>>;

/** The options of a target of a response, which has its own message if its kind has one. */
export function valuesOf(target: MirrorTarget | undefined): Values {
  const provider = target?.provider;
  if (provider?.case === undefined) return {};
  if (provider.case === 'generic') return provider.value.options;
  const values = targetPropertiesOf(MirrorTargetSchema.field[provider.case].message!).flatMap((property) => {
    const value = propertyValueOf(provider.value, property);
    if (value === undefined || value === '') return [];
    return [[optionNameOf(property.name), property.field.message ? durationText(Number(value)) : String(value)] as const];
  });
  return Object.fromEntries(values);
}

export const selectionOf = ({ scope, prefix, selector }: Mirror): string =>
  [scope || (prefix && `${prefix}*`), selector].filter(Boolean).join(' with ') || 'all environments';

/** The scope as a form has it. A prefix that also selects longer names ends in `*`. */
export const scopeOf = ({ scope, prefix }: Mirror): string =>
  scope || (prefix === '' ? '/' : prefix.endsWith('/') ? prefix : `${prefix}*`);
