import type { Place } from '@env-cli/access';
import type { Label } from '@env-cli/keyspace';
import { matchesLabels } from '@env-cli/mirroring';

import type { Caller } from '../../../calls/reads/read-memory.ts';
import type { ValueView } from '../../../calls/responses/environment-writer.ts';
import type { WatchScope } from './scope.ts';

/** How the client of a watch gets the secrets of a change. */
export type SubscriptionKind =
  /** The watch sends them. */
  | 'values'
  /** The client reads them after a change, like a long poll. */
  | 'names';

/** An open watch, as the list of instances sees it. */
export interface Subscriber {
  /** Null if the watch makes its client no instance. */
  readonly subscription: { readonly caller: Caller; readonly kind: SubscriptionKind } | null;
  readonly scope: WatchScope;
  /** Null if the caller cannot see the environment. */
  progressIn(name: string): WatchProgress | null;
}

export interface WatchProgress {
  /** The watch has started after this revision. */
  readonly after: number;
  /** The client has been sent all changes up to this revision. */
  readonly sent: number;
  /** The other region that the revisions belong to. Empty for this one. */
  readonly home: string;
}

/** A masked watch makes no instance. Otherwise, an open console would subscribe each earlier reader at its host. */
export function subscriptionOf(caller: Caller | null, { namesOnly }: WatchScope, view: ValueView): Subscriber['subscription'] {
  return caller !== null && view === 'full' ? { caller, kind: namesOnly ? 'names' : 'values' } : null;
}

/** Every selector counts if the labels are unknown. */
export function covers(scope: WatchScope, { namespace, name }: Place, labels: readonly Label[] | null): boolean {
  if (scope.namespace !== namespace || (scope.name === null ? !name.startsWith(scope.prefix) : name !== scope.name)) return false;
  return labels === null || matchesLabels(scope.selector, labels);
}
