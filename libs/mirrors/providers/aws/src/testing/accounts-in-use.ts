/** What other programs and administrators do in an account, for the conformance suite. */
import { CreateSecretCommand, RotateSecretCommand } from '@aws-sdk/client-secrets-manager';
import { AddTagsToResourceCommand, PutParameterCommand, type PutParameterRequest } from '@aws-sdk/client-ssm';
import type { AccountInUse } from '@env-cli/outbox/testing';

import type { AwsTarget } from '../aws-target.ts';
import type { RawParameters, RawSecrets } from './aws-stores.ts';
import type { FaultyProxy } from './faulty-proxy.ts';
import { denial } from './policy.ts';

const described = { Description: 'of another program', Tags: [{ Key: 'team', Value: 'shop' }] };

const parameterKinds: readonly Partial<PutParameterRequest>[] = [
  { Type: 'String', AllowedPattern: '.+' },
  { Type: 'StringList' },
  { Type: 'SecureString', Tier: 'Advanced', KeyId: 'alias/shop' },
];

export function parametersInUse(raw: RawParameters, target: AwsTarget, proxy: FaultyProxy): AccountInUse {
  return {
    inspect: (environment) => inspect(raw, target, environment),
    async seed(environment, variables) {
      for (const [at, [Name, Value]] of objectsOf(target, environment, variables).entries()) {
        await raw.client.send(
          new PutParameterCommand({ Name, Value, ...described, ...parameterKinds[at % parameterKinds.length] }),
        );
      }
    },
    async manage(environment) {
      const Tags = [{ Key: 'aws:cloudformation:stack-name', Value: 'shop' }];
      for (const ResourceId of Object.keys(await inspect(raw, target, environment))) {
        await raw.client.send(new AddTagsToResourceCommand({ ResourceType: 'Parameter', ResourceId, Tags }));
      }
      return { writesValue: false };
    },
    async addOddObjects(environment) {
      const folder = `${target.prefix}${environment}`;
      for (const name of ['2fa.issuer', 'hosts/0', 'DENIED']) await raw.put(`${folder}/${name}`, 'theirs');
      proxy.policy = [...proxy.policy!, denial('ssm:*', `*${folder}/DENIED`)];
    },
    denyWrites: denying(proxy, ['ssm:PutParameter']),
  };
}

export function secretsInUse(raw: RawSecrets, target: AwsTarget, proxy: FaultyProxy): AccountInUse {
  return {
    inspect: (environment) => inspect(raw, target, environment),
    async seed(environment, variables) {
      for (const [Name, SecretString] of objectsOf(target, environment, variables)) {
        await raw.client.send(new CreateSecretCommand({ Name, SecretString, ...described, KmsKeyId: 'alias/shop' }));
      }
    },
    async manage(environment) {
      const RotationLambdaARN = `arn:aws:lambda:${target.region}:${target.account}:function:rotate`;
      for (const SecretId of Object.keys(await inspect(raw, target, environment))) {
        await raw.client.send(new RotateSecretCommand({ SecretId, RotationLambdaARN }));
      }
      return { writesValue: true };
    },
    async addOddObjects(environment) {
      const folder = `${target.prefix}${environment}`;
      await raw.client.send(new CreateSecretCommand({ Name: `${folder}/key+store`, SecretBinary: Uint8Array.of(0xff) }));
      await raw.put(`${folder}/DENIED`, 'theirs');
      proxy.policy = [...proxy.policy!, denial('secretsmanager:*', `*${folder}/DENIED-*`)];
    },
    delayLists: async () => proxy.delayLists(),
    denyWrites: denying(proxy, ['secretsmanager:PutSecretValue']),
  };
}

/** A switch for a denial on top of the policy, such as one of the organisation. */
export function denying(proxy: FaultyProxy, actions: readonly string[]): (isDenied: boolean) => Promise<void> {
  const statement = denial(actions);
  return async (isDenied) => {
    proxy.policy = isDenied ? [...proxy.policy!, statement] : proxy.policy!.filter((each) => each !== statement);
  };
}

/** Keys and values. JSON is indented and unsorted, and has numbers and booleans. */
function objectsOf(
  { layout, names }: AwsTarget,
  environment: string,
  variables: Readonly<Record<string, string>>,
): [string, string][] {
  if (layout === 'per-variable') return Object.entries(variables).map(([name, value]) => [names.key(environment, name), value]);
  return [[names.key(environment, ''), JSON.stringify(variables, null, 2).replaceAll(/"(\d+|true|false)"/g, '$1')]];
}

async function inspect(
  raw: RawParameters | RawSecrets,
  { layout, names }: AwsTarget,
  environment: string,
): ReturnType<AccountInUse['inspect']> {
  const objects = [...(await raw.all())].filter(([key]) => names.environmentOf(key) === environment);
  const inspected = objects.map(async ([key, value]) => {
    const { version, tags, settings } = await raw.describe(key);
    const theirs = tags.filter(({ Key = '' }) => !Key.startsWith('env-cli'));
    const fields = layout === 'blob' ? Object.entries(JSON.parse(value)).map(([name, field]) => [name, typeof field]) : [];
    return [
      key,
      { properties: { settings, theirs, fields }, hasStamp: theirs.length < tags.length, content: [version, value] },
    ] as const;
  });
  return Object.fromEntries(await Promise.all(inspected));
}
