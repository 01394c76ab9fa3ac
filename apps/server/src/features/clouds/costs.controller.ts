import type { MessageInitShape } from '@bufbuild/protobuf';
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import { type MirrorDefinition, type MirrorRow, readMirrors } from '@env-cli/mirroring';
import { hasPrices, monthlyCostOf, pricedTargetOf, priceList, type ProviderSettings } from '@env-cli/provider-registry';
import {
  type CloudsCostsRequest,
  CloudsCostsRequestSchema,
  CloudsCostsResponseSchema,
  type StoreCostSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { PROVIDER_SETTINGS } from '../../base/options/provider-settings.ts';
import type { CallContext } from '../../calls/admission/call-context.ts';
import { reasonOf } from '../../calls/errors/error-reason.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { rpcStatusOf } from '../../calls/errors/status.ts';
import { forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { CallerRights } from '../../calls/rights/caller-rights.ts';
import { forAll } from '../../calls/rights/demand.ts';
import type { MirrorCostFacts } from '../mirrors/costs/mirror-costs.ts';
import { inventoryObjectOf, listStore } from '../mirrors/costs/store-list.ts';
import { canSee, requireControl, seesTarget } from '../mirrors/rights/mirror-rights.ts';
import { OUTBOX, type OutboxView } from '../mirrors/status/outbox-view.ts';
import { mirrorOf } from '../mirrors/status/status.ts';
import { targetAdapters } from '../mirrors/targets/target-adapters.ts';
import { type AdviceContext, adviceContextOf, adviceOf } from './advised-store.ts';
import { definitionOfPlace } from './place.ts';
import { withStore } from './store-session.ts';

const service = 'envcli.v1.Clouds';
/** Time for which a request without `refresh` waits for counts, in milliseconds. A longer count continues for the next request. */
const countWaitMsMax = 2_000;
/** Time for which a request with `refresh` waits for lists, in milliseconds. */
const listWaitMsMax = 600_000;

type WireCost = MessageInitShape<typeof StoreCostSchema>;

/** The method `Costs` of `envcli.v1.Clouds`. */
@Controller()
export class CostsController {
  constructor(
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(OUTBOX) private readonly mirrorWorker: OutboxView,
    @Inject(PROVIDER_SETTINGS) private readonly providerSettings: ProviderSettings,
  ) {}

  @GrpcMethod(service, 'Costs')
  async costs(request: CloudsCostsRequest, context: CallContext): Promise<Encoded> {
    const address = this.leader.addressFor(context);
    if (address !== null)
      return await this.leader.forward(address, forwardedRead(`/${service}/Costs`, CloudsCostsRequestSchema, request), context);
    const isTarget = request.place !== undefined && request.place.place.case !== 'mirror';
    const { header, stores } = await (isTarget ? this.#ofTarget(request, context) : this.#ofMirrors(request, context));
    return responseOf(CloudsCostsResponseSchema, header, {
      stores,
      totalUsd: stores.flatMap(({ lines = [] }) => lines).reduce((sum, { usd = 0 }) => sum + usd, 0),
      complete: stores.every(({ usd }) => usd !== undefined),
      pricesDate: priceList.date,
    });
  }

  async #ofTarget(request: CloudsCostsRequest, context: CallContext) {
    const { header, definition, advised } = await this.#read(context, (snapshot) => {
      const place = definitionOfPlace(snapshot, request, this.providerSettings);
      return {
        header: snapshot.header,
        definition: place,
        advised: adviceContextOf(snapshot, namespaceOf(request), place, null),
      };
    });
    const list = await withStore(this.mirrorWorker, context, definition, (_objects, { provider, calls }) =>
      listStore(provider, calls, null),
    );
    const objects = [...list.objects].map(([key, listed]) => inventoryObjectOf(key, listed, 'other'));
    const input = { target: pricedTargetOf(definition), objects, scanIntervalMs: null };
    return { header, stores: [wireCostOf(definition, { input, problem: null, ageMs: 0 }, advised)] };
  }

  async #ofMirrors(request: CloudsCostsRequest, context: CallContext) {
    const { costs } = this.mirrorWorker;
    const { header, mirrors } = await this.#read(context, (snapshot) => {
      costs?.track(snapshot.tables);
      const advisedOf = (row: MirrorRow) => adviceContextOf(snapshot, row.namespace, row.definition, row);
      const requested = requestedMirrorsOf(snapshot, request).map((each) => ({ ...each, advised: advisedOf(each.row) }));
      return { header: snapshot.header, mirrors: requested };
    });
    const updates = mirrors.flatMap(({ row, refusal }) =>
      costs === null || refusal !== null ? [] : request.refresh ? costs.refresh(row.id) : costs.count(row.id),
    );
    // A slow store must not hide the others.
    const leftMs = Math.max(0, context.deadline - performance.now());
    const waitMs = Math.min(leftMs / 2, request.refresh ? listWaitMsMax : countWaitMsMax);
    const timeout = Promise.withResolvers<void>();
    const timer = setTimeout(timeout.resolve, waitMs);
    await Promise.race([Promise.all(updates), timeout.promise]);
    clearTimeout(timer);
    const stores = mirrors.map(({ row: { id, definition }, refusal, advised }): WireCost => {
      const { name: mirror, provider } = definition;
      if (refusal !== null) return { mirror, provider, ...wireErrorOf(refusal) };
      const facts = costs?.factsOf(id) ?? { input: null, problem: 'the leader does not deliver to mirrors', ageMs: null };
      return { mirror, ...wireCostOf(definition, facts, advised) };
    });
    return { header, stores };
  }

  #read<T>(context: CallContext, work: (snapshot: Snapshot) => T): Promise<T> {
    return this.reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, work);
  }
}

/** The cost tells the size of all environments of a mirror, so it needs the control of that mirror. */
function requestedMirrorsOf(
  snapshot: Snapshot,
  request: CloudsCostsRequest,
): readonly { readonly row: MirrorRow; readonly refusal: Refused | null }[] {
  const { rights, tables } = snapshot;
  const place = request.place?.place;
  if (place?.case === 'mirror') {
    const row = mirrorOf(snapshot, { namespace: request.namespace, name: place.value });
    requireControl(rights, row);
    return [{ row, refusal: null }];
  }
  return readMirrors(tables, namespaceOf(request))
    .filter((row) => !row.deleting && canSee(rights, row))
    .toSorted((a, b) => (a.definition.name < b.definition.name ? -1 : 1))
    .map((row) => ({ row, refusal: refusalOfControl(rights, row) }));
}

/** The call succeeds, so it records no denial. */
function refusalOfControl(rights: CallerRights, row: MirrorRow): Refused | null {
  if (seesTarget(rights, row)) return null;
  return CallerRights.denial(rights.identity, [forAll('mirror', row.namespace, row.definition.prefix)]);
}

function wireCostOf(definition: MirrorDefinition, { input, problem, ageMs }: MirrorCostFacts, advised: AdviceContext): WireCost {
  const { provider } = definition;
  const { lines, usd } = input === null ? { lines: [], usd: hasPrices(provider) ? null : 0 } : monthlyCostOf(input);
  return {
    provider,
    ...(input !== null && !targetAdapters.hasWorkloads(definition) && { objectCount: BigInt(input.objects.length) }),
    lines: lines.map(({ priceUsd, priceDate, usd: lineUsd, ...line }) => ({
      ...line,
      priceDate: priceDate ?? '',
      ...(priceUsd !== null && { priceUsd }),
      ...(lineUsd !== null && { usd: lineUsd }),
    })),
    ...(usd !== null && { usd }),
    advice: input === null ? [] : adviceOf(advised, input, ageMs !== null),
    ...(problem !== null && hasPrices(provider) && wireErrorOf(new Refused({ code: 'store-unreadable', provider, problem }))),
    ...(ageMs !== null && { age: durationFromMs(ageMs) }),
  };
}

function wireErrorOf(error: Refused): Pick<WireCost, 'error' | 'errorReason'> {
  return { error: rpcStatusOf(error.refusal).message, errorReason: reasonOf(error) };
}
