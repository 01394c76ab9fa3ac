import { create } from '@bufbuild/protobuf';
import { Consistency, type PreviewRequest, PreviewRequestSchema, ReadOptionsSchema, type WriteRequest } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { forwardedRead } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { placementsOf, requireForwardable } from '../../calls/regions/placed-names.ts';
import { isWrittenHere, requireOneHome, writtenNames } from '../../calls/regions/write-route.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { previewedWrite } from '../../calls/rights/environment-demands.ts';
import { SealedValues } from '../../calls/secrets/sealed-values.ts';
import { SECRETS, type Secrets } from '../../calls/secrets/secrets.ts';
import { hasSealedUpdates, openSealedUpdates } from '../../calls/writes/sealed-updates.ts';
import { sealedValuesMax } from '../../calls/writes/write-body.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { respondToPreview } from './responses.ts';

/** `Environments.Preview`. It is a strong read, and proposes no write. */
@Controller()
export class PreviewController {
  constructor(
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(SECRETS) private readonly secrets: Secrets,
    @Inject(SealedValues) private readonly sealedValues: SealedValues,
  ) {}

  @GrpcMethod('envcli.v1.Environments', 'Preview')
  async preview(request: PreviewRequest, context: CallContext): Promise<Encoded> {
    const write = previewedWrite(request);
    if (hasSealedUpdates(write)) await openSealedUpdates(write, this.sealedValues, context.deadline);
    await this.secrets.ensureSeals(sealedValuesMax([write]));
    return await this.reads.serve(context, {
      ...forwardedRead('/envcli.v1.Environments/Preview', PreviewRequestSchema, request),
      options: create(ReadOptionsSchema, { consistency: Consistency.STRONG, home: write.home }),
      select: () => ({ ...writtenNames(write), isPast: false }),
      respond: (snapshot, requirements) =>
        respondToPreview(snapshot, requirements, this.writes.preview(context, write, snapshot, this.#isAtCopy(snapshot, write))),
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
