import type { TargetDefinition } from '@env-cli/provider-common';

import type { CostInput, InventoryObject } from './inventory.ts';
import knownPrices from './prices.json' with { type: 'json' };
import { kmsCallsOf, monthDays, monthlyCallsOf } from './scan-calls.ts';

/** The price of a number of units in a month. */
interface Price {
  /** Null: the price is not known. */
  readonly usd: number | null;
  readonly per: number;
  /** The day on which the price was copied from its source. The source can be older, and its age is not known. */
  readonly date?: string;
  readonly source: string;
}

/** The prices that this version knows, by item. */
export const priceList: { readonly date: string; readonly prices: Readonly<Record<string, Price>> } = knownPrices;

/** A part of a monthly cost. */
export interface CostLine {
  /** As in the price list. */
  readonly item: string;
  /** Number of units in a month. */
  readonly quantity: number;
  /** `calculated`: from the objects, the scan interval and recent deliveries. `assumed`: the store has not shown the facts. */
  readonly basis: 'counted' | 'calculated' | 'assumed';
  /** The price of `priceUnits` units; null if it is not known. */
  readonly priceUsd: number | null;
  readonly priceUnits: number;
  readonly priceDate: string | null;
  readonly usd: number | null;
}

export interface MonthlyCost {
  readonly lines: readonly CostLine[];
  /** Null: a part is not known. It is never counted as 0. */
  readonly usd: number | null;
}

/** Number of calls that the daily price of App Configuration includes. */
const includedCallsPerDay = 200_000;

/** The cost of the objects, the scans and the deliveries. It does not include the calls of other programs. */
export function monthlyCostOf(input: CostInput): MonthlyCost {
  const lines = quantitiesOf(input).map((line): CostLine => {
    const { usd: priceUsd = null, per: priceUnits = 1, date: priceDate = null } = priceList.prices[line.item] ?? {};
    const usd = line.quantity === 0 ? 0 : priceUsd === null ? null : (line.quantity / priceUnits) * priceUsd;
    return { ...line, priceUsd, priceUnits, priceDate, usd };
  });
  const isKnown = lines.every(({ usd }) => usd !== null);
  return { lines, usd: isKnown ? lines.reduce((sum, { usd }) => sum + usd!, 0) : null };
}

/** False for stores on your own servers, for workloads and for lists of variables. Their objects and calls have no price. */
export function hasPrices(provider: string): boolean {
  return Object.hasOwn(quantities, provider);
}

/** Whether a list of objects without their values costs nothing. */
export function hasFreeLists(provider: string): boolean {
  return provider === 'aws-ssm' || provider === 'gcp-secret-manager';
}

/** The store whose fixed price the mirrors to it share; null if there is no such price. */
export function sharedStoreOf({ provider, targetKey }: TargetDefinition): string | null {
  return provider === 'azure-app-configuration' ? targetKey.split('/')[1]! : null;
}

type Quantity = Pick<CostLine, 'item' | 'quantity' | 'basis'>;
type QuantitiesOf = (input: CostInput) => readonly Quantity[];

/** The quantities that have a price, by provider. */
const quantities: Readonly<Record<string, QuantitiesOf>> = {
  'aws-ssm': (input) => {
    const { target, objects } = input;
    const advanced = objects.filter(({ isAdvanced }) => isAdvanced).length;
    return [
      { item: 'aws-ssm standard parameter', quantity: objects.length - advanced, basis: basisOf(objects) },
      { item: 'aws-ssm advanced parameter', quantity: advanced, basis: basisOf(objects) },
      advanced > 0 || target.highThroughput === true
        ? callsOf(input, 'aws-ssm charged interaction')
        : // The reads that higher throughput would charge for.
          callsOf({ ...input, target: { ...target, highThroughput: true }, deliveryCalls: 0 }, 'aws-ssm call'),
      ...(input.deliveredChanges === undefined || input.scanIntervalMs === null
        ? []
        : [{ item: 'aws-kms call', quantity: kmsCallsOf(input), basis: 'calculated' } as const]),
    ];
  },
  'aws-secrets-manager': (input) => [objectsOf(input, 'aws-secrets-manager secret'), callsOf(input, 'aws-secrets-manager call')],
  'azure-key-vault': (input) => [objectsOf(input, 'azure-key-vault secret'), callsOf(input, 'azure-key-vault call')],
  'azure-app-configuration': (input) => {
    const { callsOfOlderMirrors } = input;
    const calls = callsOf(input, 'azure-app-configuration call above 200,000 a day');
    const included = Math.max(0, includedCallsPerDay * monthDays - (callsOfOlderMirrors ?? 0));
    const days = callsOfOlderMirrors === undefined ? monthDays : 0;
    return [
      // The API for key-values does not show the tier of a store.
      { item: 'azure-app-configuration store and day', quantity: days, basis: 'assumed' },
      { ...calls, quantity: Math.max(0, calls.quantity - included) },
    ];
  },
  'gcp-secret-manager': (input) => [versionsOf(input), callsOf(input, 'gcp-secret-manager call')],
  'gcp-parameter-manager': (input) => [versionsOf(input), callsOf(input, 'gcp-parameter-manager call')],
};

function quantitiesOf(input: CostInput): readonly Quantity[] {
  const { provider } = input.target;
  return hasPrices(provider) ? quantities[provider]!(input) : [];
}

function basisOf(objects: readonly InventoryObject[]): Quantity['basis'] {
  return objects.some(({ isAssumed }) => isAssumed) ? 'assumed' : 'counted';
}

function objectsOf({ objects }: CostInput, item: string): Quantity {
  return { item, quantity: objects.length, basis: 'counted' };
}

function versionsOf({ target, objects }: CostInput): Quantity {
  const quantity = objects.reduce((sum, { versions, locations }) => sum + versions * locations, 0);
  return { item: `${target.provider} version`, quantity, basis: basisOf(objects) };
}

function callsOf(input: CostInput, item: string): Quantity {
  return { item, quantity: monthlyCallsOf(input), basis: 'calculated' };
}
