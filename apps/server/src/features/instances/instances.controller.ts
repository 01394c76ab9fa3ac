import { create, fromBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { getEnvironment } from '@env-cli/environments';
import {
  anyHome,
  GetRequestSchema,
  GetResponseSchema,
  type InstancesRequest,
  InstancesResponseSchema,
  View,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { reasonOf } from '../../calls/errors/error-reason.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import { forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { otherReadingRegions } from '../../calls/regions/placed-names.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { selectionOfOne } from '../environments/read-selections.ts';
import { respondToGet } from '../environments/responses.ts';
import { instancesMax, MemberReporter } from './member-report.ts';
import { reportsOfOthers } from './other-members.ts';
import { instancesOf } from './sightings.ts';

const service = 'envcli.v1.Environments';
const anyState = { freshness: { kind: 'any' }, appliedIndex: 0 } as const;

/** `Environments.Instances`. A client gets the instances of all members, and another member gets the report of this one. */
@Controller()
export class InstancesController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly calls: LeaderCalls,
    @Inject(MemberReporter) private readonly reporter: MemberReporter,
  ) {}

  @GrpcMethod(service, 'Instances')
  async instances(request: InstancesRequest, context: CallContext): Promise<Encoded> {
    if (request.options?.revision)
      throw invalid('options.revision', 'must be 0, because members know only the present instances');
    if (request.options?.home === anyHome) throw invalid('options.home', 'must be the name of a region');
    if (context.forwardedBy !== null) {
      const { header, report } = await this.#ownReport(request, context);
      return responseOf(InstancesResponseSchema, header, { memberReport: Buffer.from(JSON.stringify(report)) });
    }
    const revision = await this.#revisionOf(request, context);
    const [own, others] = await Promise.all([
      this.#ownReport(request, context),
      reportsOfOthers(this.calls, this.member.view(), request, context),
    ]);
    const reports = [own.report, ...others];
    const instances = instancesOf(
      reports.flatMap(({ sightings }) => sightings),
      revision,
    );
    const incomplete = new Set(reports.flatMap((report) => report.incomplete));
    if (instances.length > instancesMax) incomplete.add(`a list shows at most ${instancesMax} instances`);
    const federation = this.reads.regions?.known.recent ?? null;
    return responseOf(InstancesResponseSchema, own.header, {
      revision: BigInt(revision),
      instances: instances.slice(0, instancesMax).map((instance) => ({
        principal: instance.principal,
        host: instance.host,
        revision: BigInt(instance.revision),
        subscribed: instance.subscribed,
        partial: instance.partial,
        ...(instance.readMs !== undefined && { readTime: timestampFromMs(instance.readMs) }),
      })),
      incomplete: [...incomplete].toSorted(),
      region: federation?.name ?? '',
      otherRegions: [...otherReadingRegions(federation, namespaceOf(request), request.name)],
    });
  }

  #ownReport(request: InstancesRequest, context: CallContext) {
    const place = { namespace: namespaceOf(request), name: request.name };
    return this.reads.readLocal(context, anyState, ({ tables, header }) => {
      const found = getEnvironment(tables, { ...place, revision: null });
      const labels = found.kind === 'found' ? found.environment.labels() : null;
      return { header, report: this.reporter.report({ ...place, labels, home: this.reads.otherHomeOf(request.options) }) };
    });
  }

  /** A masked `Get`, so that the leader or the home can serve it. It selects one variable to keep the response small. */
  async #revisionOf({ namespace, name, options }: InstancesRequest, context: CallContext): Promise<number> {
    const request = create(GetRequestSchema, { namespace, name, variables: ['_'] });
    if (options !== undefined) request.options = { ...options, view: View.MASKED };
    try {
      const response = await this.reads.serve(context, {
        ...forwardedRead(`/${service}/Get`, GetRequestSchema, request),
        options: request.options,
        select: () => selectionOfOne(request),
        respond: (snapshot, requirements) => respondToGet(snapshot, requirements, request, true),
      });
      return Number(fromBinary(GetResponseSchema, response).environment!.modifyRevision);
    } catch (error) {
      if (reasonOf(error) === 'ENVIRONMENT_NOT_FOUND') return 0;
      throw error;
    }
  }
}
