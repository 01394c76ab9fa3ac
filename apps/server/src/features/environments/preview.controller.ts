import { create } from '@bufbuild/protobuf';
import { Consistency, type PreviewRequest, PreviewRequestSchema, ReadOptionsSchema, type WriteRequest } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { forwardedRead } from '../../calls/leader-calls.ts';
import type { ReadHandler } from '../../calls/reads/read-handler.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { placementsOf, requireForwardable } from '../../calls/regions/placed-names.ts';
import { isWrittenHere, requireOneHome, writtenNames } from '../../calls/regions/write-route.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { previewedWrite } from '../../calls/rights/environment-demands.ts';
import { CheckedPreviews } from './checked-previews.ts';
import { respondToPreview } from './responses.ts';

/** `Environments.Preview`. It is a strong read, and proposes no write. */
@Controller()
export class PreviewController {
  constructor(
    @Inject(Reads) private readonly reads: Reads,
    @Inject(CheckedPreviews) private readonly previews: CheckedPreviews,
  ) {}

  @GrpcMethod('envcli.v1.Environments', 'Preview')
  async preview(request: PreviewRequest, context: CallContext): Promise<Encoded> {
    const write = previewedWrite(request);
    return await this.previews.run(context, write, (preview) =>
      this.#serve(request, context, (snapshot, requirements) =>
        respondToPreview(snapshot, requirements, namespaceOf(write), preview(snapshot, this.#isAtCopy(snapshot, write))),
      ),
    );
  }

  #serve(request: PreviewRequest, context: CallContext, respond: ReadHandler['respond']): Promise<Encoded> {
    const write = previewedWrite(request);
    return this.reads.serve(context, {
      ...forwardedRead('/envcli.v1.Environments/Preview', PreviewRequestSchema, request),
      options: create(ReadOptionsSchema, { consistency: Consistency.STRONG, home: write.home }),
      select: () => ({ ...writtenNames(write), isPast: false }),
      respond,
    });
  }

  /** Throws if this region would not forward the write. */
  #isAtCopy({ tables }: Snapshot, write: WriteRequest): boolean {
    const known = this.reads.regions?.known;
    const federation = known?.in(tables) ?? null;
    if (federation === null || isWrittenHere(federation, write)) return false;
    const selection = writtenNames(write);
    requireOneHome({ tables, federation, namespace: selection.namespace }, selection.names);
    requireForwardable(federation, placementsOf(federation, selection), known!.local.ports.describe());
    return true;
  }
}
