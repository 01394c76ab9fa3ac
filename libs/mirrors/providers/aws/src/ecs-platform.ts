import {
  type ContainerDefinition,
  DescribeServiceRevisionsCommand,
  DescribeServicesCommand,
  DescribeTaskDefinitionCommand,
  type ECSClient,
  ListServiceDeploymentsCommand,
  ListServicesCommand,
  RegisterTaskDefinitionCommand,
  type RegisterTaskDefinitionCommandInput,
  type Service,
  type ServiceDeploymentBrief,
  type Tag,
  type TaskDefinition,
  UpdateServiceCommand,
} from '@aws-sdk/client-ecs';
import { type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import {
  batchesOf,
  changedList,
  changedMeanwhile,
  type ListedWorkload,
  markersIn,
  type PlatformWorkload,
  type VariableChanges,
  type WorkloadPlatform,
  type WorkloadRollout,
} from '@env-cli/provider-common';

import { isRestarted, rolloutOf } from './ecs-rollout.ts';
import { definitionBytesMax, definitionProblem } from './ecs-rules.ts';
import { refusalOf } from './failure.ts';
import { readCall, writeCall } from './sdk-call.ts';

/** A task definition and its tags. */
interface TaggedDefinition {
  readonly definition: TaskDefinition;
  readonly tags: readonly Tag[];
}

/**
 * A service with the definition that its variables come from. Its version is the definition that the service uses. After a rollback by ECS, these
 * are two definitions.
 */
interface EcsService extends PlatformWorkload, TaggedDefinition {
  readonly controller: string;
}

/** Where the services run, and which container receives the variables. */
export interface EcsPlace {
  readonly cluster: string;
  /** Empty: the only one. */
  readonly container: string;
}

/** Maximum number of services in DescribeServices. */
const describedMax = 10;

/** The tag of a task definition with the time of the mirror's write, as its marker has it. */
const writtenTag = 'env-cli:written';

/** States of a service deployment that ECS has undone, or undoes. */
const undoneStates = ['ROLLBACK_REQUESTED', 'ROLLBACK_IN_PROGRESS', 'ROLLBACK_SUCCESSFUL', 'ROLLBACK_FAILED'];

/**
 * The services of one cluster.
 *
 * A task definition never changes. Each write therefore registers a copy with other variables, and the service then replaces its tasks. ECS has no
 * conditional update, so the mirror looks at the service before and after it.
 *
 * The deployment circuit breaker of a service can return to the earlier task definition by itself. The mirror then sees the failed definition as
 * the last change. It can report the failure, and does not start the same rollout again.
 */
export class EcsPlatform implements WorkloadPlatform<EcsService> {
  readonly noun = 'service';
  readonly #client: ECSClient;
  readonly #place: EcsPlace;
  readonly #close: () => void;

  constructor(client: ECSClient, place: EcsPlace, close: () => void) {
    this.#client = client;
    this.#place = place;
    this.#close = close;
  }

  async describe(name: string, calls: ReadCalls): Promise<EcsService | null> {
    const [service] = await this.#services([name], calls);
    if (service === undefined) return null;
    const used = service.taskDefinition ?? '';
    const current = await this.#usedDefinition(service, calls);
    const undone = await this.#undone(name, current.definition, calls);
    const { definition, tags } = undone ?? current;
    const variables = variablesOf(this.#containerOf(name, definition));
    return {
      definition,
      tags,
      controller: service.deploymentController?.type ?? 'ECS',
      variables,
      version: used,
      replaced: undone === null && isRestarted(service, definition) ? '' : replacedBy(variables, tags),
      rollout: undone === null ? rolloutOf(service) : undone.rollout,
    };
  }

  async change(name: string, workload: EcsService, changes: VariableChanges, calls: WriteCalls): Promise<void> {
    const { controller, version } = workload;
    if (controller !== 'ECS') throw otherController(name, controller);
    const input = this.#changed(name, workload, changes);
    const bytes = Buffer.byteLength(JSON.stringify(input));
    if (bytes > definitionBytesMax) throw new TargetError('refused', `${name}: ${definitionProblem(bytes)}`);
    const registered = await writeCall('write', calls, `registering a task definition for ${name}`, (abortSignal) =>
      this.#client.send(new RegisterTaskDefinitionCommand(input), { abortSignal }),
    );
    const created = registered.taskDefinition?.taskDefinitionArn ?? '';
    const [before] = await this.#services([name], calls);
    if (before?.taskDefinition !== version) throw changedMeanwhile(name);
    const after = await this.#use(name, created, calls);
    const known = new Set(before.deployments?.map(({ id }) => id));
    const foreign = after.deployments?.find(({ id, taskDefinition }) => !known.has(id) && taskDefinition !== created);
    if (foreign === undefined) return;
    // Another program deployed its definition between the last two calls.
    await this.#use(name, foreign.taskDefinition ?? '', calls);
    throw changedMeanwhile(name);
  }

  async *list(calls: ReadCalls): AsyncGenerator<ListedWorkload> {
    let nextToken: string | undefined;
    do {
      const { cluster } = this.#place;
      const page = await readCall('read', calls, `listing the services of ${cluster}`, (abortSignal) =>
        this.#client.send(new ListServicesCommand({ cluster, maxResults: 100, nextToken }), { abortSignal }),
      );
      for (const arns of batchesOf(page.serviceArns ?? [], describedMax)) yield* this.#listed(arns, calls);
      nextToken = page.nextToken;
    } while (nextToken !== undefined && nextToken !== '');
  }

  async close(): Promise<void> {
    this.#close();
  }

  async *#listed(arns: readonly string[], calls: ReadCalls): AsyncGenerator<ListedWorkload> {
    const services = await this.#services(arns, calls).catch(refusalOf);
    if (services instanceof TargetError) {
      // A policy that denies one service denies the whole call.
      if (arns.length > 1) for (const arn of arns) yield* this.#listed([arn], calls);
      else yield { name: arns[0]!.split('/').at(-1)!, error: services };
      return;
    }
    for (const service of services) {
      const name = service.serviceName ?? '';
      const used = await this.#usedDefinition(service, calls).catch(refusalOf);
      if (used instanceof TargetError) yield { name, error: used };
      else {
        const containers = this.#containersOf(used.definition);
        // The mirror cannot have written to a service without one matching container.
        if (containers.length === 1) yield { name, variables: variablesOf(containers[0]!) };
      }
    }
  }

  /** With the controller `EXTERNAL`, only the task sets of a service have definitions (API reference of CreateService). */
  async #usedDefinition({ serviceName = '', taskDefinition = '' }: Service, calls: ReadCalls): Promise<TaggedDefinition> {
    if (taskDefinition === '') throw otherController(serviceName, 'EXTERNAL');
    return this.#definition(taskDefinition, calls);
  }

  /** The last deployment, if the mirror started it and ECS has undone it. */
  async #undone(
    name: string,
    current: TaskDefinition,
    calls: ReadCalls,
  ): Promise<(TaggedDefinition & { readonly rollout: WorkloadRollout }) | null> {
    const last = await this.#lastDeployment(name, current, calls);
    if (last?.status === undefined || !undoneStates.includes(last.status)) return null;
    const { serviceRevisions = [] } = await readCall('read', calls, `reading the last deployment of ${name}`, (abortSignal) =>
      this.#client.send(new DescribeServiceRevisionsCommand({ serviceRevisionArns: [last.targetServiceRevisionArn!] }), {
        abortSignal,
      }),
    );
    const failed = serviceRevisions[0]?.taskDefinition ?? '';
    if (failed === '' || failed === current.taskDefinitionArn) return null;
    const found = await this.#definition(failed, calls);
    const variables = variablesOf(this.#containerOf(name, found.definition));
    if (replacedBy(variables, found.tags) !== current.taskDefinitionArn) return null;
    const isComplete = last.status === 'ROLLBACK_SUCCESSFUL' || last.status === 'ROLLBACK_FAILED';
    const progress = `ECS ${isComplete ? 'returned' : 'returns'} to the earlier tasks`;
    return { ...found, rollout: { state: isComplete ? 'failed' : 'progressing', progress } };
  }

  /** The newest deployment since the given definition exists. */
  async #lastDeployment(
    name: string,
    { registeredAt }: TaskDefinition,
    calls: ReadCalls,
  ): Promise<ServiceDeploymentBrief | null> {
    const found: ServiceDeploymentBrief[] = [];
    let nextToken: string | undefined;
    do {
      const page = await readCall('read', calls, `reading the deployments of ${name}`, (abortSignal) =>
        this.#client.send(
          new ListServiceDeploymentsCommand({
            cluster: this.#place.cluster,
            service: name,
            ...(registeredAt === undefined ? {} : { createdAt: { after: registeredAt } }),
            nextToken,
          }),
          { abortSignal },
        ),
      );
      found.push(...(page.serviceDeployments ?? []));
      nextToken = page.nextToken;
    } while (nextToken !== undefined && nextToken !== '');
    return found.toSorted(newestFirst)[0] ?? null;
  }

  /** The services that exist. */
  async #services(names: readonly string[], calls: ReadCalls): Promise<readonly Service[]> {
    const { cluster } = this.#place;
    const { services = [], failures = [] } = await readCall('read', calls, `reading ${names.join(', ')}`, (abortSignal) =>
      this.#client.send(new DescribeServicesCommand({ cluster, services: [...names] }), { abortSignal }),
    );
    const failure = failures.find(({ reason }) => reason !== 'MISSING');
    if (failure !== undefined)
      throw new TargetError('unavailable', `reading ${names.join(', ')}: ECS did not return all services`);
    return services.filter(({ status }) => status === 'ACTIVE');
  }

  async #definition(taskDefinition: string, calls: ReadCalls): Promise<TaggedDefinition> {
    const found = await readCall('read', calls, `reading ${taskDefinition}`, (abortSignal) =>
      this.#client.send(new DescribeTaskDefinitionCommand({ taskDefinition, include: ['TAGS'] }), { abortSignal }),
    );
    return { definition: found.taskDefinition ?? {}, tags: found.tags ?? [] };
  }

  /** Lets a service use a task definition. Returns the service. */
  async #use(name: string, taskDefinition: string, calls: WriteCalls): Promise<Service> {
    const { cluster } = this.#place;
    const { service = {} } = await writeCall('write', calls, `updating ${name}`, (abortSignal) =>
      this.#client.send(new UpdateServiceCommand({ cluster, service: name, taskDefinition }), { abortSignal }),
    );
    return service;
  }

  #changed(name: string, { definition, tags }: TaggedDefinition, changes: VariableChanges): RegisterTaskDefinitionCommandInput {
    const changed = this.#containerOf(name, definition);
    const { environment = [], secrets = [] } = changed;
    const container: ContainerDefinition = {
      ...changed,
      environment: changedList(environment, changes, (variable, value) => ({ name: variable, value })),
      // ECS does not accept a variable in both lists.
      secrets: secrets.filter((secret) => !changes.set.has(secret.name ?? '')),
    };
    const kept = Object.entries(definition).filter(
      ([field, value]) => !(field in assignedFields) && value !== '' && value !== null,
    );
    // AWS reserves the tags that start with `aws:`.
    const ownTags = tags.filter(({ key = '' }) => !key.startsWith('aws:') && key !== writtenTag);
    const written = markersIn(changes.set).map(({ writtenMs }) => ({ key: writtenTag, value: String(writtenMs) }));
    const allTags = [...ownTags, ...written];
    return {
      ...(Object.fromEntries(kept) as Omit<TaskDefinition, keyof typeof assignedFields>),
      family: definition.family,
      containerDefinitions: definition.containerDefinitions!.map((each) => (each === changed ? container : each)),
      ...(allTags.length === 0 ? {} : { tags: allTags }),
    };
  }

  #containerOf(name: string, definition: TaskDefinition): ContainerDefinition {
    const found = this.#containersOf(definition);
    if (found.length === 1) return found[0]!;
    const names = (definition.containerDefinitions ?? []).map((each) => each.name).join(', ');
    throw new TargetError('refused', `${name} has the containers ${names}: name one of them in a mirror with --container`);
  }

  #containersOf({ containerDefinitions = [] }: TaskDefinition): readonly ContainerDefinition[] {
    const { container } = this.#place;
    return container === '' ? containerDefinitions : containerDefinitions.filter(({ name }) => name === container);
  }
}

/** The fields that ECS assigns. A copy of a task definition has all others, also those of later versions of the API. */
const assignedFields = {
  taskDefinitionArn: true,
  revision: true,
  status: true,
  requiresAttributes: true,
  compatibilities: true,
  registeredAt: true,
  registeredBy: true,
  deregisteredAt: true,
  deleteRequestedAt: true,
} as const satisfies { readonly [Field in keyof TaskDefinition]?: true };

function otherController(name: string, controller: string): TargetError {
  const problem = `the deployment controller ${controller} of ${name} decides which task definition runs`;
  return new TargetError('refused', `${problem}: use a service with the controller ECS`);
}

/** References to secrets have no value here. */
function variablesOf({ environment = [], secrets = [] }: ContainerDefinition): ReadonlyMap<string, string | null> {
  return new Map<string, string | null>([
    ...environment.map(({ name = '', value = '' }) => [name, value] as const),
    ...secrets.map(({ name = '' }) => [name, null] as const),
  ]);
}

/**
 * The definition that the last change replaced. ECS does not say it. A copy of a definition by another program has the marker, and normally not the
 * tags, so the last change is the write of the newest marker if the tag belongs to it. Null: the service has no marker.
 */
function replacedBy(variables: PlatformWorkload['variables'], tags: readonly Tag[]): string | null {
  const [newest] = markersIn(variables).toSorted((a, b) => b.writtenMs - a.writtenMs);
  if (newest === undefined) return null;
  return tags.some(({ key, value }) => key === writtenTag && value === String(newest.writtenMs)) ? newest.replaced : '';
}

function newestFirst(a: { readonly createdAt?: Date | undefined }, b: { readonly createdAt?: Date | undefined }): number {
  return (b.createdAt?.getTime() ?? 0) - (a.createdAt?.getTime() ?? 0);
}
