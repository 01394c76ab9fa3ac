import {
  CreateSecretCommand,
  DeleteSecretCommand,
  DescribeSecretCommand,
  GetSecretValueCommand,
  ListSecretsCommand,
  PutSecretValueCommand,
  SecretsManagerClient,
} from '@aws-sdk/client-secrets-manager';
import {
  DeleteParametersCommand,
  DescribeParametersCommand,
  GetParametersByPathCommand,
  ListTagsForResourceCommand,
  type Parameter,
  PutParameterCommand,
  SSMClient,
} from '@aws-sdk/client-ssm';

import type { AwsSettings } from '../credentials.ts';
import { currentVersionOf } from '../secret-versions.ts';
import type { FaultyProxy } from './faulty-proxy.ts';

// Loads the SDK before the tests. The test clock stops during calls, but not during loading.
await Promise.all([import('../secrets-calls.ts'), import('../ssm-calls.ts')]);

/** The account that the tests use. */
export interface AwsTestEndpoint {
  readonly account: string;
  readonly region: string;
  /** Null: AWS itself, with the default credential chain of the SDK. */
  readonly endpoint: string | null;
  /** Only mirrors use it. Other programs call the endpoint directly. */
  readonly proxy?: FaultyProxy;
}

/** AWS itself, if the environment names a region and an account; otherwise null. */
export function realAws(): AwsTestEndpoint | null {
  const region = process.env['ENV_CLI_TEST_AWS_REGION'] ?? '';
  const account = process.env['ENV_CLI_TEST_AWS_ACCOUNT'] ?? '';
  return region === '' || account === '' ? null : { region, account, endpoint: null };
}

export function settingsOf({ endpoint, proxy }: AwsTestEndpoint): AwsSettings {
  if (endpoint === null) return { accessKeyIdEnv: '', secretAccessKeyEnv: '', sessionTokenEnv: '', env: process.env };
  return {
    accessKeyIdEnv: 'KEY',
    secretAccessKeyEnv: 'SECRET',
    sessionTokenEnv: '',
    env: { KEY: 'AKIAIOSFODNN7EXAMPLE', SECRET: 'of-the-emulator' },
    endpoint: proxy?.endpoint ?? endpoint,
  };
}

/** The client configuration of another program. */
export function clientConfig({ region, endpoint }: AwsTestEndpoint) {
  return endpoint === null
    ? { region }
    : {
        region,
        endpoint,
        maxAttempts: 1,
        credentials: { accessKeyId: 'AKIAIOSFODNN7EXAMPLE', secretAccessKey: 'of-the-emulator' },
      };
}

/** Parameters, as another program uses them. */
export class RawParameters {
  readonly client: SSMClient;
  readonly #prefix: string;

  constructor(place: AwsTestEndpoint, prefix: string) {
    this.client = new SSMClient(clientConfig(place));
    this.#prefix = prefix;
  }

  async parameters(): Promise<Parameter[]> {
    const found: Parameter[] = [];
    let NextToken: string | undefined;
    do {
      const page = await this.client.send(
        new GetParametersByPathCommand({
          Path: this.#prefix.slice(0, -1),
          Recursive: true,
          WithDecryption: true,
          ...(NextToken === undefined ? {} : { NextToken }),
        }),
      );
      found.push(...(page.Parameters ?? []));
      NextToken = page.NextToken;
    } while (NextToken !== undefined && NextToken !== '');
    return found;
  }

  async all(): Promise<Map<string, string>> {
    return new Map((await this.parameters()).map(({ Name, Value }) => [Name!, Value ?? '']));
  }

  /** Everything about a parameter except its value and its times. */
  async describe(name: string) {
    const { Parameters = [] } = await this.client.send(
      new DescribeParametersCommand({ ParameterFilters: [{ Key: 'Name', Option: 'Equals', Values: [name] }] }),
    );
    const { Version, Type, DataType, KeyId, Tier, Description, AllowedPattern, Policies } = Parameters[0]!;
    const { TagList = [] } = await this.client.send(
      new ListTagsForResourceCommand({ ResourceType: 'Parameter', ResourceId: name }),
    );
    return {
      version: String(Version),
      tags: TagList,
      settings: { Type, DataType, KeyId, Tier, Description, AllowedPattern, Policies },
    };
  }

  async put(Name: string, Value: string): Promise<void> {
    await this.client.send(new PutParameterCommand({ Name, Value, Type: 'SecureString', Overwrite: true }));
  }

  async close(): Promise<void> {
    const names = [...(await this.all()).keys()];
    for (let at = 0; at < names.length; at += 10) {
      await this.client.send(new DeleteParametersCommand({ Names: names.slice(at, at + 10) }));
    }
    this.client.destroy();
  }
}

/** Secrets, as another program uses them. */
export class RawSecrets {
  readonly client: SecretsManagerClient;
  readonly #prefix: string;

  constructor(place: AwsTestEndpoint, prefix: string) {
    this.client = new SecretsManagerClient(clientConfig(place));
    this.#prefix = prefix;
  }

  async all(): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    let NextToken: string | undefined;
    do {
      const page = await this.client.send(
        new ListSecretsCommand({
          Filters: [{ Key: 'name', Values: [this.#prefix] }],
          ...(NextToken === undefined ? {} : { NextToken }),
        }),
      );
      for (const { Name } of page.SecretList ?? []) {
        if (Name === undefined || !Name.startsWith(this.#prefix)) continue;
        found.set(Name, (await this.client.send(new GetSecretValueCommand({ SecretId: Name }))).SecretString ?? '');
      }
      NextToken = page.NextToken;
    } while (NextToken !== undefined && NextToken !== '');
    return found;
  }

  /** Everything about a secret except its value and its times. */
  async describe(SecretId: string) {
    const secret = await this.client.send(new DescribeSecretCommand({ SecretId }));
    const { ARN, Description, KmsKeyId, Tags = [] } = secret;
    return { version: currentVersionOf(secret), tags: Tags, settings: { ARN, Description, KmsKeyId } };
  }

  async put(Name: string, SecretString: string): Promise<void> {
    try {
      await this.client.send(new PutSecretValueCommand({ SecretId: Name, SecretString }));
    } catch (error) {
      if (!(error instanceof Error) || error.name !== 'ResourceNotFoundException') throw error;
      await this.client.send(new CreateSecretCommand({ Name, SecretString }));
    }
  }

  async close(): Promise<void> {
    for (const Name of (await this.all()).keys()) {
      await this.client.send(new DeleteSecretCommand({ SecretId: Name, ForceDeleteWithoutRecovery: true }));
    }
    this.client.destroy();
  }
}
