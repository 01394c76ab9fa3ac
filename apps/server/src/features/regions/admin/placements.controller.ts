import {
  activeFederation,
  adoptPlacement,
  catchUp,
  findPlacement,
  isGivenUp,
  lostRegionsOf,
  lostSlotsOf,
  moveHome,
  type Operation,
  outsideError,
  RegionError,
  regionNamed,
  removePlacement,
  requirePlacement,
  scopeWords,
  setPlacement,
  takeHome,
  takeSlots,
} from '@env-cli/federation';
import { type Federation, isInside, otherRegions, type Region, regionLimits, type Scope } from '@env-cli/regions';
import {
  type Placement,
  Regions,
  type RegionsAdoptRequest,
  type RegionsCatchUpRequest,
  type RegionsMovePlacementRequest,
  type RegionsRemovePlacementRequest,
  type RegionsSetPlacementRequest,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { OPTIONS, type OptionValues } from '../../../base/options/table.ts';
import type { CallContext } from '../../../calls/admission/call-context.ts';
import { invalid } from '../../../calls/errors/refusal.ts';
import { RegionCalls } from '../../../calls/regions/region-calls.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { MIRROR_WAITS, type WaitServices } from '../../mirrors/waits/wait.ts';
import { quickSurvey } from '../status/federation-view.ts';
import { placementMessage } from '../status/placement-messages.ts';
import { placementRequestOf, scopeOf, withDefaultCopies } from './placement-requests.ts';
import { RegionOperations } from './region-operations.ts';

const { typeName: service, method } = Regions;
const forceReasonBytesMax = 256;

/** The methods of `envcli.v1.Regions` that change placements. */
@Controller()
export class PlacementsController {
  constructor(
    @Inject(RegionOperations) private readonly operations: RegionOperations,
    @Inject(OPTIONS) private readonly options: OptionValues,
    @Inject(MIRROR_WAITS) private readonly mirrors: WaitServices,
    @Inject(RegionCalls) regionCalls: RegionCalls,
  ) {
    regionCalls.accept(method.setPlacement, (request, context) => this.setPlacement(request, context));
    regionCalls.accept(method.removePlacement, (request, context) => this.removePlacement(request, context));
    regionCalls.accept(method.movePlacement, (request, context) => this.movePlacement(request, context));
    regionCalls.accept(method.catchUp, (request, context) => this.catchUp(request, context));
  }

  @GrpcMethod(service, 'SetPlacement')
  setPlacement(request: RegionsSetPlacementRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.setPlacement.output, async (operation) => {
      const wanted = placementRequestOf(request);
      const federation = await activeFederation(operation);
      const named = request.home === '' ? null : regionNamed(federation, request.home);
      const home = findPlacement(federation, wanted)?.placement.tenure.homeName;
      if (named !== null && home !== undefined && home !== named.name) {
        const command = `env-cli placement move ${scopeWords(wanted)} --to ${named.name}`;
        throw RegionError.withNextStep(
          'not-home',
          `the home of ${wanted.prefix} is the region ${home}. Move it with \`${command}\``,
        );
      }
      const to =
        home === undefined
          ? named && newHome(context, federation, named, { ...wanted, stay: wanted.stay ?? [] })
          : otherHome(context, federation, wanted);
      if (to !== null) return this.operations.forward(context, method.setPlacement, request, to);
      await setPlacement(
        operation,
        home === undefined ? withDefaultCopies(wanted, this.options['distributed.replication_factor']) : wanted,
      );
      return present(operation, wanted);
    });
  }

  @GrpcMethod(service, 'RemovePlacement')
  removePlacement(request: RegionsRemovePlacementRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.removePlacement.output, async (operation) => {
      const scope = scopeOf(request);
      const to = otherHome(context, await activeFederation(operation), scope);
      await (to === null
        ? removePlacement(operation, scope)
        : this.operations.forward(context, method.removePlacement, request, to));
    });
  }

  @GrpcMethod(service, 'MovePlacement')
  movePlacement(request: RegionsMovePlacementRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.movePlacement.output, async (operation) => {
      const scope = scopeOf(request);
      const isForced = isForcedMove(request);
      const federation = await activeFederation(operation);
      const target = regionNamed(federation, request.to);
      const { stay, spread } = requirePlacement(federation, scope).placement.settings;
      const to = isForced ? newHome(context, federation, target, { ...scope, stay }) : otherHome(context, federation, scope);
      if (isForced && spread !== undefined) return this.#forceSlots(request, context, operation, to);
      if (request.lostRegions.length > 0) throw invalid('lost_regions', 'needs a forced move of a spread placement');
      if (to !== null) return this.operations.forward(context, method.movePlacement, request, to);
      if (isForced) {
        const gaps = await takeHome(operation, { ...scope, acceptsIncomplete: request.acceptIncomplete });
        return { ...(await present(operation, scope)), gaps };
      }
      const { reads, otherRegions: others } = this.mirrors;
      const { placement } = requirePlacement(federation, scope);
      const need = { freshness: { kind: 'any' }, appliedIndex: 0 } as const;
      const stoppedMirrors = await others.stoppedByMove(
        (work) => reads.readLocal(context, need, work),
        federation,
        placement,
        target,
      );
      await moveHome(operation, { ...scope, abandons: request.abandon }, target.name);
      return { ...(await present(operation, scope)), stoppedMirrors };
    });
  }

  /** The named region takes the lost slots that it has. The regions with the copies of the other ones follow. */
  async #forceSlots(
    request: RegionsMovePlacementRequest,
    context: CallContext,
    operation: Operation,
    first: Receiver,
  ): Promise<{ placement: Placement; gaps: string[] }> {
    const scope = scopeOf(request);
    const federation = await activeFederation(operation);
    const { stay } = requirePlacement(federation, scope).placement.settings;
    const homeless = async (): Promise<ReturnType<typeof lostSlotsOf>> => {
      const survey = await quickSurvey(operation.local, federation);
      const informed = await activeFederation(operation);
      return lostSlotsOf(informed, requirePlacement(informed, scope), survey);
    };
    const named = request.lostRegions.map((name) => regionNamed(federation, name).name);
    const lostRegions = named.length > 0 ? named : [...lostRegionsOf(await homeless(), [])];
    const gaps: string[] = [];
    for (let to = first, round = 0; round < regionLimits.regionsMax; round++) {
      const taken =
        to === null
          ? { gaps: await takeSlots(operation, { ...scope, lostRegions, acceptsIncomplete: request.acceptIncomplete }) }
          : await this.operations.forward(context, method.movePlacement, { ...request, lostRegions, to: to.region.name }, to);
      gaps.push(...taken.gaps);
      const lost = context.viaRegion === null ? (await homeless()).find((slot) => isGivenUp(slot, lostRegions)) : undefined;
      if (lost === undefined) break;
      // An heir has the slot already, also if a recall has not reached it.
      to = newHome(context, federation, regionNamed(federation, lost.heir ?? request.to), {
        ...scope,
        stay: lost.heir === null ? stay : [],
      });
    }
    return { ...(await present(operation, scope)), gaps };
  }

  @GrpcMethod(service, 'CatchUp')
  catchUp(request: RegionsCatchUpRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.catchUp.output, async (operation) => {
      const scope = scopeOf(request);
      const to = otherHome(context, await activeFederation(operation), scope);
      if (to !== null) return this.operations.forward(context, method.catchUp, request, to);
      await catchUp(operation, scope);
      return present(operation, scope);
    });
  }

  @GrpcMethod(service, 'Adopt')
  adopt(request: RegionsAdoptRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.adopt.output, async (operation) => {
      const scope = scopeOf(request);
      await adoptPlacement(operation, scope);
      return present(operation, scope);
    });
  }
}

/** The region that gets a call, if its certificate has one of the jurisdictions. Null if the call runs here. */
type Receiver = { readonly region: Region; readonly stay?: readonly string[] } | null;

/** The home knows the prefix already, and must get the call also if it is outside of `stay`. */
function otherHome({ viaRegion }: CallContext, federation: Federation, scope: Scope): Receiver {
  const { homeName } = requirePlacement(federation, scope).placement.tenure;
  const region = otherRegions(federation).find(({ name }) => name === homeName);
  return region === undefined || viaRegion !== null ? null : { region };
}

function newHome(
  { viaRegion }: CallContext,
  federation: Federation,
  region: Region,
  placement: Scope & { readonly stay: readonly string[] },
): Receiver {
  if (region.name === federation.name) return null;
  if (!isInside(placement, region)) throw outsideError(region.name, placement, placement.stay);
  if (viaRegion !== null)
    throw RegionError.withNextStep('not-home', `this change belongs to the region ${region.name}. Run the command there`);
  return { region, stay: placement.stay };
}

function isForcedMove({ forceReason, acceptIncomplete }: RegionsMovePlacementRequest): boolean {
  if (forceReason === undefined) {
    if (acceptIncomplete) throw invalid('accept_incomplete', 'needs a forced move');
    return false;
  }
  if (forceReason.trim() === '' || Buffer.byteLength(forceReason) > forceReasonBytesMax)
    throw invalid('force_reason', `must state the reason in 1 to ${forceReasonBytesMax} bytes`);
  return true;
}

async function present({ local }: Operation, scope: Scope): Promise<{ placement: Placement }> {
  const federation = (await local.federation('any'))!;
  return { placement: placementMessage(federation, requirePlacement(federation, scope).placement) };
}
