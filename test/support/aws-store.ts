import type { RunningEmulator } from './aws-emulators.ts';

const readAttemptsMax = 5;

interface Parameter {
  readonly Name: string;
  readonly Value: string;
  readonly Version: number;
  readonly Type: string;
}

/**
 * Access to an emulator of AWS like another program. It uses the plain protocol, without the SDK and without a valid signature.
 */
export class EmulatedStore {
  readonly #endpoint: string;
  readonly #region: string;

  constructor({ endpoint }: RunningEmulator, region = 'eu-west-1') {
    this.#region = region;
    this.#endpoint = endpoint;
  }

  /** The parameters below a path, by their relative name. */
  async parameters(path: string): Promise<Map<string, string>> {
    return new Map((await this.#below(path)).map(({ Name, Value }) => [Name.slice(path.length + 1), Value]));
  }

  /** The number of writes of each parameter below a path. */
  async versions(path: string): Promise<Map<string, number>> {
    return new Map((await this.#below(path)).map(({ Name, Version }) => [Name, Version]));
  }

  async #below(path: string): Promise<Parameter[]> {
    const found: Parameter[] = [];
    let token: unknown;
    do {
      const page = await this.call('ssm', 'AmazonSSM.GetParametersByPath', {
        Path: path,
        Recursive: true,
        WithDecryption: true,
        ...(token === undefined ? {} : { NextToken: token }),
      });
      found.push(...(page['Parameters'] as Parameter[]));
      token = page['NextToken'];
    } while (token !== undefined && token !== '');
    return found;
  }

  async putParameter(name: string, value: string, type: 'String' | 'SecureString' = 'SecureString'): Promise<void> {
    await this.call('ssm', 'AmazonSSM.PutParameter', { Name: name, Value: value, Type: type, Overwrite: true });
  }

  async tagParameter(name: string, Key: string, Value: string): Promise<void> {
    await this.call('ssm', 'AmazonSSM.AddTagsToResource', {
      ResourceType: 'Parameter',
      ResourceId: name,
      Tags: [{ Key, Value }],
    });
  }

  /** The value, version, type and tags of each parameter below a path. */
  async inspect(path: string): Promise<Record<string, object>> {
    const found: Record<string, object> = {};
    for (const { Name, Value, Version, Type } of await this.#below(path)) {
      const { TagList } = await this.call('ssm', 'AmazonSSM.ListTagsForResource', {
        ResourceType: 'Parameter',
        ResourceId: Name,
      });
      found[Name] = { Value, Version, Type, TagList };
    }
    return found;
  }

  async deleteParameter(name: string): Promise<void> {
    await this.call('ssm', 'AmazonSSM.DeleteParameter', { Name: name });
  }

  async secret(name: string): Promise<string> {
    return String((await this.call('secretsmanager', 'secretsmanager.GetSecretValue', { SecretId: name }))['SecretString']);
  }

  /** The messages of a group of CloudWatch Logs, one on each line. */
  async logEvents(logGroupName: string): Promise<string> {
    const { events } = await this.call('logs', 'Logs_20140328.FilterLogEvents', { logGroupName });
    return (events as { message: string }[]).map(({ message }) => message).join('\n');
  }

  async call(service: string, target: string, body: object, attempt = 1): Promise<Record<string, unknown>> {
    const credential = `Credential=AKIAIOSFODNN7EXAMPLE/20260101/${this.#region}/${service}/aws4_request`;
    const response = await fetch(this.#endpoint, {
      method: 'POST',
      headers: {
        'content-type': 'application/x-amz-json-1.1',
        'x-amz-target': target,
        authorization: `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=host, Signature=0`,
      },
      body: JSON.stringify(body),
    });
    // moto has no locks, so a read can fail while another call adds an object.
    if (response.status === 500 && /\.(Get|List|Describe)/.test(target) && attempt < readAttemptsMax)
      return this.call(service, target, body, attempt + 1);
    if (!response.ok) throw new Error(`${target}: HTTP ${response.status}`);
    return (await response.json()) as Record<string, unknown>;
  }
}
