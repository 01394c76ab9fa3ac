import type { Parameter } from '@aws-sdk/client-ssm';
import { hash } from '@env-cli/provider-common/testing';
import { expect, test } from '@jest/globals';

import { awsDefinition, awsTargetOf } from './aws-target.ts';
import type { AwsClients } from './clients.ts';
import { SsmCalls } from './ssm-calls.ts';
import { calls, owner } from './testing/direct-calls.ts';

interface Request {
  readonly Path?: string;
  readonly Names?: string[];
  readonly WithDecryption?: boolean;
}

test('a repeated scan of 3,000 parameters decrypts only those that were changed or created again', async () => {
  const environments = Array.from({ length: 30 }, (_, at) => `app${at}`);
  const first = { Type: 'SecureString', Value: '1', Version: 1, LastModifiedDate: new Date(0) } as const;
  const stored = Array.from({ length: 3_000 }, (_, at): Parameter => ({ ...first, Name: `/app${at % 30}/V${at}` }));
  const below = (path: string) => stored.filter(({ Name }) => Name!.startsWith(`${path}/`));
  let decrypted = 0;
  const send = async ({ input: { Path, Names = [], WithDecryption } }: { readonly input: Request }) => {
    const found = Path === undefined ? Names.map((name) => stored.find(({ Name }) => Name === name)) : below(Path);
    if (WithDecryption) decrypted += found.length;
    return { Parameters: found.map((each) => (WithDecryption ? each : { ...each, Value: 'encrypted' })) };
  };
  const target = awsTargetOf(awsDefinition('aws-ssm', 'per-variable', { account: '123456789012', region: 'eu-west-1' }));
  const store = new SsmCalls(target, { owner, hash }, { ssm: { send } } as unknown as AwsClients);
  const scan = async () => {
    decrypted = 0;
    const reads = await Promise.all(
      environments.map((name) =>
        store.read(
          name,
          below(`/${name}`).map(({ Name }) => Name!),
          calls,
        ),
      ),
    );
    const hashes = reads.flatMap(({ keys }) => keys.map(({ valueHash }) => valueHash));
    expect(hashes).toHaveLength(stored.length);
    return { decrypted, values: new Set(hashes).size };
  };

  expect(await scan()).toEqual({ decrypted: 3_000, values: 1 });
  expect(await scan()).toEqual({ decrypted: 0, values: 1 });
  Object.assign(stored[0]!, { Value: '2', Version: 2 });
  Object.assign(stored[1]!, { Value: '3', LastModifiedDate: new Date(1) });
  expect(await scan()).toEqual({ decrypted: 2, values: 3 });
  expect(await scan()).toEqual({ decrypted: 0, values: 3 });
});
