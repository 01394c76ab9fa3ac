import { protectedAmong } from '@env-cli/environments';
import { adoptionLabelOf, coversName, soleEnvironmentOf } from '@env-cli/mirroring';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { FederationReader } from '@env-cli/regions';
import { hexOf, shellWord } from '@env-cli/support';
import {
  type CloudsAdoptRequest,
  CloudsAdoptRequestSchema,
  CloudsAdoptResponseSchema,
  type CloudsSurveyRequest,
  CloudsSurveyRequestSchema,
  CloudsSurveyResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { PROVIDER_SETTINGS } from '../../base/options/provider-settings.ts';
import type { CallContext } from '../../calls/admission/call-context.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import { forwardedChange, forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { headerOf, type Snapshot } from '../../calls/reads/snapshot.ts';
import { environmentName } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { CheckedPreviews } from '../environments/checked-previews.ts';
import { wireMirrorOf } from '../mirrors/definitions/definition.ts';
import { OUTBOX, type OutboxView } from '../mirrors/status/outbox-view.ts';
import { unsaved } from '../mirrors/plans/preview.ts';
import { sortObjects } from './adoptable-objects.ts';
import { renamingExampleOf } from './adoption-notes.ts';
import { planAdoption } from './adoption-plan.ts';
import { requireOwners, stampNamesOf } from './place.ts';
import { otherMirrorsOf, proposedMirrorOf, requestedMirrorOf, requireProposal } from '../mirrors/definitions/proposed-mirror.ts';
import { commandForRest } from './remaining-objects.ts';
import { requireSameChoices } from './repeated-adoption.ts';
import type { WithStore } from './store-layout.ts';
import { objectsMax, withStore } from './store-session.ts';
import { surveyStore } from './survey.ts';
import { requireAllVariables } from './unselected-variables.ts';

const service = 'envcli.v1.Clouds';

/** The methods of `envcli.v1.Clouds` that prepare a store for a mirror. They only read the store. */
@Controller()
export class AdoptionController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(CheckedPreviews) private readonly previews: CheckedPreviews,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(AccessControl) private readonly access: AccessControl,
    @Inject(OUTBOX) private readonly mirrorWorker: OutboxView,
    @Inject(PROVIDER_SETTINGS) private readonly providerSettings: ProviderSettings,
  ) {}

  @GrpcMethod(service, 'Survey')
  async survey(request: CloudsSurveyRequest, context: CallContext): Promise<Encoded> {
    const address = this.leader.addressFor(context);
    if (address !== null)
      return await this.leader.forward(address, forwardedRead(`/${service}/Survey`, CloudsSurveyRequestSchema, request), context);
    if (request.into !== '') environmentName(request.into.replace(/\/$/, ''), 'into');
    const requested = await this.#read(context, (snapshot) => requestedMirrorOf(snapshot, request.mirror, this.providerSettings));
    requireSameChoices(requested, request);
    requireAllVariables(requested);
    const { namespace, current } = requested;
    const otherMirrors = await this.#read(context, (snapshot) => otherMirrorsOf(snapshot, requested));
    const open: WithStore = (each, work) => withStore(this.mirrorWorker, context, each, work);
    const { definition, ...found } = await surveyStore(requested, request, otherMirrors, open);
    // Without an environment in the names, only the plan finds the objects that do not fit.
    const mayHaveRest = found.skipped.length > 0 || soleEnvironmentOf(definition) !== null;
    const restCommand = mayHaveRest
      ? await commandForRest(requested, { surveyed: definition, into: request.into }, otherMirrors, open)
      : '';
    await this.writes.check(context, { kind: 'create-mirror', definition }, { namespace, session: null, reason: '' });
    return await this.#read(context, (snapshot) => {
      requireProposal(snapshot, { ...requested, definition });
      return responseOf(CloudsSurveyResponseSchema, snapshot.header, {
        ...found,
        restCommand,
        mirror: wireMirrorOf(snapshot, { ...unsaved, namespace, definition }),
        ...(current && { current: wireMirrorOf(snapshot, current) }),
      });
    });
  }

  @GrpcMethod(service, 'Adopt')
  async adopt(request: CloudsAdoptRequest, context: CallContext): Promise<Encoded> {
    const address = this.leader.addressFor(context);
    const forwarded = request.apply ? forwardedChange : forwardedRead;
    if (address !== null)
      return await this.leader.forward(address, forwarded(`/${service}/Adopt`, CloudsAdoptRequestSchema, request), context);
    if (request.keys.length > objectsMax) throw invalid('keys', `must have at most ${objectsMax} names`);
    const { write, header, ...result } = await this.#plan(request, context);
    if (write === null || result.conflicts.length > 0) return responseOf(CloudsAdoptResponseSchema, header, result);
    if (!request.apply) {
      const guarded = await this.previews.run(context, write, (preview) =>
        this.#read(context, (snapshot) =>
          protectedAmong(
            snapshot.tables,
            write.namespace,
            snapshot.rights.identity.principal,
            preview(snapshot, false).body.operations,
          ),
        ),
      );
      const label = adoptionLabelOf(request.mirror!.name);
      const conflicts = guarded.map(
        (name) =>
          `it is protected. Give it the label ${label} and the store's values with 'env-cli edit ${shellWord(name)} --format yaml --request', ` +
          'or leave it out with --exclude',
      );
      return responseOf(CloudsAdoptResponseSchema, header, { ...result, conflicts });
    }
    const done = await this.writes.write(context, write);
    return responseOf(CloudsAdoptResponseSchema, headerOf(this.member, done.appliedIndex, done.revision), result);
  }

  async #plan(request: CloudsAdoptRequest, context: CallContext) {
    const { access } = this;
    const { mirror, clusterId, existing } = await this.#read(context, (snapshot) => {
      const proposed = proposedMirrorOf(snapshot, request.mirror, this.providerSettings);
      requireAllVariables(proposed);
      const federation = proposed.definition.regions === 'follow-home' ? new FederationReader().read(snapshot.tables) : null;
      const id = federation?.id ?? hexOf(this.member.identity.clusterId);
      return { mirror: proposed, clusterId: id, existing: stampNamesOf(snapshot) };
    });
    const { namespace, definition } = mirror;
    const environment = environmentName(request.environment, 'environment');
    if (!coversName(definition, environment)) throw invalid('environment', 'must be in the scope or the prefix of the mirror');
    return await withStore(this.mirrorWorker, context, definition, async (objects, { provider }) => {
      const sorted = await sortObjects(objects(environment, true, request.keys), request.keys, {
        provider,
        environment,
        owner: { clusterId, mirror: `${namespace}/${definition.name}` },
        isOwnerless: (stamp) =>
          definition.regions !== 'follow-home' && stamp.clusterId === clusterId && !existing.has(stamp.mirror),
        adoptsManaged: definition.adoption?.managed ?? false,
      });
      const { adoptable, owned, skipped } = sorted;
      const read = <T>(work: (snapshot: Snapshot) => T): Promise<T> => this.#read(context, work);
      const reader = { namespace, definition, clusterId, rights: access.rightsOf(context.identity), read };
      await requireOwners(reader, { objects: [...adoptable, ...owned] });
      return await this.#read(context, (snapshot) => ({
        ...planAdoption(snapshot, mirror, request, { ...sorted, provider }),
        header: snapshot.header,
        adoptedCount: BigInt(adoptable.length),
        ownedCount: BigInt(owned.length),
        skipped,
        renamingExample: renamingExampleOf(definition, adoptable),
      }));
    });
  }

  #read<T>(context: CallContext, work: (snapshot: Snapshot) => T): Promise<T> {
    return this.reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, work);
  }
}
