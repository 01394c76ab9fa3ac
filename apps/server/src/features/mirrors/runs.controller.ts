import { toBinary } from '@bufbuild/protobuf';
import { coversName, isStandby } from '@env-cli/mirroring';
import { type Forecast, newForecast, type RunProgress } from '@env-cli/outbox';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { FederationReader } from '@env-cli/regions';
import {
  type MirrorsForecastRequest,
  MirrorsForecastRequestSchema,
  type MirrorsRepairRequest,
  MirrorsRepairRequestSchema,
  MirrorsRepairResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { PROVIDER_SETTINGS } from '../../base/options/provider-settings.ts';
import type { CallContext } from '../../calls/admission/call-context.ts';
import { forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { environmentName } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { forecastResponse, proposedMirrorOf } from './plans/forecast.ts';
import { requireControl, requireDefinition } from './rights/mirror-rights.ts';
import { OUTBOX, type OutboxView } from './status/outbox-view.ts';
import { planRefusal } from './plans/plan.ts';
import { Runs } from './runs.ts';
import { mirrorOf } from './status/status.ts';
import { refusalOf, targetAdapters } from './targets/target-adapters.ts';

const service = 'envcli.v1.Mirrors';
const newest = { freshness: { kind: 'strong' }, appliedIndex: 0 } as const;

/** Maximum number of deleted objects that the response of a repair names. */
const deletedObjectsMax = 1_000;

interface DeletedObject {
  readonly environment: string;
  readonly key: string;
}

/** Uses the binary form, because JSON cannot express every request, such as one with a duration of mixed signs. */
function subjectOf({ principal }: CallContext, request: Uint8Array): string {
  return `${principal} ${Buffer.from(request).toString('base64')}`;
}

/** The methods of `Mirrors` that read a whole target. Each call of a run checks the rights again. */
@Controller()
export class MirrorRunsController {
  readonly #forecasts = new Runs<Forecast>();
  readonly #repairs = new Runs<DeletedObject[]>();

  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(OUTBOX) private readonly mirrorWorker: OutboxView,
    @Inject(PROVIDER_SETTINGS) private readonly providerSettings: ProviderSettings,
  ) {}

  @GrpcMethod(service, 'Forecast')
  async forecast(request: MirrorsForecastRequest, context: CallContext): Promise<Encoded> {
    const { leader, providerSettings } = this;
    const address = leader.addressFor(context);
    if (address !== null)
      return leader.forward(address, forwardedRead(context.path, MirrorsForecastRequestSchema, request), context);
    const { mirror, header } = await this.reads.readLocal(context, newest, (snapshot) => ({
      mirror: proposedMirrorOf(snapshot, request, providerSettings),
      header: snapshot.header,
    }));
    const work = async (progress: RunProgress, forecast: Forecast): Promise<void> => {
      if (request.change.case === 'create' && !this.member.isDrill)
        await targetAdapters.check(mirror.definition, providerSettings);
      if (request.change.case === 'delete' && request.change.value.abandon) return;
      await this.mirrorWorker.forecast({ ...mirror, author: context.identity.principal }, forecast, progress);
    };
    const subject = subjectOf(context, toBinary(MirrorsForecastRequestSchema, { ...request, runId: '' }));
    try {
      const { run, state } = await this.#forecasts.attend(
        { id: request.runId, subject, state: newForecast(), work },
        context.deadline,
      );
      return forecastResponse(header, run, state, mirror);
    } catch (error) {
      throw planRefusal(refusalOf(error), mirror.definition.name);
    }
  }

  @GrpcMethod(service, 'Repair')
  async repair(request: MirrorsRepairRequest, context: CallContext): Promise<Encoded> {
    const { leader } = this;
    const address = leader.addressFor(context);
    // A repair is as safe to repeat as a read.
    if (address !== null)
      return leader.forward(address, forwardedRead(context.path, MirrorsRepairRequestSchema, request), context);
    const { overwrite } = request;
    const names = request.environments.map((name, at) => environmentName(name, `environments[${at}]`));
    const { mirror, header, hasWorker } = await this.reads.readLocal(context, newest, (snapshot) => {
      const row = mirrorOf(snapshot, request);
      requireControl(snapshot.rights, row);
      if (overwrite) requireDefinition(snapshot.rights, row.namespace, { ...row.definition, onDrift: 'overwrite' });
      return { mirror: row, header: snapshot.header, hasWorker: !isStandby(row, new FederationReader().read(snapshot.tables)) };
    });
    const environments = names.length === 0 ? null : names.filter((name) => coversName(mirror.definition, name));
    const work = async (progress: RunProgress, deleted: DeletedObject[]): Promise<void> => {
      const onDeleted = (environment: string, key: string): void => {
        if (deleted.length < deletedObjectsMax && (environments?.includes(environment) ?? true))
          deleted.push({ environment, key });
      };
      if (!hasWorker) progress.skipped('the mirror is on standby');
      else if (environments?.length !== 0)
        await this.mirrorWorker.repair(mirror, { environments, overwrite, onDeleted }, progress);
    };
    const subject = subjectOf(context, toBinary(MirrorsRepairRequestSchema, { ...request, runId: '' }));
    try {
      const { run, state } = await this.#repairs.attend({ id: request.runId, subject, state: [], work }, context.deadline);
      return responseOf(MirrorsRepairResponseSchema, header, { run, deleted: state });
    } catch (error) {
      throw planRefusal(error, request.name);
    }
  }
}
