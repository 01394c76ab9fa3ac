import type { Mark, RegionIdentity } from '@env-cli/regions';

import type { CallContext } from '../admission/call-context.ts';
import type { ReadSelection, Selection } from '../requests/selection.ts';
import type { Encoded } from '../requests/service-definition.ts';
import type { Header } from '../responses/response-header.ts';
import type { KnownFederation } from './known-federation.ts';
import type { ReadHandler } from './read-handler.ts';
import type { ReadRequirements } from './read-requirements.ts';
import type { SlotHolders } from './slot-holders.ts';
import type { Snapshot } from './snapshot.ts';

/** The reads of the own cluster. */
export interface LocalReads {
  readLocal<T>(
    context: CallContext,
    need: Pick<ReadRequirements, 'freshness' | 'appliedIndex'>,
    work: (snapshot: Snapshot) => T,
  ): Promise<T>;
  headerOf(context: CallContext, progress: Snapshot['progress']): Header;
}

/** The names that a list of this region lacks. */
export interface Omissions {
  readonly absentPrefixes?: readonly string[];
  /** Whether a list over several regions has some of them. */
  readonly canSpan?: boolean;
  /** See {@link PlacedReads.isMixed}. */
  readonly mixed?: boolean;
  /** False for the names of a slot that is being filled or deleted. */
  readonly isHeld?: (name: string, revision: number) => boolean;
}

/** What reads need in a region of a federation. `RegionReads` implements and describes it. */
export interface PlacedReads {
  readonly known: KnownFederation;
  readonly holders: SlotHolders;
  /** The writes of other regions that the connection of a call has seen. */
  readonly seen: { of(context: CallContext): readonly Mark[]; note(context: CallContext, mark: Mark): unknown };
  isServedBy(snapshot: Snapshot, selection: ReadSelection, requirements: ReadRequirements): boolean;
  omissionsOf(snapshot: Snapshot, selection: Selection, spans: boolean, pastRevision?: number): Omissions;
  /** Whether the selected environments of a copy can be from different states of their home. */
  isMixed(snapshot: Snapshot, selection: Selection): boolean;
  serveHere(
    reads: LocalReads,
    context: CallContext,
    selection: ReadSelection,
    requirements: ReadRequirements,
    respond: ReadHandler['respond'],
  ): Promise<Encoded>;
  admit(context: CallContext, selection: Selection, peer: RegionIdentity, acceptsCopy?: boolean): Promise<void>;
  serve(reads: LocalReads, context: CallContext, handler: ReadHandler, requirements: ReadRequirements): Promise<Encoded>;
}
