import { create } from '@bufbuild/protobuf';
import {
  type CostState,
  costStateOf,
  type KindSite,
  type MirrorSite,
  Mirrors as Service,
  MirrorsStatusRequestSchema,
  type MirrorState,
  mirrorStateOf,
  optionNameOf,
  siteOf,
} from '@env-cli/wire';

import type { Bounds } from '../calls/bounds.ts';
import type { Calls } from '../calls/calls.ts';
import type { Header } from '../calls/header.ts';
import type { CallOptions } from '../calls/options.ts';
import { EnvCliError } from '../errors/error.ts';
import { dateOf } from '../mirrors/mirror-drift.ts';
import { deliveryOf, type Mirror, mirrorOf, wireStatesOf } from '../mirrors/mirror.ts';
import type { MirrorTarget } from '../mirrors/mirror-target.ts';
import { Mirrors } from '../mirrors/mirrors.ts';
import type { CloudCostsAnswer, StoreCost } from './costs.ts';

/** All mirrors of a namespace that you can see. */
export interface CloudOverview {
  readonly header: Header;
  /** Sorted by name. */
  readonly mirrors: readonly MirrorOverview[];
  /** The sum of the known monthly costs in US dollars; null if there are mirrors, and the sum says nothing about them. */
  readonly totalUsd: number | null;
  /** Whether the cost of each mirror is known. Otherwise `totalUsd` is a lower bound. */
  readonly complete: boolean;
  /** Why no objects and costs are known, for example without the right `mirror`. */
  readonly costError: { readonly reason: string; readonly message: string } | null;
}

export interface MirrorOverview extends MirrorSite, Pick<Mirror, 'name' | 'pendingCount' | 'failedCount' | 'paused'> {
  /** The kind of target. */
  readonly provider: string;
  readonly state: MirrorState;
  /** Null if it is not known, and for a mirror to workloads. */
  readonly objectCount: number | null;
  readonly lastDrift: LastDrift;
  /** In US dollars; null if it is not known. */
  readonly monthlyCostUsd: number | null;
  readonly costState: CostState;
  /** The errors of the mirror and of its store, with at most two environments. `mirrors.status` has all. They contain no values. */
  readonly problems: readonly string[];
}

/**
 * The leader remembers drift only while it leads. `none`: it has compared the whole target, and has found no drift since `time`.
 * `unknown`: it has not compared the target yet, comparisons fail, or you cannot read all that the mirror can select.
 */
export type LastDrift = { readonly kind: 'found' | 'none'; readonly time: Date } | { readonly kind: 'unknown' };

/** Maximum number of concurrent calls for a status. Each searches the deliveries of a mirror, on the thread that also serves writes. */
const statusCallsMax = 8;

const problemFilter = {
  pageSize: 2,
  ...wireStatesOf(['dead-letter', 'unsynced', 'blocked-by-policy', 'source-error', 'target-error', 'internal-error']),
};

export async function overview(
  calls: Calls,
  readCosts: () => Promise<CloudCostsAnswer>,
  options: CallOptions,
): Promise<CloudOverview> {
  const service = new Mirrors(calls);
  const listed = await service.list(options);
  const { header } = listed;
  if (listed.mirrors.length === 0) return { header, mirrors: [], totalUsd: 0, complete: true, costError: null };
  const costsRead = readCosts().catch(asValue);
  const rowsRead = service.kinds(options).then(({ kinds }) => rowsOf(calls, listed.mirrors, kinds, calls.bounds(options)));
  const [costs, rows] = await Promise.all([costsRead, rowsRead]);
  const known = costs instanceof EnvCliError ? null : costs;
  const stores = new Map(known?.stores.map((store) => [store.mirror, store]));
  const mirrors = listed.mirrors.flatMap((mirror) => {
    const row = rows.get(mirror.name);
    return row ? withCost(row, mirror, stores.get(mirror.name)) : [];
  });
  const complete = known?.complete === true && mirrors.every(({ monthlyCostUsd }) => monthlyCostUsd !== null);
  return {
    header,
    mirrors,
    totalUsd: known === null || (!complete && known.totalUsd === 0) ? null : known.totalUsd,
    complete,
    costError: costs instanceof EnvCliError ? { reason: costs.reason, message: costs.message } : null,
  };
}

type Row = Omit<MirrorOverview, 'objectCount' | 'monthlyCostUsd' | 'costState'>;

/** All calls share one deadline. */
async function rowsOf(
  calls: Calls,
  mirrors: readonly Mirror[],
  kinds: readonly KindSite[],
  bounds: Bounds,
): Promise<ReadonlyMap<string, Row | null>> {
  const rows = new Map<string, Row | null>();
  const waiting = mirrors.values();
  const read = async (): Promise<void> => {
    for (const mirror of waiting) rows.set(mirror.name, await rowOf(calls, mirror, kinds, bounds));
  };
  await Promise.all(Array.from({ length: statusCallsMax }, read));
  return rows;
}

/** Null if the mirror was deleted after the list. */
async function rowOf(calls: Calls, listed: Mirror, kinds: readonly KindSite[], bounds: Bounds): Promise<Row | null> {
  const request = create(MirrorsStatusRequestSchema, { namespace: listed.namespace, name: listed.name, ...problemFilter });
  const how = { repeatable: 'repeatable', began: -1 } as const;
  const result = await calls.unary(Service.method.status, request, bounds, how).catch(asValue);
  const [status, error] = result instanceof EnvCliError ? [undefined, result] : [result, null];
  if (error?.reason === 'MIRROR_NOT_FOUND') return null;
  const mirror = status?.mirror ? mirrorOf(status.mirror) : listed;
  const { name, target, pendingCount, failedCount, paused } = mirror;
  const driftTime = status?.lastDriftTime ?? status?.noDriftSinceTime;
  const problems = [
    error && `the status could not be read: ${error.message}`,
    mirror.deletionNote,
    mirror.missingRight,
    mirror.fenced && 'another cluster wrote to its target',
    ...(status?.environments ?? []).map(deliveryOf).map((each) => `${each.environment}: ${each.error || each.state}`),
    status?.scanError && `the last scan failed: ${status.scanError}`,
  ];
  const provider = target.provider === 'generic' ? target.kind : target.provider;
  return {
    name,
    provider,
    ...siteOf(provider, optionsOf(target), kinds),
    state: mirrorStateOf(mirror, status),
    pendingCount,
    failedCount,
    paused,
    lastDrift: driftTime ? { kind: status?.lastDriftTime ? 'found' : 'none', time: dateOf(driftTime) } : { kind: 'unknown' },
    problems: problems.flatMap((problem) => problem || []),
  };
}

function optionsOf(target: MirrorTarget): Parameters<typeof siteOf>[1] {
  if (target.provider === 'generic') return target.options;
  return Object.fromEntries(Object.entries(target).map(([property, value]) => [optionNameOf(property), value]));
}

function withCost(row: Row, mirror: Mirror, store: StoreCost | undefined): MirrorOverview {
  const costState = costStateOf(mirror, store && { ...store, errorReason: store.error?.reason, isListed: store.ageMs !== null });
  if (store === undefined) return { ...row, objectCount: null, monthlyCostUsd: null, costState };
  // A missing right is no problem of the mirror. An unreachable store also fails in deliveries and scans, with the same cause.
  const isNew = store.error !== null && costState !== 'denied' && row.problems.length === 0;
  const problems = isNew ? [store.error.message] : row.problems;
  return { ...row, objectCount: store.objectCount, monthlyCostUsd: store.usd, costState, problems };
}

/** An abort ends the whole overview. Other errors concern one part of it. */
function asValue(error: unknown): EnvCliError {
  if (error instanceof EnvCliError && error.code !== 'CANCELLED') return error;
  throw error;
}
