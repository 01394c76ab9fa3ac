import { type DescMessage, type DescMethodUnary, fromBinary, type MessageInitShape, type MessageShape } from '@bufbuild/protobuf';
import { type Operation, type Propose, RegionError } from '@env-cli/federation';
import type { Region } from '@env-cli/regions';
import { status } from '@grpc/grpc-js';
import { Inject, Injectable } from '@nestjs/common';

import { afterCommit, type CallContext } from '../../../calls/admission/call-context.ts';
import { FAULTS, type FaultSink, ForwardedStatus, statusOf } from '../../../calls/errors/faults.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import { codeIn } from '../../../calls/errors/status.ts';
import { forwardedChange } from '../../../calls/leader-calls.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import { RegionCalls } from '../../../calls/regions/region-calls.ts';
import { type MemberRegion, REGION } from '../../../calls/regions/region.ts';
import { defaultNamespace } from '../../../calls/requests/requested-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { Writes } from '../../../calls/writes/writes.ts';
import { quickSurvey } from '../status/federation-view.ts';

const frame = { namespace: defaultNamespace, session: null, reason: '' } as const;

export function requireRegion(region: MemberRegion | null): MemberRegion {
  if (region !== null) return region;
  throw RegionError.withNextStep(
    'not-ready',
    'this cluster is not a region. Set `distributed.region` and its certificate on all members (docs/regions/federation.md)',
  );
}

/** Runs the operations of an administrator, in this region or in the one that they belong to. */
@Injectable()
export class RegionOperations {
  constructor(
    @Inject(REGION) private readonly region: MemberRegion | null,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(RegionCalls) private readonly regionCalls: RegionCalls,
    @Inject(FAULTS) private readonly faults: FaultSink,
  ) {}

  /** Runs `work` until the deadline of the call, and responds with its fields and a header of this region. */
  async run<Desc extends DescMessage>(
    context: CallContext,
    schema: Desc,
    work: (operation: Operation) => Promise<MessageInitShape<Desc> | void>,
  ): Promise<Encoded> {
    const { local } = requireRegion(this.region);
    const call = new AbortController();
    const problem = 'the call ended before the operation. Run the command again to complete it';
    const abort = (): void => call.abort(new Refused({ code: 'outcome-unknown', problem }));
    const timer = setTimeout(abort, Math.min(Math.max(0, context.deadline - performance.now()), 2 ** 31 - 1));
    const stopListening = context.onCancelled(abort);
    const propose: Propose = async (body) => {
      const { appliedIndex } = await this.writes.propose(context, body, frame);
      const { result } = context.applied!;
      // The next step reads the result of this one.
      return this.reads.readLocal(afterCommit(context), { freshness: { kind: 'any' }, appliedIndex }, () => result);
    };
    try {
      const fields = (await work({ local, propose, signal: call.signal })) ?? ({} as MessageInitShape<Desc>);
      return await this.reads.readLocal(afterCommit(context), { freshness: { kind: 'any' }, appliedIndex: 0 }, ({ header }) =>
        responseOf(schema, header, { ...fields, header: undefined }),
      );
    } finally {
      clearTimeout(timer);
      stopListening();
    }
  }

  /** Executes a change in another region, and takes its records, so that the next call in this region sees the change. */
  async forward<Input extends DescMessage, Output extends DescMessage>(
    context: CallContext,
    method: DescMethodUnary<Input, Output>,
    request: MessageShape<Input>,
    to: { readonly region: Region; readonly stay?: readonly string[] },
  ): Promise<MessageShape<Output>> {
    const { local } = requireRegion(this.region);
    const call = forwardedChange(context.path, method.input, request);
    const response = await this.regionCalls.forward(to.region, call, context, to.stay).catch((error: unknown) => {
      const failure = statusOf(error, context.path, this.faults);
      const isDenied = [status.PERMISSION_DENIED, status.UNAUTHENTICATED].includes(codeIn(failure));
      if (error instanceof ForwardedStatus && !isDenied) throw error;
      const message = `this change belongs to the region ${to.region.name}, so run the command there. Forwarding it failed: ${failure.message}`;
      throw new ForwardedStatus({ ...failure, message });
    });
    await quickSurvey(local, (await local.federation('any'))!, [to.region]);
    return fromBinary(method.output, response);
  }
}
