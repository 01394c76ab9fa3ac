/** What the SDK, the command line and the console say about a mirror in one line. */
import { DeliveryState, type MirrorsStatusResponse } from './gen/envcli/v1/mirrors_pb.ts';
import type { PropertyValue } from './target-properties.ts';

/** Where a mirror writes. */
export interface MirrorSite {
  /** Such as `AWS`, `Kubernetes` or `GitHub`, or `Local` for files. */
  readonly vendor: string;
  /** The vendor's name of the store or of the workloads, such as `Key Vault`. */
  readonly service: string;
  /** Such as the AWS account, the Azure vault, the Google project, the repository, the server or the directory. Null: your rights hide it. */
  readonly account: string | null;
  /** Null if the target has no region, or if its definition does not contain it, as at Azure. */
  readonly region: string | null;
}

/** The part of a `MirrorKind` that says where it writes. */
export interface KindSite {
  readonly name: string;
  readonly vendor: string;
  readonly service: string;
  readonly accountOptions: readonly string[];
  readonly regionOption: string;
  readonly options: readonly { readonly name: string; readonly concealed: boolean }[];
}

/** Members store the host of a vault or store. Only that of another cloud, such as Azure China, says more than the name. */
const publicAzureHost = /^([^.]+)\.(?:vault\.azure\.net|azconfig\.io)$/;

/** `options` are those of the target, by their names in `kinds`. */
export function siteOf(
  kindName: string,
  options: Readonly<Record<string, PropertyValue | undefined>>,
  kinds: readonly KindSite[],
): MirrorSite {
  const kind = kinds.find(({ name }) => name === kindName);
  if (kind === undefined) return { vendor: 'unknown', service: kindName, account: '', region: null };
  const { vendor, service, accountOptions, regionOption } = kind;
  const text = (option: string): string => String(options[option] ?? '');
  // A member removes concealed options for a caller without the right `mirror`. All others are empty for the default of the members.
  const isHidden = kind.options.some(({ name, concealed }) => concealed && accountOptions.includes(name));
  const account = accountOptions.map(text).find((value) => value !== '');
  const isKubernetes = kindName === 'kubernetes';
  return {
    vendor,
    service: isKubernetes ? `${service} ${text(regionOption)}` : service,
    account: account?.replace(publicAzureHost, '$1') ?? (isHidden ? null : 'default'),
    region: isKubernetes ? null : text(regionOption) || (vendor === 'Google' ? 'global' : null),
  };
}

/**
 * The most urgent fact about a mirror. `deleting` comes first, because the mirror removes objects as soon as a fault is fixed.
 * `stopped`: its owner lacks a right, or another cluster wrote to its target. `retrying`: a delivery, a comparison or a repair needs another attempt.
 * `blocked`: a policy holds a delivery back. `unknown`: the status could not be read.
 */
export type MirrorState =
  | 'stopped'
  | 'abandoned'
  | 'failed'
  | 'paused'
  | 'blocked'
  | 'deleting'
  | 'standby'
  | 'retrying'
  | 'pending'
  | 'behind'
  | 'scan-failed'
  | 'unknown'
  | 'delivered';

/**
 * What a monthly cost is worth. `provisional`: the leader has not listed the store, so the cost lacks old versions, tiers and left objects,
 * and most advice is missing. The last three have no cost: you lack the right `mirror`, the mirror is being deleted, or a price or the
 * objects are not known.
 */
export type CostState = 'known' | 'provisional' | 'denied' | 'deleting' | 'unknown';

interface CostFacts {
  readonly usd?: number | null | undefined;
  readonly lines: readonly unknown[];
  readonly errorReason: string | undefined;
  readonly isListed: boolean;
}

export function costStateOf(mirror: Pick<ListedFacts, 'deleting' | 'standby'>, cost: CostFacts | undefined): CostState {
  if (cost === undefined) return mirror.deleting ? 'deleting' : 'unknown';
  if (cost.errorReason === 'ACCESS_DENIED') return 'denied';
  if (typeof cost.usd !== 'number') return 'unknown';
  // A target without prices needs no list, and another region pays for a mirror on standby.
  return cost.isListed || cost.lines.length === 0 || mirror.standby ? 'known' : 'provisional';
}

interface ListedFacts {
  readonly missingRight: string;
  readonly fenced?: boolean;
  readonly abandonedCount?: number | bigint;
  readonly failedCount: number | bigint;
  readonly pendingCount: number | bigint;
  readonly paused: boolean;
  readonly deleting: boolean;
  readonly standby?: boolean;
  readonly behind?: boolean;
}

/** `status` is a page with the failed deliveries of the mirror. Only it shows attempts, repairs and scans. */
export function mirrorStateOf(mirror: ListedFacts, status: MirrorsStatusResponse | undefined): MirrorState {
  const has = (state: DeliveryState): boolean => status?.environments.some((each) => each.state === state) === true;
  if (mirror.deleting) return 'deleting';
  if (mirror.missingRight !== '' || mirror.fenced) return 'stopped';
  if (mirror.abandonedCount) return 'abandoned';
  if (mirror.failedCount > 0) return 'failed';
  if (mirror.paused) return 'paused';
  if (has(DeliveryState.BLOCKED_BY_POLICY)) return 'blocked';
  if (mirror.standby) return 'standby';
  if (status?.repairingCount || status?.retryingCount || has(DeliveryState.TARGET_ERROR) || has(DeliveryState.INTERNAL_ERROR))
    return 'retrying';
  if (mirror.pendingCount > 0) return 'pending';
  if (mirror.behind) return 'behind';
  if (status === undefined) return 'unknown';
  return status.scanError === '' ? 'delivered' : 'scan-failed';
}
