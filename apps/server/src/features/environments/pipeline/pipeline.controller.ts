import type { PipelineRequest } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcStreamCall } from '@nestjs/microservices';

import { CallCounts } from '../../../base/observability/call-counts.ts';
import type { OpenStream } from '../../../calls/call-path.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { AccessControl } from '../../../calls/rights/access-control.ts';
import { demandsOfWrite } from '../../../calls/rights/environment-demands.ts';
import { SealedValues } from '../../../calls/secrets/sealed-values.ts';
import { type Tracer, TRACER } from '../../../calls/tracing/tracer.ts';
import type { Inbox } from '../../../calls/transport-calls.ts';
import { hasEarlierUpdates } from '../../../calls/writes/earlier-updates.ts';
import { openSealedUpdates } from '../../../calls/writes/sealed-updates.ts';
import { Writes } from '../../../calls/writes/writes.ts';
import { MIRROR_WAITS, type WaitServices } from '../../mirrors/waits/wait.ts';
import { Pipeline } from './pipeline.ts';
import { fillEarlierUpdates } from '../undo/earlier-variables.ts';

/** `Pipeline` of the gRPC service `envcli.v1.Environments`. */
@Controller()
export class PipelineController {
  constructor(
    @Inject(MIRROR_WAITS) private readonly waits: WaitServices,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(AccessControl) private readonly access: AccessControl,
    @Inject(SealedValues) private readonly sealedValues: SealedValues,
    @Inject(CallCounts) private readonly callCounts: CallCounts,
    @Inject(TRACER) private readonly tracer: Tracer | null,
  ) {}

  @GrpcStreamCall('envcli.v1.Environments', 'Pipeline')
  pipeline(inbox: Inbox<PipelineRequest>, { admit, statusOf, memory }: OpenStream): AsyncIterable<Encoded> {
    const { waits, writes, callCounts, tracer } = this;
    return new Pipeline(inbox, {
      ...waits,
      writes,
      observer: { callCounts, tracer },
      admit,
      memory,
      openSealed: async (context, request) => {
        const { identity, deadline } = context;
        await this.access.require(identity, (mirrors) => demandsOfWrite(request, mirrors));
        await openSealedUpdates(request, this.sealedValues, deadline);
        if (hasEarlierUpdates(request)) await fillEarlierUpdates(request, waits.reads, context);
      },
      failureOf: statusOf,
    }).responses();
  }
}
