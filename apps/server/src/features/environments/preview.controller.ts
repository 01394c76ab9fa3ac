import { create } from '@bufbuild/protobuf';
import { causesOf, type MissingCheck, type ValueCheck } from '@env-cli/environments';
import { Consistency, type PreviewRequest, PreviewRequestSchema, ReadOptionsSchema, type WriteRequest } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { forwardedRead } from '../../calls/leader-calls.ts';
import type { ReadHandler } from '../../calls/reads/read-handler.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { placementsOf, requireForwardable } from '../../calls/regions/placed-names.ts';
import { isWrittenHere, requireOneHome, writtenNames } from '../../calls/regions/write-route.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { previewedWrite } from '../../calls/rights/environment-demands.ts';
import { SealedValues } from '../../calls/secrets/sealed-values.ts';
import { SECRETS, type Secrets } from '../../calls/secrets/secrets.ts';
import { checkAttemptsMax, checksOf } from '../../calls/writes/checked-proposals.ts';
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
    const checks: ValueCheck[] = [];
    for (let attempt = 1; attempt <= checkAttemptsMax; attempt++) {
      await this.secrets.ensureSeals(sealedValuesMax([write]));
      let missing: readonly MissingCheck[] = [];
      const response = await this.#serve(request, context, (snapshot, requirements) => {
        const preview = this.writes.preview(context, write, snapshot, { isAtCopy: this.#isAtCopy(snapshot, write), checks });
        missing = preview.missingChecks;
        // A dependent that only freezes or thaws gets no values. Clients would show its change as one that follows the source.
        const named = new Set(write.operations.map(({ environment }) => environment));
        const changes = preview.changes.filter(
          (change) => change.variableChangeCount > 0 || named.has(change.name) || causesOf(change.propertiesAfter).length === 0,
        );
        return respondToPreview(snapshot, requirements, namespaceOf(write), { ...preview, changes });
      });
      if (missing.length === 0) return response;
      checks.push(
        ...(await checksOf(missing, { secrets: this.secrets, namespace: namespaceOf(write), deadline: context.deadline })),
      );
    }
    throw new Refused({ code: 'check-missing' });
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
