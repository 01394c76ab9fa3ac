import { durationMs } from '@bufbuild/protobuf/wkt';
import type { CloudsCostsResponse, StoreCost as WireStoreCost } from '@env-cli/wire';

import { type Header, headerOf } from '../calls/header.ts';
import type { CallOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';
import type { CloudPlace } from './cloud.ts';

export interface CloudCostsOptions extends CallOptions {
  /** One mirror, or all objects at a target, which the leader then lists. Defaults to all mirrors of the namespace. */
  readonly place?: CloudPlace;
  /** Whether the leader lists the stores of the mirrors now. Defaults to false: it uses its last lists, and calls no store. */
  readonly refresh?: boolean;
}

/** Monthly costs in US dollars, by list prices. */
export interface CloudCostsAnswer {
  readonly header: Header;
  /** Sorted by mirror. */
  readonly stores: readonly StoreCost[];
  /** The sum of all lines with a known cost. */
  readonly totalUsd: number;
  /** Whether the cost of each store is known. Otherwise `totalUsd` is a lower bound. */
  readonly complete: boolean;
  /** The day on which the leader's list of prices was last revised, as `YYYY-MM-DD`. */
  readonly pricesDate: string;
}

/** The monthly cost of a mirror, or of a place without one. */
export interface StoreCost {
  /** Empty for a place that was given as a target. */
  readonly mirror: string;
  readonly provider: string;
  /** Null if it is not known, and for a mirror to workloads. */
  readonly objectCount: number | null;
  /** Empty for a target without prices, such as files. */
  readonly lines: readonly CostLine[];
  /** The sum of the lines; null if one of them is not known, or if the objects are not. */
  readonly usd: number | null;
  /** Why the last list of the store failed, or why you cannot see the cost. The cost of a mirror then follows from its deliveries. */
  readonly error: { readonly reason: string; readonly message: string } | null;
  /** The largest saving first. Each saving assumes that the other changes are not made, so do not add them up. */
  readonly advice: readonly CostAdvice[];
  /** How long ago the leader has listed the store, in milliseconds; null if it has no list, so that `usd` can be too low. */
  readonly ageMs: number | null;
}

/** A part of a monthly cost. */
export interface CostLine {
  /** What the vendor charges for, such as `aws-secrets-manager secret`. */
  readonly item: string;
  /** Number of units in a month; null if it is not known. */
  readonly quantity: number | null;
  /** `counted`, `calculated` from the objects, scans and recent deliveries, or `assumed` where the store has not shown the facts. */
  readonly basis: string;
  /** The price of `priceUnits` units; null if it is not known. */
  readonly priceUsd: number | null;
  readonly priceUnits: number;
  /** The day on which the price was copied from a source of unknown age, as `YYYY-MM-DD`; null if the price is not known. */
  readonly priceDate: string | null;
  /** Null if the quantity or the price is not known. */
  readonly usd: number | null;
}

/** A change that makes a store cheaper. */
export interface CostAdvice {
  /** The kind of change, as a stable word. */
  readonly kind: string;
  /** What costs the money. */
  readonly subject: string;
  readonly change: string;
  /** What the change demands of operators and readers. */
  readonly effort: string;
  /** The monthly cost now, less the cost after the change. */
  readonly savingUsd: number;
  /** `high` if all numbers were counted, otherwise `medium`. */
  readonly confidence: string;
  /** Whether programs that read the store must change. */
  readonly programsMustChange: boolean;
  /** The command lines that make the change, in their order. */
  readonly commands: readonly string[];
  /** With `programsMustChange`: the number of commands to run before the programs change. The others delete the old objects. */
  readonly commandsBeforeChange: number;
}

export function costsOf({ header, stores, totalUsd, complete, pricesDate }: CloudsCostsResponse): CloudCostsAnswer {
  return { header: headerOf(header), stores: stores.map(storeCostOf), totalUsd, complete, pricesDate };
}

function storeCostOf(store: WireStoreCost): StoreCost {
  return {
    mirror: store.mirror,
    provider: store.provider,
    objectCount: store.objectCount === undefined ? null : numberOf(store.objectCount),
    lines: store.lines.map(({ item, quantity = null, basis, priceUsd = null, priceUnits, priceDate, usd = null }) => ({
      item,
      quantity,
      basis,
      priceUsd,
      priceUnits,
      priceDate: priceDate || null,
      usd,
    })),
    usd: store.usd ?? null,
    error: store.error === '' ? null : { reason: store.errorReason, message: store.error },
    advice: store.advice.map(({ $typeName: _type, $unknown: _unknown, ...advice }) => advice),
    ageMs: store.age === undefined ? null : durationMs(store.age),
  };
}
