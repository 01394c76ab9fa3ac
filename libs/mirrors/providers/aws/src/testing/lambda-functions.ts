import {
  CreateAliasCommand,
  CreateFunctionCommand,
  DeleteFunctionCommand,
  type FunctionConfiguration,
  GetFunctionConfigurationCommand,
  LambdaClient,
  PublishVersionCommand,
  UpdateAliasCommand,
  UpdateFunctionConfigurationCommand,
  type UpdateFunctionConfigurationRequest,
  waitUntilFunctionUpdatedV2,
} from '@aws-sdk/client-lambda';
import type { InspectedObject } from '@env-cli/outbox/testing';

import { type AwsTestEndpoint, clientConfig } from './aws-stores.ts';

/** An archive without files. */
const emptyZip = Buffer.concat([Buffer.from('PK\u0005\u0006'), Buffer.alloc(18)]);

/** Functions, as another program uses them. With an alias, their callers use it. */
export class RawFunctions {
  readonly client: LambdaClient;
  readonly #role: string;
  readonly #alias: string | undefined;
  readonly #names = new Set<string>();

  constructor(place: AwsTestEndpoint, alias?: string) {
    this.client = new LambdaClient(clientConfig(place));
    this.#alias = alias;
    this.#role = `arn:aws:iam::${place.account}:role/env-cli-test`;
  }

  async create(FunctionName: string, variables: Readonly<Record<string, string>> = {}): Promise<void> {
    this.#names.add(FunctionName);
    await this.client.send(
      new CreateFunctionCommand({
        FunctionName,
        Role: this.#role,
        Runtime: 'nodejs22.x',
        Handler: 'index.handler',
        Code: { ZipFile: emptyZip },
        Environment: { Variables: variables },
      }),
    );
    await this.updated(FunctionName);
    if (this.#alias !== undefined) await this.publish(FunctionName, this.#alias);
  }

  /** Publishes a version, and creates an alias for it. */
  async publish(FunctionName: string, alias: string): Promise<void> {
    const { Version } = await this.client.send(new PublishVersionCommand({ FunctionName }));
    await this.client.send(new CreateAliasCommand({ FunctionName, Name: alias, FunctionVersion: Version }));
  }

  configuration(FunctionName: string, Qualifier?: string): Promise<FunctionConfiguration> {
    return this.client.send(new GetFunctionConfigurationCommand({ FunctionName, Qualifier }));
  }

  /** The variables without those that describe a mirror. */
  async variables(name: string, qualifier: string | undefined = this.#alias): Promise<Record<string, string>> {
    const { Environment } = await this.configuration(name, qualifier);
    return Object.fromEntries(
      Object.entries(Environment?.Variables ?? {}).filter(([each]) => !each.startsWith('ENV_CLI_MIRROR_')),
    );
  }

  async inspect(name: string): Promise<InspectedObject> {
    const { Environment, Role, Runtime, Handler, CodeSha256, MemorySize, Timeout } = await this.configuration(name);
    const hasStamp = JSON.stringify(Environment).includes('ENV_CLI_MIRROR_');
    return { properties: { Role, Runtime, Handler, CodeSha256, MemorySize, Timeout }, hasStamp, content: Environment };
  }

  /** Sets variables, and keeps all others. */
  async set(name: string, variables: Readonly<Record<string, string>>): Promise<void> {
    const { Environment } = await this.configuration(name);
    await this.update(name, { Environment: { Variables: { ...Environment?.Variables, ...variables } } });
    if (this.#alias === undefined) return;
    const { Version } = await this.client.send(new PublishVersionCommand({ FunctionName: name }));
    await this.client.send(new UpdateAliasCommand({ FunctionName: name, Name: this.#alias, FunctionVersion: Version }));
  }

  async update(FunctionName: string, settings: Omit<UpdateFunctionConfigurationRequest, 'FunctionName'>): Promise<void> {
    await this.client.send(new UpdateFunctionConfigurationCommand({ FunctionName, ...settings }));
    await this.updated(FunctionName);
  }

  async updated(FunctionName: string): Promise<void> {
    await waitUntilFunctionUpdatedV2({ client: this.client, maxWaitTime: 60, minDelay: 0.1, maxDelay: 0.2 }, { FunctionName });
  }

  async close(): Promise<void> {
    for (const FunctionName of this.#names) await this.client.send(new DeleteFunctionCommand({ FunctionName }));
    this.client.destroy();
  }
}
