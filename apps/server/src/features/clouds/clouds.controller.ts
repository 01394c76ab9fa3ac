import { hasAdoptedStore, type MirrorDefinition, type Stamp, type StampOwner } from '@env-cli/mirroring';
import type { PlainVariable } from '@env-cli/outbox';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { decodeUtf8, encodeUtf8, hexOf } from '@env-cli/support';
import {
  type CloudPlace,
  CloudPlaceSchema,
  type CloudsCompareRequest,
  CloudsCompareRequestSchema,
  CloudsCompareResponseSchema,
  type CloudsCreateRequest,
  CloudsCreateRequestSchema,
  CloudsCreateResponseSchema,
  type CloudsDeleteRequest,
  CloudsDeleteRequestSchema,
  CloudsDeleteResponseSchema,
  type CloudsGetRequest,
  CloudsGetRequestSchema,
  CloudsGetResponseSchema,
  type CloudsImportRequest,
  CloudsImportRequestSchema,
  CloudsImportResponseSchema,
  type CloudsListRequest,
  CloudsListRequestSchema,
  CloudsListResponseSchema,
  type CloudsUpdateRequest,
  CloudsUpdateRequestSchema,
  CloudsUpdateResponseSchema,
  type CloudsUsageRequest,
  CloudsUsageRequestSchema,
  CloudsUsageResponseSchema,
  type CloudVariableUpdate,
} from '@env-cli/wire';
import { create, type DescMessage, toBinary } from '@bufbuild/protobuf';
import { type Duration, durationFromMs } from '@bufbuild/protobuf/wkt';
import { defaultLimits, validateEnvironmentName } from '@env-cli/environments';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { PROVIDER_SETTINGS } from '../../base/options/provider-settings.ts';
import type { CallContext } from '../../calls/admission/call-context.ts';
import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import { invalid, Refused } from '../../calls/errors/refusal.ts';
import { type ForwardedCall, forwardedChange, forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { headerOf, issuerOf, type Snapshot } from '../../calls/reads/snapshot.ts';
import { milliseconds } from '../../calls/requests/duration.ts';
import { pageSize } from '../../calls/requests/integers.ts';
import { environmentName, namespaceOf, variableName } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { viewOf } from '../../calls/responses/environment-writer.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { RevocationLag } from '../../calls/rights/revocation-lag.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { OUTBOX, type OutboxView } from '../mirrors/status/outbox-view.ts';
import { mirrorOf } from '../mirrors/status/status.ts';
import { targetAdapters } from '../mirrors/targets/target-adapters.ts';
import { adoptedContentOf, adoptedStateOf, withSoleEnvironment } from './adopted-content.ts';
import { comparableContentOf } from './comparable-content.ts';
import { clusterEnvironmentOf, differencesOf } from './differences.ts';
import { FailedTargets } from './failed-targets.ts';
import { spellerOf, variableNamesOf, withOwnNames } from './own-names.ts';
import {
  type AllowedPlace,
  allowedPlaceOf,
  federationIdOfPlace,
  listableObjectsOf,
  type PlaceReader,
  requireOwners,
  seesAllObjects,
  stampNamesOf,
  storedName,
} from './place.ts';
import { readKeyOf, RecentReads } from './recent-reads.ts';
import { type ImportPorts, type OpenEnvironment, planImport } from './store-import.ts';
import { type ReadObjects, withPlace, withStore } from './store-session.ts';
import { type ChangeableStore, createStored, deleteStored, updateStored, versionOf } from './stored-change.ts';
import { type StoredContent, storedContentOf } from './stored-content.ts';
import { storedPageOf, wireEnvironmentOf } from './stored-environments.ts';
import { selectedDifferences } from './unselected-variables.ts';

const service = 'envcli.v1.Clouds';
const listSize = { default: 100, max: 1_000 } as const;

/** A request that names an environment of a store. */
interface StoredEnvironmentRequest {
  readonly namespace: string;
  readonly place?: CloudPlace | undefined;
  readonly name: string;
}

interface Place {
  readonly namespace: string;
  readonly definition: MirrorDefinition;
  /** The id in the stamps that the mirrors of this cluster write there. */
  readonly clusterId: string;
}

/** The gRPC service `envcli.v1.Clouds`. The leader processes its calls, because it has the files and the rate limits of the mirrors. */
@Controller()
export class CloudsController {
  readonly #recentReads = new RecentReads();
  readonly #failedTargets = new FailedTargets();

  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(AccessControl) private readonly access: AccessControl,
    @Inject(RevocationLag) private readonly revocationLag: RevocationLag,
    @Inject(OUTBOX) private readonly mirrorWorker: OutboxView,
    @Inject(PROVIDER_SETTINGS) private readonly providerSettings: ProviderSettings,
  ) {}

  @GrpcMethod(service, 'List')
  async list(request: CloudsListRequest, context: CallContext): Promise<Encoded> {
    const passedOn = await this.#atLeader(context, forwardedRead(`/${service}/List`, CloudsListRequestSchema, request));
    if (passedOn !== null) return passedOn;
    const size = pageSize(request.pageSize, listSize.default, listSize.max);
    const issuer = issuerOf(this.member);
    const place = request.place === undefined ? '' : hexOf(toBinary(CloudPlaceSchema, request.place));
    const scope: PageScope = { method: 'Clouds.List', request: [namespaceOf(request), place] };
    const after = request.pageToken === '' ? '' : decodePageToken(issuer, scope, request.pageToken).after;
    const { definition, isShared, clusterId, snapshot } = await this.#placeOf(context, request, 'read');
    const reader = this.#readerOf(context, { namespace: namespaceOf(request), definition, clusterId });
    const areListable = seesAllObjects(reader.rights)
      ? null
      : (stamps: readonly (readonly Stamp[])[]) => listableObjectsOf(reader, stamps);
    const caller = areListable === null ? [] : [JSON.stringify(context.identity), this.access.rules.version];
    const { result, ageMs } = await this.#recentReads.read(
      readKeyOf(this.member.view(), definition, ['list', after, size, String(isShared), ...caller]),
      acceptedAgeMs(request),
      () =>
        withPlace(this.mirrorWorker, context, { definition, isShared }, (objects, { provider }) =>
          storedPageOf(withSoleEnvironment(objects(null, false), definition, provider), { after, size, clusterId, areListable }),
        ),
    );
    const { environments, next, otherObjects, firstOthers } = result;
    return responseOf(CloudsListResponseSchema, snapshot.header, {
      environments: [...environments],
      nextPageToken: next === null ? '' : encodePageToken(issuer, scope, { revision: snapshot.progress.revision, after: next }),
      otherObjectCount: BigInt(otherObjects),
      otherObjects: [...firstOthers],
      age: durationFromMs(Math.round(ageMs)),
    });
  }

  @GrpcMethod(service, 'Get')
  async get(request: CloudsGetRequest, context: CallContext): Promise<Encoded> {
    const view = viewOf(request.view, 'view');
    const passedOn = await this.#atLeader(context, forwardedRead(`/${service}/Get`, CloudsGetRequestSchema, request));
    if (passedOn !== null) return passedOn;
    if (view === 'full') this.revocationLag.require();
    const name = storedName(request.name, 'name');
    const { definition, isShared, clusterId, snapshot } = await this.#placeOf(context, request, 'read');
    return withPlace(this.mirrorWorker, context, { definition, isShared }, async (objects, store) => {
      const content = await this.#contentOf(context, { namespace: namespaceOf(request), definition, clusterId }, name, objects);
      const changes = content.objects.flatMap(({ changedMs }) => changedMs ?? []);
      const changedMs = changes.length === 0 ? null : Math.max(...changes);
      const stamps = await content.objects[0]!.stamps();
      return responseOf(CloudsGetResponseSchema, snapshot.header, {
        environment: wireEnvironmentOf({ name, objects: content.objects.length, changedMs }, stamps, clusterId),
        variables: content.variables.map(({ value, secret, ...variable }) => ({
          ...variable,
          secret,
          valueBytes: BigInt(value.length),
          ...(secret && view !== 'full' ? {} : { value: decodeUtf8(value) }),
        })),
        unreadableKeys: [...content.unreadableKeys],
        version: versionOf(content, store.context),
      });
    });
  }

  @GrpcMethod(service, 'Compare')
  async compare(request: CloudsCompareRequest, context: CallContext): Promise<Encoded> {
    const passedOn = await this.#atLeader(context, forwardedRead(`/${service}/Compare`, CloudsCompareRequestSchema, request));
    if (passedOn !== null) return passedOn;
    const environment = environmentName(request.environment || request.name, 'environment');
    const name = storedName(request.name, 'name');
    const { definition, isShared, clusterId } = await this.#placeOf(context, request, 'read');
    const { result, ageMs } = await this.#recentReads.read(
      // The read checks the rights of its caller for the objects.
      readKeyOf(this.member.view(), definition, [
        'environment',
        name,
        environment,
        JSON.stringify(context.identity),
        this.access.rules.version,
      ]),
      acceptedAgeMs(request),
      () =>
        withPlace(this.mirrorWorker, context, { definition, isShared }, async (objects, store) => {
          const { names, adopted } = await this.#strongly(context, (snapshot) => ({
            names: variableNamesOf(snapshot, namespaceOf(request), environment),
            adopted: hasAdoptedStore(definition) ? adoptedStateOf(snapshot, namespaceOf(request), definition, environment) : null,
          }));
          // An environment without a selected variable has no object.
          const mayBeEmpty = definition.variables !== undefined || (names.length === 0 && request.place?.place.case === 'mirror');
          const read = await this.#contentOf(context, { namespace: namespaceOf(request), definition, clusterId }, name, objects, {
            mayBeEmpty,
          });
          const all = withOwnNames(read, spellerOf(definition, store.provider, name, names));
          const content = adopted === null ? all : (await adoptedContentOf(all, adopted, 'comparison')).content;
          return comparableContentOf(content, store.context);
        }),
    );
    const { variables, unreadableKeys, version } = result;
    return this.#strongly(context, (snapshot) => {
      const found = clusterEnvironmentOf(snapshot, namespaceOf(request), environment);
      if (found === null) throw new Refused({ code: 'not-found', environment, field: 'environment' });
      return responseOf(CloudsCompareResponseSchema, snapshot.header, {
        variables: selectedDifferences(definition, differencesOf(variables, found, snapshot)),
        unreadableKeys: [...unreadableKeys],
        age: durationFromMs(Math.round(ageMs)),
        version,
      });
    });
  }

  @GrpcMethod(service, 'Import')
  async import(request: CloudsImportRequest, context: CallContext): Promise<Encoded> {
    const passedOn = await this.#atLeader(context, forwardedChange(`/${service}/Import`, CloudsImportRequestSchema, request));
    if (passedOn !== null) return passedOn;
    const isMirror = request.place?.place.case === 'mirror';
    if (request.onlyLost && !isMirror) throw invalid('only_lost', 'needs a mirror as the place');
    const place = await this.#placeOf(context, request, 'read');
    let { header } = place.snapshot;
    // The place can have objects of other programs, whose names are none of an environment.
    if (request.onlyLost && validateEnvironmentName(request.name, defaultLimits) !== null)
      return responseOf(CloudsImportResponseSchema, header, {});
    const environment = environmentName(request.environment || request.name, 'environment');
    const [namespace, stored] = [namespaceOf(request), storedName(request.name, 'name')];
    const open = <T>(
      at: Place & AllowedPlace & { readonly owner?: StampOwner },
      mayBeEmpty: boolean,
      work: (opened: OpenEnvironment) => Promise<T>,
    ): Promise<T> =>
      withPlace(this.mirrorWorker, context, at, async (objects, store) =>
        work({ ...store, clusterId: at.clusterId, content: await this.#contentOf(context, at, stored, objects, { mayBeEmpty }) }),
      );
    const ports: ImportPorts = {
      read: (work) =>
        this.#strongly(context, (snapshot) => {
          ({ header } = snapshot);
          return work(snapshot);
        }),
      open: (work) => open(place, request.onlyLost, work),
      openOther: (mirror, work) =>
        this.#failedTargets.attempt(mirror.id, async () => {
          const named = create(CloudPlaceSchema, { place: { case: 'mirror', value: mirror.definition.name } });
          const other = await this.#placeOf(context, { namespace, place: named }, 'read');
          const owner = { clusterId: other.clusterId, mirror: `${namespace}/${mirror.definition.name}` };
          return open({ ...other, owner }, true, work);
        }),
    };
    // A mirror leaves a disabled object as it is, so that object must not stop the import of the others.
    const skipped = request.skipUnfit ? 'all' : isMirror ? 'disabled' : 'none';
    const { definition } = place;
    const { write, ...result } = await planImport(ports, { ...request, namespace, environment, stored, definition, skipped });
    if (write === null) return responseOf(CloudsImportResponseSchema, header, result);
    const done = await this.writes.write(context, write);
    return responseOf(CloudsImportResponseSchema, headerOf(this.member, done.appliedIndex, done.revision), {
      ...result,
      written: done.changed,
    });
  }

  @GrpcMethod(service, 'Usage')
  async usage(request: CloudsUsageRequest, context: CallContext): Promise<Encoded> {
    const passedOn = await this.#atLeader(context, forwardedRead(`/${service}/Usage`, CloudsUsageRequestSchema, request));
    if (passedOn !== null) return passedOn;
    const { namespace, mirror: name } = request;
    return this.#strongly(context, (snapshot) => {
      const usage = this.mirrorWorker.usage(mirrorOf(snapshot, { namespace, name }).id);
      return responseOf(CloudsUsageResponseSchema, snapshot.header, {
        callCount: BigInt(usage?.calls ?? 0),
        ...(usage === null ? {} : { measuredTime: durationFromMs(Math.round(usage.measuredMs)) }),
        ...(usage?.callMs == null ? {} : { callTime: durationFromMs(Math.round(usage.callMs)) }),
        recentCallCount: BigInt(usage?.recentCalls ?? 0),
        recentFailureCount: BigInt(usage?.recentFailures ?? 0),
        ...(usage === null ? {} : { freeQuotaShare: usage.freeQuotaShare }),
      });
    });
  }

  @GrpcMethod(service, 'Create')
  async create(request: CloudsCreateRequest, context: CallContext): Promise<Encoded> {
    const passedOn = await this.#atLeader(context, forwardedChange(`/${service}/Create`, CloudsCreateRequestSchema, request));
    if (passedOn !== null) return passedOn;
    const set = plainVariablesOf(request.variables, 'variables');
    if (set.length === 0) throw invalid('variables', 'must contain at least one variable');
    return this.#change(context, request, CloudsCreateResponseSchema, (store, objects) => createStored(store, objects, set));
  }

  @GrpcMethod(service, 'Update')
  async update(request: CloudsUpdateRequest, context: CallContext): Promise<Encoded> {
    const passedOn = await this.#atLeader(context, forwardedChange(`/${service}/Update`, CloudsUpdateRequestSchema, request));
    if (passedOn !== null) return passedOn;
    const set = plainVariablesOf(request.set, 'set');
    return this.#change(context, request, CloudsUpdateResponseSchema, (store, objects) =>
      updateStored(store, objects, { set, unset: request.unset, version: request.version }),
    );
  }

  @GrpcMethod(service, 'Delete')
  async delete(request: CloudsDeleteRequest, context: CallContext): Promise<Encoded> {
    const passedOn = await this.#atLeader(context, forwardedChange(`/${service}/Delete`, CloudsDeleteRequestSchema, request));
    if (passedOn !== null) return passedOn;
    return this.#change(context, request, CloudsDeleteResponseSchema, (store, objects) =>
      deleteStored(store, objects, request.version),
    );
  }

  /** Opens the store of a request for a change. */
  async #change(
    context: CallContext,
    request: StoredEnvironmentRequest,
    schema: DescMessage,
    work: (store: ChangeableStore, objects: ReadObjects) => Promise<void>,
  ): Promise<Encoded> {
    const environment = storedName(request.name, 'name');
    const { definition, snapshot, mirrors } = await this.#placeOf(context, request, 'change');
    if (targetAdapters.hasWorkloads(definition)) {
      const next = 'create a mirror to them, and change the environment in the cluster';
      throw invalid(
        'place',
        `contains workloads (${definition.provider}), and only a mirror can change their variables: ${next}`,
      );
    }
    if (targetAdapters.kindOf(definition)?.list)
      throw invalid(
        'place',
        `does not return its secrets (${definition.provider}), so only a mirror can change its variables: create one, and change the environment in the cluster`,
      );
    const { revision } = snapshot.progress;
    try {
      await withStore(this.mirrorWorker, context, definition, (objects, store) =>
        work({ ...store, environment, revision, mirrors }, objects),
      );
    } finally {
      // A change that failed can have changed some objects.
      this.#recentReads.clear();
    }
    return responseOf(schema, snapshot.header, {});
  }

  /** Reads an environment of a store with its values, if the caller can see them. */
  async #contentOf(
    context: CallContext,
    place: Place,
    name: string,
    objects: ReadObjects,
    options: { readonly mayBeEmpty?: boolean } = {},
  ): Promise<StoredContent> {
    const content = await storedContentOf(name, objects(name, true), options);
    await requireOwners(this.#readerOf(context, place), content);
    return content;
  }

  #readerOf(context: CallContext, place: Place): PlaceReader {
    return {
      ...place,
      rights: this.access.rightsOf(context.identity),
      read: (work) => this.reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex: 0 }, work),
    };
  }

  #placeOf(
    context: CallContext,
    request: { readonly namespace: string; readonly place?: CloudPlace | undefined },
    use: 'read' | 'change',
  ): Promise<
    Place & AllowedPlace & { readonly mirrors: ReadonlySet<string>; readonly snapshot: Pick<Snapshot, 'header' | 'progress'> }
  > {
    // Without a leader, people can still look at a store.
    const freshness = { kind: this.member.view().leaderId === null ? 'any' : 'strong' } as const;
    return this.reads.readLocal(context, { freshness, appliedIndex: 0 }, (snapshot) => {
      const { definition, isShared } = allowedPlaceOf(snapshot, request, this.providerSettings, use);
      const clusterId = federationIdOfPlace(snapshot, definition) ?? hexOf(this.member.identity.clusterId);
      return {
        namespace: namespaceOf(request),
        definition,
        isShared,
        clusterId,
        mirrors: stampNamesOf(snapshot),
        snapshot: { header: snapshot.header, progress: snapshot.progress },
      };
    });
  }

  #strongly<T>(context: CallContext, work: (snapshot: Snapshot) => T): Promise<T> {
    return this.reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, work);
  }

  /** Forwards a call to the leader. Null if this member is the leader or knows none. Then this member responds itself. */
  #atLeader(context: CallContext, call: ForwardedCall): Promise<Encoded | null> {
    const address = this.leader.addressFor(context);
    return address === null ? Promise.resolve(null) : this.leader.forward(address, call, context);
  }
}

function acceptedAgeMs({ maxAge }: { readonly maxAge?: Duration | undefined }): number {
  return maxAge === undefined ? 0 : milliseconds(maxAge, 'max_age');
}

function plainVariablesOf(updates: readonly CloudVariableUpdate[], field: string): readonly PlainVariable[] {
  const names = new Set<string>();
  return updates.map(({ name, value, plain }, at) => {
    variableName(name, `${field}[${at}].name`);
    if (names.has(name)) throw invalid(`${field}[${at}].name`, 'must appear once');
    names.add(name);
    return { name, value: encodeUtf8(value), secret: !plain };
  });
}
