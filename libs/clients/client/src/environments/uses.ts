import { create } from '@bufbuild/protobuf';
import { Environments as Service, UsesRequestSchema, UseState } from '@env-cli/wire';

import { type Bounds, expiredError, within } from '../calls/bounds.ts';
import { type Calls, wireReadOptions } from '../calls/calls.ts';
import { deferred } from '../calls/deferred.ts';
import { type Header, headerOf } from '../calls/header.ts';
import { Listing, type Page } from '../calls/listing.ts';
import type { CallOptions, NewestReadOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';

/** An environment that contains variables of a source. */
export interface Use {
  readonly environment: string;
  /** Its variables that contain a selected one. Empty if the caller cannot read the environment. */
  readonly variables: readonly string[];
  /**
   * `pending`: not resolved since the last change. `frozen`: cannot be resolved. `copy`: an equal secret without a link. `contains`: an own
   * value with the value inside.
   */
  readonly state: 'source' | 'current' | 'pending' | 'frozen' | 'copy' | 'contains';
  /** `delivered`: the target has the present content of the environment. */
  readonly mirrors: readonly { readonly mirror: string; readonly delivered: boolean }[];
}

export interface UsesOptions extends NewestReadOptions {
  /** Defaults to all variables of the source. */
  readonly variable?: string;
  /** Also finds equal secrets without a link. Needs `variable` and the right `reveal`. */
  readonly copies?: boolean;
  /** With `copies`: also finds the value inside of longer and of plain values. */
  readonly contained?: boolean;
  /** At most 1,000. Defaults to 100. */
  readonly pageSize?: number;
}

export interface UsesPage extends Page<Use> {
  readonly header: Header;
  /** The number of dependents on this page that the caller cannot list. */
  readonly hidden: number;
  /** The oldest revision of the source that has not reached all dependents; 0 if there is none. */
  readonly pendingRevision: number;
}

const states: Readonly<Record<number, Use['state']>> = {
  [UseState.SOURCE]: 'source',
  [UseState.CURRENT]: 'current',
  [UseState.FROZEN]: 'frozen',
  [UseState.COPY]: 'copy',
  [UseState.CONTAINS]: 'contains',
};

export const resolvedWaitMsDefault = 60_000;
const pollMs = { first: 20, max: 500 } as const;
const pageSizeMax = 1_000;

/** @internal */
export function usesPages(
  calls: Calls,
  name: string,
  options: UsesOptions,
  bounds?: Bounds,
): (pageToken: string) => Promise<UsesPage> {
  const { variable = '', copies = false, contained = false, pageSize = 0 } = options;
  return calls.pages(options, async (pageToken, read) => {
    const selection = { namespace: calls.namespace(options), name, variable, copies, contained };
    const request = create(UsesRequestSchema, { ...selection, pageSize, pageToken, options: wireReadOptions(read.options) });
    const how = { repeatable: 'repeatable', began: read.began } as const;
    const response = await calls.unary(Service.method.uses, request, bounds ?? calls.bounds(options), how);
    return {
      header: headerOf(response.header, read.options.home),
      items: response.uses.map(({ environment, variables, state, mirrors }) => ({
        environment,
        variables,
        state: states[state] ?? 'pending',
        mirrors: mirrors.map(({ mirror, delivered }) => ({ mirror, delivered })),
      })),
      nextPageToken: response.nextPageToken,
      hidden: response.hidden,
      pendingRevision: numberOf(response.pendingRevision),
    };
  });
}

/**
 * Waits until the present content of the sources has reached their dependents. `options.timeoutMs` limits the whole wait.
 *
 * @internal
 */
export async function untilResolved(
  calls: Calls,
  sources: readonly string[],
  options: CallOptions,
  bounds: Bounds = calls.bounds(options, options.timeoutMs ?? resolvedWaitMsDefault),
): Promise<void> {
  const read = { namespace: calls.namespace(options), consistency: 'strong', pageSize: 1 } as const;
  for (const source of new Set(sources)) {
    const seen = new Set<number>();
    for (let delayMs: number = pollMs.first; ; delayMs = Math.min(2 * delayMs, pollMs.max)) {
      const { pendingRevision } = await usesPages(calls, source, read, bounds)('');
      // A busy source is always pending. The running pass and the next one cover its present content, in the revisions of any region.
      if (pendingRevision === 0 || seen.add(pendingRevision).size > 2) break;
      const { promise, resolve } = deferred<void>();
      const timer = setTimeout(resolve, delayMs);
      await within(bounds, promise, () => expiredError(bounds, null, false)).finally(() => clearTimeout(timer));
    }
  }
}

/**
 * Counts the frozen dependents of the sources that the caller can list.
 *
 * @internal
 */
export async function countFrozen(
  calls: Calls,
  sources: readonly string[],
  options: CallOptions,
  bounds: Bounds,
): Promise<number> {
  const read = { namespace: calls.namespace(options), consistency: 'strong', pageSize: pageSizeMax } as const;
  const frozen = new Set<string>();
  for (const source of new Set(sources)) {
    for await (const { environment, state } of new Listing<Use>(() => usesPages(calls, source, read, bounds)))
      if (state === 'frozen') frozen.add(environment);
  }
  return frozen.size;
}
