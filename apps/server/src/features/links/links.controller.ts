import { Environments, type ExplainRequest, ExplainRequestSchema, type UsesRequest, UsesRequestSchema } from '@env-cli/wire';
import { Controller, Inject, type OnModuleInit } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import { forwardedRead } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { issuerOf } from '../../calls/reads/snapshot.ts';
import { RegionCalls } from '../../calls/regions/region-calls.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { selectionOfOne } from '../environments/read-selections.ts';
import { respondToExplain } from './explanation.ts';
import { respondToUses } from './uses-page.ts';

const service = 'envcli.v1.Environments';

/** `Environments.Explain` and `Environments.Uses`. */
@Controller()
export class LinksController implements OnModuleInit {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(RegionCalls) private readonly regionCalls: RegionCalls,
  ) {}

  /** Lets other regions forward calls for the placements whose home is here. */
  onModuleInit(): void {
    const { regions } = this.reads;
    if (regions === null) return;
    this.regionCalls.accept(Environments.method.explain, async (request, context, { peer }) => {
      await regions.admit(context, selectionOfOne(request), peer);
      return this.explain(request, context);
    });
    this.regionCalls.accept(Environments.method.uses, async (request, context, { peer }) => {
      await regions.admit(context, selectionOfOne(request), peer);
      // The search would reach the local environments of this region.
      if (request.copies)
        throw invalid('copies', 'searches only the called region. Call one that has a current copy of the source');
      return this.uses(request, context);
    });
  }

  @GrpcMethod(service, 'Explain')
  explain(request: ExplainRequest, context: CallContext): Promise<Encoded> {
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/Explain`, ExplainRequestSchema, request),
      options: request.options,
      select: () => ({ ...selectionOfOne(request), needsHome: true }),
      respond: (snapshot, { revision }) => respondToExplain(snapshot, request, revision),
    });
  }

  @GrpcMethod(service, 'Uses')
  uses(request: UsesRequest, context: CallContext): Promise<Encoded> {
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/Uses`, UsesRequestSchema, request),
      options: request.options,
      select: () => ({ ...selectionOfOne(request), isPast: false, needsHome: !request.copies }),
      respond: (snapshot) => respondToUses(snapshot, request, issuerOf(this.member)),
    });
  }
}
