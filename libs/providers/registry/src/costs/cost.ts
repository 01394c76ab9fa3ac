import type { mirrorProviders } from '../providers.ts';
import knownPrices from './prices.json' with { type: 'json' };
import type { StoreUsage } from './usage.ts';

/** The price of a number of units in a month. */
export interface Price {
  /** Null: the price is not known. */
  readonly usd: number | null;
  readonly per: number;
  readonly source: string;
}

/** Prices by item. The data file has a date, because vendors change them. */
export interface PriceList {
  readonly date: string;
  readonly prices: Readonly<Record<string, Price>>;
}

/** The prices that this version knows. */
export const priceList: PriceList & { readonly currency: string } = knownPrices;

/** A part of the monthly cost of a mirror. */
export interface CostLine {
  /** As in the price list. */
  readonly item: string;
  /** Number of units in a month; null if it is unknown. */
  readonly quantity: number | null;
  /** Whether the quantity was counted, or follows from assumptions. */
  readonly basis: 'counted' | 'assumed';
  /** Null: the price or the quantity is not known. */
  readonly usd: number | null;
}

/** The monthly cost of a mirror. */
export interface MirrorCost {
  readonly mirror: string;
  readonly provider: string;
  readonly lines: readonly CostLine[];
  /** Null: a part is not known. It is never counted as 0. */
  readonly usd: number | null;
}

/** Average length of a month in days. */
const monthDays = 365.25 / 12;
const monthMs = monthDays * 86_400_000;
/** Time for which calls must be counted before their number counts as measured. A shorter time can contain only a start or a scan. */
export const measuredMsMin = 3_600_000;
/** AWS charges for each parameter of a call, and a call has at most this many. */
const parametersPerCallMax = 10;
/** Number of calls that the daily price of App Configuration includes. */
const includedCallsPerDay = 200_000;

/** Calculates the monthly cost of a mirror. Calls of other readers are not included. */
export function costOf(usage: StoreUsage, { prices }: PriceList): MirrorCost {
  const { name, target } = usage.mirror;
  const lines = quantitiesOf(usage).map(({ item, quantity, basis }): CostLine => {
    const price = prices[item];
    // If the quantity or the price is 0, the cost is 0.
    if (quantity === 0 || price?.usd === 0) return { item, quantity, basis, usd: 0 };
    const isKnown = quantity !== null && price !== undefined && price.usd !== null;
    return { item, quantity, basis, usd: isKnown ? (quantity / price.per) * price.usd : null };
  });
  const isKnown = lines.every(({ usd }) => usd !== null);
  return { mirror: name, provider: target.provider, lines, usd: isKnown ? lines.reduce((sum, { usd }) => sum + usd!, 0) : null };
}

type Quantity = Omit<CostLine, 'usd'>;
type QuantitiesOf = (usage: StoreUsage) => readonly Quantity[];
type ProviderName = (typeof mirrorProviders)[keyof typeof mirrorProviders]['name'];

/** Stores on your own servers, and workloads. Their objects and calls have no price. */
const withoutPrice: QuantitiesOf = () => [];

/** The quantities that have a price, by provider. */
const quantities: Readonly<Record<ProviderName, QuantitiesOf>> = {
  'aws-ssm': (usage) => {
    const { objects, largeObjects, mirror } = usage;
    const advanced = mirror.target.tier === 'advanced' ? objects : Math.min(objects, largeObjects);
    const isCharged = advanced > 0 || mirror.target.highThroughput === true;
    return [
      counted('aws-ssm standard parameter', objects - advanced),
      counted('aws-ssm advanced parameter', advanced),
      isCharged ? chargedInteractionsOf(usage) : callsOf(usage, 'aws-ssm call'),
    ];
  },
  'aws-secrets-manager': (usage) => [
    counted('aws-secrets-manager secret', usage.objects),
    callsOf(usage, 'aws-secrets-manager call'),
  ],
  'aws-lambda': withoutPrice,
  'aws-ecs': withoutPrice,
  'azure-key-vault': (usage) => [counted('azure-key-vault secret', usage.objects), callsOf(usage, 'azure-key-vault call')],
  'azure-app-configuration': (usage) => {
    const calls = callsOf(usage, 'azure-app-configuration call above 200,000 a day');
    const { quantity } = calls;
    return [
      { item: 'azure-app-configuration store and day', quantity: monthDays, basis: 'assumed' },
      { ...calls, quantity: quantity === null ? null : Math.max(0, Math.round(quantity - includedCallsPerDay * monthDays)) },
    ];
  },
  'gcp-secret-manager': (usage) => [versionsOf(usage), callsOf(usage, 'gcp-secret-manager call')],
  'gcp-parameter-manager': (usage) => [versionsOf(usage)],
  file: withoutPrice,
  kubernetes: withoutPrice,
  'consul-kv': withoutPrice,
  'nomad-variables': withoutPrice,
  'azure-container-instances': withoutPrice,
  'azure-functions': withoutPrice,
  'gcp-cloud-run': withoutPrice,
  'gcp-functions': withoutPrice,
  'docker-swarm': withoutPrice,
  'gcp-runtime-config': withoutPrice,
};

function quantitiesOf(usage: StoreUsage): readonly Quantity[] {
  const { provider } = usage.mirror.target;
  if (!Object.hasOwn(quantities, provider)) return [counted(`${provider} object`, usage.objects)];
  return quantities[provider as ProviderName](usage);
}

function counted(item: string, quantity: number): Quantity {
  return { item, quantity, basis: 'counted' };
}

function versionsOf({ objects, mirror }: StoreUsage): Quantity {
  const { provider, keepVersions = 2, replicaLocations = '' } = mirror.target;
  return { item: `${provider} version`, quantity: objects * keepVersions * replicaLocations.split(',').length, basis: 'assumed' };
}

/** An upper bound, because the leader counts calls and not their parameters. */
function chargedInteractionsOf(usage: StoreUsage): Quantity {
  const { item, quantity } = callsOf(usage, 'aws-ssm charged interaction');
  return { item, quantity: quantity === null ? null : quantity * parametersPerCallMax, basis: 'assumed' };
}

function callsOf({ calls }: StoreUsage, item: string): Quantity {
  if (calls === null || calls.measuredMs <= 0) return { item, quantity: null, basis: 'assumed' };
  const quantity = Math.round((calls.count / calls.measuredMs) * monthMs);
  return { item, quantity, basis: calls.measuredMs < measuredMsMin ? 'assumed' : 'counted' };
}
