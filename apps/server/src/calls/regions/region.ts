import type { LocalRegion, RegionEvent, RegionHandler, RegionNetwork, ReplicationManager } from '@env-cli/federation';
import type { RegionIdentity } from '@env-cli/regions';
import { token } from '../../base/providers.ts';

/** The region of a federation to which this member belongs. */
export interface MemberRegion {
  readonly local: LocalRegion;
  /** Adds a method that other regions can call. Any certificate of a region reaches `handler`, so it must call `admitRegion`. */
  serve(method: string, handler: RegionHandler): void;
  /** Null unless this member is the leader. */
  manager(): ReplicationManager | null;
  /** Returns a function that removes the listener. */
  onEvent(listener: (event: RegionEvent) => void): () => void;
}

/** Null without `distributed.region`. */
export const REGION = token<MemberRegion | null>('region');

/** Returns the handler of a method. The handler throws only `RegionError`. */
export type RegionRouter = (method: string) => RegionHandler;

/** The connections between this member and other regions. */
export interface RegionTransport extends RegionNetwork {
  /** What the present certificate of this member proves. */
  readonly identity: RegionIdentity;
  /** The PEM files in use. Absent if the transport has no TLS. */
  readonly certificates?: { readonly ca: Buffer; readonly cert: Buffer };
  /** Begins to serve other regions. Returns a function that ends their calls and stops listening. */
  listen(router: RegionRouter): Promise<() => Promise<void>>;
}

/** Null without `distributed.region`. */
export const REGION_TRANSPORT = token<RegionTransport | null>('region transport');
