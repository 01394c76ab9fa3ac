import { create } from '@bufbuild/protobuf';
import { LocateRequestSchema, Routes } from '@env-cli/wire';

import type { Bounds } from '../calls/bounds.ts';
import type { Client } from '../client.ts';
import { measureDistance } from '../connection/distances.ts';
import { numberOf } from '../encoding/numbers.ts';
import { type Lag, lagProperty, lagSince } from '../environments/lag.ts';
import type { History } from '../live/history.ts';

/** One name, or all names with a prefix. */
export interface Scope {
  readonly namespace: string;
  readonly name: string;
  readonly isPrefix: boolean;
}

/** Revisions by the number of their region. */
export type Marks = Readonly<Record<string, number>>;
/** Epochs of homes by the id of their placement. */
export type Epochs = Readonly<Record<string, number>>;

/** The last change that a read has shown. `revision` is 0 if it is unknown. */
export interface Shown {
  readonly revision: number;
  readonly home?: string | undefined;
  /** The read was refused with ENVIRONMENT_NOT_FOUND, which names no home. */
  readonly isMissing?: boolean;
}

/** See `LocateResponse`. */
export interface Location {
  readonly token: string;
  readonly federation: string;
  readonly region: number;
  readonly history: string;
  readonly local: boolean;
  readonly formerHome: boolean;
  readonly forwards: boolean;
  readonly epochs: Epochs;
  readonly marks: Marks;
  readonly markReplaces: boolean;
  readonly revealed: readonly string[];
  readonly lag: Lag | undefined;
}

/** The parts of `Location.history`. Null for another string. */
export function historyOf(text: string | undefined): History | null {
  const [, clusterId, epoch] = /^([0-9a-f]{32})-(\d+)$/.exec(text ?? '') ?? [];
  return clusterId === undefined ? null : { clusterId, epoch: Number(epoch) };
}

/** A federation has at most this many regions. */
export const regionsMax = 16;

/** One region of a router, with its own connection, credential and session. */
export class RegionLink {
  readonly name: string;
  readonly client: Client;
  /** Covers all that the router has read here. Unlike the token of the client, it demands nothing of other regions. */
  newest: { readonly token: string; readonly history: string; readonly revision: number } | null = null;

  constructor(name: string, client: Client) {
    this.name = name;
    this.client = client;
  }

  /** The round trip in milliseconds. Infinity if the region is not healthy. */
  async distanceMs(bounds: Bounds): Promise<number> {
    const channel = await this.client.parts.members.channel(bounds).catch(() => null);
    const distance = channel && (await measureDistance(channel, bounds.timeoutMs, new AbortController().signal));
    return distance?.isHealthy === true ? distance.roundTripMs : Infinity;
  }

  async locate(
    scope: Scope,
    bounds: Bounds,
    { seen = {}, token = '', shown }: { readonly seen?: Marks; readonly token?: string | undefined; readonly shown?: Shown } = {},
  ): Promise<Location> {
    const request = create(LocateRequestSchema, {
      ...scope,
      token,
      seen: Object.entries(seen)
        .slice(-regionsMax)
        .map(([region, revision]) => ({ region: BigInt(region), revision: BigInt(revision) })),
      ...(shown && { readRevision: BigInt(shown.revision), readHome: shown.home ?? '' }),
    });
    const askedMs = performance.now();
    const response = await this.client.parts.calls.unary(Routes.method.locate, request, bounds, {
      repeatable: 'repeatable',
      began: -1,
    });
    const { history, mark, header, epochs } = response;
    const revision = numberOf(header?.revision ?? 0n);
    if (shown !== undefined && (this.newest?.history !== history || this.newest.revision <= revision))
      this.newest = { token: response.token, history, revision };
    const { lag } = lagProperty(response.lag);
    return {
      ...response,
      lag: lag && lagSince(lag, askedMs),
      region: numberOf(response.region),
      epochs: Object.fromEntries(epochs.map(({ placement, epoch }) => [String(placement), numberOf(epoch)])),
      marks: mark === undefined ? {} : { [String(mark.region)]: numberOf(mark.revision) },
    };
  }
}
