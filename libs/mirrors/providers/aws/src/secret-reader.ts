import {
  BatchGetSecretValueCommand,
  DescribeSecretCommand,
  type DescribeSecretCommandOutput,
  type Filter,
  ListSecretsCommand,
  type SecretListEntry,
  type SecretsManagerClient,
  type SecretValueEntry,
} from '@aws-sdk/client-secrets-manager';
import type { ReadCalls, TargetError } from '@env-cli/outbox';
import { batchesOf } from '@env-cli/provider-common';

import { nameOfError, refusalOf, targetErrorOf } from './failure.ts';
import { readCall } from './sdk-call.ts';

/** Maximum number of IDs in a BatchGetSecretValue, and of secrets in a page of ListSecrets. */
const batchMax = 20;
const listPage = 100;
/** Errors of a batch for secrets that do not exist, have no value or are deleted. */
const absences = ['ResourceNotFoundException', 'InvalidRequestException'];

/** Reads from Secrets Manager. */
export class SecretReader {
  readonly #client: SecretsManagerClient;

  constructor(client: SecretsManagerClient) {
    this.#client = client;
  }

  /** Secrets below a prefix in pages, without deleted ones. `tag`: only those with this tag. */
  async *listedBelow(prefix: string, tag: string | null, calls: ReadCalls): AsyncGenerator<readonly SecretListEntry[]> {
    const filters: Filter[] = tag === null ? [] : [{ Key: 'tag-key', Values: [tag] }];
    if (prefix !== '') filters.push({ Key: 'name', Values: [prefix] });
    let token: string | undefined;
    do {
      const page = await readCall('list', calls, `listing ${prefix}`, (abortSignal) =>
        this.#client.send(
          new ListSecretsCommand({
            Filters: filters,
            MaxResults: listPage,
            ...(token === undefined ? {} : { NextToken: token }),
          }),
          { abortSignal },
        ),
      );
      yield (page.SecretList ?? []).filter(
        ({ Name, DeletedDate }) => Name?.startsWith(prefix) === true && DeletedDate === undefined,
      );
      token = page.NextToken;
    } while (token !== undefined && token !== '');
  }

  /** The current values by name. A secret whose policy or KMS key does not allow the read has the refusal instead. */
  async values(names: readonly string[], calls: ReadCalls): Promise<Map<string, SecretValueEntry | TargetError>> {
    const found = new Map<string, SecretValueEntry | TargetError>();
    for (const SecretIdList of batchesOf(names, batchMax)) {
      let token: string | undefined;
      do {
        const response = await readCall('batch', calls, `reading ${SecretIdList[0]}`, (abortSignal) =>
          this.#client.send(
            new BatchGetSecretValueCommand({ SecretIdList, ...(token === undefined ? {} : { NextToken: token }) }),
            { abortSignal },
          ),
        );
        for (const entry of response.SecretValues ?? []) found.set(entry.Name!, entry);
        for (const { SecretId = '', ErrorCode: name = 'InternalServiceError', Message } of response.Errors ?? []) {
          if (absences.includes(name)) continue;
          const $metadata = { httpStatusCode: name === 'InternalServiceError' ? 500 : 400 };
          const refusal = refusalOf(targetErrorOf(Object.assign(new Error(Message), { name, $metadata }), `reading ${SecretId}`));
          // The ID is a name or an ARN.
          found.set(/^arn:.*:secret:(.+)-.{6}$/.exec(SecretId)?.[1] ?? SecretId, refusal);
        }
        token = response.NextToken;
      } while (token !== undefined && token !== '');
    }
    return found;
  }

  /**
   * Describes a secret; null if it does not exist. The name must be compared, because AWS can find another secret if a name ends
   * like an ARN, with a hyphen and six characters.
   */
  async describe(key: string, calls: ReadCalls): Promise<DescribeSecretCommandOutput | null> {
    return readCall('read', calls, `reading ${key}`, async (abortSignal) => {
      try {
        const secret = await this.#client.send(new DescribeSecretCommand({ SecretId: key }), { abortSignal });
        return secret.Name === key ? secret : null;
      } catch (error) {
        if (nameOfError(error) === 'ResourceNotFoundException') return null;
        throw error;
      }
    });
  }
}
