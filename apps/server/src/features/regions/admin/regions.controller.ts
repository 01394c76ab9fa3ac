import { activeFederation, addRegion, regionNamed, rejoin, removeRegion } from '@env-cli/federation';
import { type Federation, FederationReader, otherRegions, regionLimits } from '@env-cli/regions';
import { shellWord } from '@env-cli/support';
import {
  Regions,
  type RegionsAddRequest,
  type RegionsRejoinRequest,
  type RegionsRemoveRequest,
  type RegionsStatusRequest,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { ForwardedStatus } from '../../../calls/errors/faults.ts';
import { invalid } from '../../../calls/errors/refusal.ts';
import { forwardedRead, LeaderCalls } from '../../../calls/leader-calls.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import { RegionCalls } from '../../../calls/regions/region-calls.ts';
import { type MemberRegion, REGION } from '../../../calls/regions/region.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { forCluster } from '../../../calls/rights/demand.ts';
import { awaitsAcceptance } from '../status/copy-status.ts';
import { quickSurvey, viewOf } from '../status/federation-view.ts';
import { statusMessage } from '../status/status-message.ts';
import { listedPlacements, listedRegions, placementMessage } from '../status/placement-messages.ts';
import { scopeOf } from './placement-requests.ts';
import { RegionOperations, requireRegion } from './region-operations.ts';

const { typeName: service, method } = Regions;
const newest = { freshness: { kind: 'strong' }, appliedIndex: 0 } as const;

/** The methods of `envcli.v1.Regions` that show the federation, and change its regions. */
@Controller()
export class RegionsController {
  readonly #reader = new FederationReader();

  constructor(
    @Inject(REGION) private readonly region: MemberRegion | null,
    @Inject(RegionOperations) private readonly operations: RegionOperations,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(RegionCalls) regionCalls: RegionCalls,
  ) {
    regionCalls.accept(method.add, (request, context) => this.add(request, context));
  }

  @GrpcMethod(service, 'List')
  list(_request: unknown, context: CallContext): Promise<Encoded> {
    return this.reads.readLocal(context, newest, ({ tables, header, rights }) => {
      const federation = this.#reader.read(tables);
      const inspects = rights.allowsAll(() => forCluster('inspect'));
      const regions = (federation === null ? [] : listedRegions(federation)).map(({ name, jurisdictions, addresses }) =>
        inspects ? { name, jurisdictions: [...jurisdictions], addresses: [...addresses] } : { name },
      );
      return responseOf(method.list.output, header, { region: federation?.name ?? '', regions });
    });
  }

  @GrpcMethod(service, 'ListPlacements')
  listPlacements(_request: unknown, context: CallContext): Promise<Encoded> {
    return this.reads.readLocal(context, newest, ({ tables, header }) => {
      const federation = this.#reader.read(tables);
      const placements =
        federation === null ? [] : listedPlacements(federation).map((each) => placementMessage(federation, each));
      return responseOf(method.listPlacements.output, header, { placements });
    });
  }

  /** Only the leader has the heartbeats. */
  @GrpcMethod(service, 'Status')
  async status(request: RegionsStatusRequest, context: CallContext): Promise<Encoded> {
    const region = requireRegion(this.region);
    const scope = request.prefix === '' ? null : scopeOf(request);
    const leader = this.leader.addressFor(context);
    if (leader !== null) return this.leader.forward(leader, forwardedRead(context.path, method.status.input, request), context);
    return this.operations.run(context, method.status.output, async (operation) => {
      const federation = (await region.local.federation('strong')) ?? (await activeFederation(operation));
      return statusMessage((await viewOf(region, await quickSurvey(region.local, federation)))!, scope);
    });
  }

  @GrpcMethod(service, 'Add')
  add(request: RegionsAddRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.add.output, async (operation) => {
      requireAddresses(request.addresses);
      const known = (await operation.local.federation('strong'))?.regions.some(
        ({ name, isRemoved }) => name === request.name && !isRemoved,
      );
      if (!known && request.addresses.length === 0)
        throw invalid('addresses', `a new region needs one. Run \`env-cli region add ${shellWord(request.name)} HOST:PORT\``);
      await addRegion(operation, request);
      return {
        pendingHomes:
          context.viaRegion === null ? await this.#addAtHomes(await activeFederation(operation), request, context) : [],
      };
    });
  }

  @GrpcMethod(service, 'Remove')
  remove({ name }: RegionsRemoveRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.remove.output, (operation) => removeRegion(operation, name));
  }

  @GrpcMethod(service, 'Rejoin')
  rejoin(request: RegionsRejoinRequest, context: CallContext): Promise<Encoded> {
    return this.operations.run(context, method.rejoin.output, (operation) => rejoin(operation, request));
  }

  /** Repeats the request at the other homes of placements for all regions. Returns those at which it failed. */
  async #addAtHomes(
    federation: Federation,
    request: RegionsAddRequest,
    context: CallContext,
  ): Promise<{ region: string; problem: string }[]> {
    const added = regionNamed(federation, request.name);
    const waiting = listedPlacements(federation).filter((placement) => awaitsAcceptance(placement, added));
    const homes = otherRegions(federation).filter(({ number }) => waiting.some(({ tenure }) => tenure.home === number));
    const failures = homes.map(async (region) => {
      try {
        // The home may not have learned of the region yet.
        await this.operations.forward(context, method.add, { ...request, addresses: [...added.addresses] }, { region });
        return [];
      } catch (error) {
        if (!(error instanceof ForwardedStatus)) throw error;
        return [{ region: region.name, problem: error.message }];
      }
    });
    return (await Promise.all(failures)).flat();
  }
}

function requireAddresses(addresses: readonly string[]): void {
  const { addressesMax } = regionLimits;
  if (addresses.length > addressesMax) throw invalid('addresses', `can contain at most ${addressesMax} addresses`);
  for (const [at, address] of addresses.entries()) {
    const port = Number(/^(?:[\w.-]{1,253}|\[[\w.:%-]{2,64}\]):(\d{1,5})$/.exec(address)?.[1]);
    if (!(port >= 1 && port <= 65_535)) throw invalid(`addresses[${at}]`, 'must be HOST:PORT, such as us.example.com:7361');
  }
}
