import {
  CreateClusterCommand,
  CreateServiceCommand,
  DeleteServiceCommand,
  DescribeServicesCommand,
  DescribeTaskDefinitionCommand,
  ECSClient,
  type KeyValuePair,
  RegisterTaskDefinitionCommand,
  type RegisterTaskDefinitionCommandInput,
  type Service,
  type Tag,
  type TaskDefinition,
  UpdateServiceCommand,
} from '@aws-sdk/client-ecs';
import type { InspectedObject } from '@env-cli/outbox/testing';

import { type AwsTestEndpoint, clientConfig } from './aws-stores.ts';

/** Services of one cluster, as another program uses them. */
export class RawServices {
  readonly client: ECSClient;
  readonly #cluster: string;
  readonly #names = new Set<string>();

  constructor(place: AwsTestEndpoint, cluster = 'default') {
    this.#cluster = cluster;
    this.client = new ECSClient(clientConfig(place));
  }

  async create(
    serviceName: string,
    variables: Readonly<Record<string, string>> = {},
    more: Partial<RegisterTaskDefinitionCommandInput> = {},
  ): Promise<void> {
    this.#names.add(serviceName);
    await this.client.send(new CreateClusterCommand({ clusterName: this.#cluster }));
    const taskDefinition = await this.register({
      family: serviceName,
      containerDefinitions: [{ name: 'app', image: 'shop:1', memory: 128, environment: pairsOf(variables) }],
      ...more,
    });
    await this.client.send(new CreateServiceCommand({ cluster: this.#cluster, serviceName, taskDefinition, desiredCount: 1 }));
  }

  async register(input: RegisterTaskDefinitionCommandInput): Promise<string> {
    const { taskDefinition } = await this.client.send(new RegisterTaskDefinitionCommand(input));
    return taskDefinition!.taskDefinitionArn!;
  }

  async service(name: string): Promise<Service> {
    return (await this.client.send(new DescribeServicesCommand({ cluster: this.#cluster, services: [name] }))).services![0]!;
  }

  async definition(name: string): Promise<{ readonly definition: TaskDefinition; readonly tags: readonly Tag[] }> {
    const { taskDefinition } = await this.service(name);
    const found = await this.client.send(new DescribeTaskDefinitionCommand({ taskDefinition, include: ['TAGS'] }));
    return { definition: found.taskDefinition!, tags: found.tags ?? [] };
  }

  /** The variables without those that describe a mirror. */
  async variables(name: string): Promise<Record<string, string>> {
    const { environment = [] } = (await this.definition(name)).definition.containerDefinitions![0]!;
    const own = environment.filter((each) => !each.name!.startsWith('ENV_CLI_MIRROR_'));
    return Object.fromEntries(own.map((each) => [each.name!, each.value!]));
  }

  async inspect(name: string): Promise<InspectedObject> {
    const { definition, tags } = await this.definition(name);
    const { environment = [], ...container } = definition.containerDefinitions![0]!;
    const hasStamp = /env.cli/i.test(JSON.stringify([environment, tags]));
    return { properties: { family: definition.family, secrets: [], ...container }, hasStamp, content: environment };
  }

  /** Sets variables, and keeps all others. */
  async set(name: string, variables: Readonly<Record<string, string>>): Promise<void> {
    const { family, containerDefinitions } = (await this.definition(name)).definition;
    const [container] = containerDefinitions!;
    const kept = container!.environment!.filter(({ name: each = '' }) => !Object.hasOwn(variables, each));
    const environment = [...kept, ...pairsOf(variables)];
    await this.deploy(name, await this.register({ family, containerDefinitions: [{ ...container!, environment }] }));
  }

  async deploy(name: string, taskDefinition: string): Promise<void> {
    await this.client.send(new UpdateServiceCommand({ cluster: this.#cluster, service: name, taskDefinition }));
  }

  async close(): Promise<void> {
    for (const service of this.#names)
      await this.client.send(new DeleteServiceCommand({ cluster: this.#cluster, service, force: true }));
    this.client.destroy();
  }
}

function pairsOf(variables: Readonly<Record<string, string>>): KeyValuePair[] {
  return Object.entries(variables).map(([name, value]) => ({ name, value }));
}
