import { create } from '@bufbuild/protobuf';
import {
  anyHome,
  type BatchGetRequest,
  BatchGetRequestSchema,
  type CompareSecretsRequest,
  CompareSecretsRequestSchema,
  Consistency,
  type DiffRequest,
  DiffRequestSchema,
  type GetRequest,
  GetRequestSchema,
  type HistoryRequest,
  HistoryRequestSchema,
  type ListRequest,
  ListRequestSchema,
  type NamespacesRequest,
  NamespacesRequestSchema,
  ReadOptionsSchema,
  type SealingKeyRequest,
  SealingKeyResponseSchema,
  type WriteRequest,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import { forwardedRead } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { issuerOf } from '../../calls/reads/snapshot.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { forAll } from '../../calls/rights/demand.ts';
import { listVerbOf } from '../../calls/rights/environment-demands.ts';
import { SealedValues } from '../../calls/secrets/sealed-values.ts';
import { SealingKeys } from '../../calls/secrets/sealing-keys.ts';
import { hasEarlierUpdates } from '../../calls/writes/earlier-updates.ts';
import type { ProposalResult } from '../../calls/writes/proposal-result.ts';
import { hasSealedUpdates, openSealedUpdates } from '../../calls/writes/sealed-updates.ts';
import { sizeOfWrite } from '../../calls/writes/write-size.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { awaitedOf, awaitMirrors } from '../mirrors/waits/await-mirrors.ts';
import { MIRROR_WAITS, type WaitServices } from '../mirrors/waits/wait.ts';
import { respondToListInTurns } from './list-response.ts';
import { respondToNamespaces } from './namespaces.ts';
import { writeResponse } from './pipeline/call-result.ts';
import { selectionOfBatch, selectionOfDiff, selectionOfList, selectionOfOne } from './read-selections.ts';
import { respondToBatchGet, respondToDiff, respondToGet, respondToHistory } from './responses.ts';
import { candidateValuesOf, respondToCompareSecrets } from './secret-comparison.ts';
import { SPANNING_READS, type SpanningReads } from './spanning/spanning-reads.ts';
import { fillEarlierUpdates } from './undo/earlier-variables.ts';

const service = 'envcli.v1.Environments';

/** The unary methods of the gRPC service `envcli.v1.Environments`. */
@Controller()
export class EnvironmentsController {
  /** Has its own limits, so that readers cannot use up those of writes. */
  readonly #comparedValues: SealedValues;

  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(MIRROR_WAITS) private readonly waits: WaitServices,
    @Inject(SealingKeys) private readonly sealingKeys: SealingKeys,
    @Inject(SealedValues) private readonly sealedValues: SealedValues,
    @Inject(SPANNING_READS) private readonly spanning: SpanningReads | null,
  ) {
    this.#comparedValues = new SealedValues(sealingKeys);
  }

  @GrpcMethod(service, 'Get')
  get(request: GetRequest, context: CallContext): Promise<Encoded> {
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/Get`, GetRequestSchema, request),
      options: request.options,
      select: () => selectionOfOne(request),
      respond: (snapshot, requirements) => respondToGet(snapshot, requirements, request, true),
    });
  }

  @GrpcMethod(service, 'BatchGet')
  batchGet(request: BatchGetRequest, context: CallContext): Promise<Encoded> {
    if (this.spanning !== null && request.options?.home === anyHome) return this.spanning.batchGet(request, context);
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/BatchGet`, BatchGetRequestSchema, request),
      options: request.options,
      select: () => selectionOfBatch(request),
      respond: (snapshot, requirements) => respondToBatchGet(snapshot, requirements, request, true, this.reads.regions),
    });
  }

  @GrpcMethod(service, 'List')
  list(request: ListRequest, context: CallContext): Promise<Encoded> {
    if (this.spanning !== null && request.options?.home === anyHome) return this.spanning.list(request, context);
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/List`, ListRequestSchema, request),
      options: request.options,
      select: () => selectionOfList(request),
      demandsAtHome: () => [forAll(listVerbOf(request), namespaceOf(request), request.prefix)],
      respond: (snapshot, requirements) =>
        respondToListInTurns(
          context.turns,
          snapshot,
          requirements,
          request,
          issuerOf(this.member),
          this.reads.regions?.omissionsOf(snapshot, selectionOfList(request), false, requirements.revision),
        ),
    });
  }

  @GrpcMethod(service, 'Namespaces')
  async namespaces(request: NamespacesRequest, context: CallContext): Promise<Encoded> {
    if (request.options?.home !== undefined)
      throw invalid('options.home', 'must be absent: each region lists its own namespaces');
    return await this.reads.serve(context, {
      ...forwardedRead(`/${service}/Namespaces`, NamespacesRequestSchema, request),
      options: request.options,
      respond: (snapshot) => respondToNamespaces(snapshot, request, issuerOf(this.member)),
    });
  }

  @GrpcMethod(service, 'History')
  history(request: HistoryRequest, context: CallContext): Promise<Encoded> {
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/History`, HistoryRequestSchema, request),
      options: request.options,
      select: () => selectionOfOne(request),
      respond: (snapshot, requirements) => respondToHistory(snapshot, requirements, request, issuerOf(this.member)),
    });
  }

  @GrpcMethod(service, 'Diff')
  diff(request: DiffRequest, context: CallContext): Promise<Encoded> {
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/Diff`, DiffRequestSchema, request),
      options: request.options,
      select: () => selectionOfDiff(request),
      respond: (snapshot, requirements) => respondToDiff(snapshot, requirements, request),
    });
  }

  @GrpcMethod(service, 'Write')
  write(request: WriteRequest, context: CallContext): Promise<Encoded> {
    return this.writeWith(this.writes, request, context);
  }

  async writeWith(writes: Pick<Writes, 'write'>, request: WriteRequest, context: CallContext): Promise<Encoded> {
    awaitedOf(request);
    if (hasSealedUpdates(request)) await openSealedUpdates(request, this.sealedValues, context.deadline);
    if (hasEarlierUpdates(request)) await fillEarlierUpdates(request, this.reads, context);
    const { bytes, weight } = sizeOfWrite(request);
    const release = context.turns.writes.add(weight);
    let written: ProposalResult | undefined;
    try {
      written = await writes.write(context, request);
    } finally {
      release(written !== undefined);
    }
    context.turns.usage.writtenBytes += bytes;
    const done = await awaitMirrors(this.waits, context, request, written, context.hasDeadline ? context.deadline : null);
    return writeResponse(done, this.reads.headerOf(context, done));
  }

  @GrpcMethod(service, 'SealingKey')
  async sealingKey({ first }: SealingKeyRequest, context: CallContext): Promise<Encoded> {
    const publicKey = await this.sealingKeys.publicKey(first ? 'first' : 'newest', context.deadline);
    return this.reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex: 0 }, ({ header }) =>
      responseOf(SealingKeyResponseSchema, header, { publicKey }),
    );
  }

  @GrpcMethod(service, 'CompareSecrets')
  async compareSecrets(request: CompareSecretsRequest, context: CallContext): Promise<Encoded> {
    const values = await candidateValuesOf(request, this.#comparedValues, context.deadline);
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/CompareSecrets`, CompareSecretsRequestSchema, request),
      options: create(ReadOptionsSchema, { consistency: Consistency.STRONG }),
      select: () => selectionOfOne(request),
      respond: (snapshot) => respondToCompareSecrets(snapshot, request, values),
    });
  }
}
