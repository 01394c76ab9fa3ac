import { create, toBinary } from '@bufbuild/protobuf';
import { SecretHistory } from '@env-cli/environments';
import { requestOf } from '@env-cli/federation';
import type { ChangeReader } from '@env-cli/keyspace';
import { ownRegion, regionNumbered } from '@env-cli/regions';
import { ChangeSchema, Environments, type WatchRequest, WatchRequestSchema, type WatchStart } from '@env-cli/wire';

import { token } from '../../../../base/providers.ts';
import type { CallContext } from '../../../../calls/admission/call-context.ts';
import { invalid } from '../../../../calls/errors/refusal.ts';
import { forwardedRead } from '../../../../calls/leader-calls.ts';
import { type Hop, pathOf } from '../../../../calls/regions/region-calls.ts';
import type { MemberRegion } from '../../../../calls/regions/region.ts';
import { withheldBy } from '../../../../calls/regions/withheld-rights.ts';
import type { Encoded } from '../../../../calls/requests/service-definition.ts';
import { type ValueView, viewOf } from '../../../../calls/responses/environment-writer.ts';
import { callHolder, requestedSlots, type SpanningParts, strongRead } from '../../spanning/slot-calls.ts';
import { scopeOf, type WatchScope } from '../scope.ts';
import { demandOfWatch } from '../watch-rights.ts';
import type { Subscriber } from '../subscriber.ts';
import { selectionOfScope } from '../watched-copies.ts';
import { LogTails } from './log-tails.ts';
import {
  decodeSlotChanges,
  encodeSlotChanges,
  positionLost,
  readSlotChanges,
  type SlotChanges,
  type SlotQuery,
  slotQueryShape,
} from './slot-changes.ts';

/** What a watch asks of each log. */
export interface Watched {
  readonly start: WatchStart;
  readonly scope: WatchScope;
  readonly view: ValueView;
  readonly hides: (change: ChangeReader) => boolean;
  readonly subscription: Subscriber['subscription'];
}

/** Reads the changes of slots in this region or in another one, and serves such reads. Both regions check the rights. */
export class SlotLogs {
  readonly parts: SpanningParts;
  readonly tails: LogTails;
  /** The running watches of this member that span regions. */
  readonly watches = new Set<Subscriber>();
  readonly #secretHistory = new SecretHistory();

  constructor(parts: SpanningParts, region: MemberRegion) {
    this.parts = parts;
    this.tails = new LogTails(region, parts.member);
    parts.calls.accept(Environments.method.watch, (request, context, hop) => this.#serve(request, context, hop));
  }

  /** For another region, the slots of the query must belong to one placement. */
  async read(
    context: CallContext,
    { start, scope, view, hides }: Watched,
    number: number,
    query: Omit<SlotQuery, 'ranges'>,
  ): Promise<SlotChanges> {
    const { reads, regions } = this.parts;
    const isOwn = number === regions.known.recent?.number;
    const route = await reads.readLocal(
      context,
      isOwn ? strongRead : { freshness: { kind: 'any' }, appliedIndex: 0 },
      (snapshot) => {
        const { tables, rights } = snapshot;
        const federation = regions.known.in(tables)!;
        const rangesOf = (name: string) => rights.rangesOf(demandOfWatch(scope, view).verb, { namespace: scope.namespace, name });
        const names = scope.name ?? scope.prefix;
        if (isOwn)
          return readSlotChanges(
            { snapshot, federation, scope, view, hides, isOwn, later: this.#secretHistory.in(tables) },
            { ...query, ranges: rangesOf(names) },
          );
        const region = regionNumbered(federation, number);
        if (region === null) throw positionLost('a region was removed or restored');
        const slots = requestedSlots(
          federation,
          query.slots.map(({ id }) => id),
          scope.namespace,
          ownRegion(federation),
        );
        const { prefix } = slots[0]!.placement;
        const withheld = view === 'full' ? [] : withheldBy(rights, selectionOfScope(scope), ['reveal']);
        return { region, slots, withheld, ranges: rangesOf(names.length > prefix.length ? names : prefix) };
      },
    );
    if ('changes' in route) return route;
    const request = create(WatchRequestSchema, { action: { case: 'start', value: { ...start, resumeToken: '' } } });
    const call = {
      ...forwardedRead(pathOf(Environments.method.watch), WatchRequestSchema, request),
      details: { ...query, ranges: route.ranges },
    };
    const identity = { ...context.identity, withheld: route.withheld };
    const result = decodeSlotChanges(await callHolder(this.parts, route, call, { ...context, identity }));
    // The fields of a message can be appended.
    const region = toBinary(ChangeSchema, create(ChangeSchema, { region: route.region.name }));
    return { ...result, changes: result.changes.map((change) => Buffer.concat([change, region])) };
  }

  async #serve({ action }: WatchRequest, context: CallContext, { peer, details }: Hop): Promise<Encoded> {
    const query = requestOf(slotQueryShape, details);
    if (action.case !== 'start' || query.slots.length === 0) throw invalid('action', 'must be start, for at least one slot');
    const watched = {
      scope: scopeOf(action.value),
      view: viewOf(action.value.view, 'start.view'),
      hides: () => true,
      isOwn: false,
    };
    return await this.parts.reads.readLocal(context, strongRead, (snapshot) => {
      const federation = this.parts.regions.known.in(snapshot.tables)!;
      requestedSlots(
        federation,
        query.slots.map(({ id }) => id),
        watched.scope.namespace,
        peer,
      );
      return encodeSlotChanges(
        readSlotChanges({ ...watched, snapshot, federation, later: this.#secretHistory.in(snapshot.tables) }, query),
      );
    });
  }
}

/** Null without `distributed.region`. */
export const SLOT_LOGS = token<SlotLogs | null>('slot logs');
