import type { AwsTestEndpoint } from '../../../libs/mirrors/providers/aws/src/testing/aws-stores.ts';
import { sdkClientsOf } from '../../../libs/mirrors/providers/aws/src/testing/sdk-clients.ts';
import { type SeenObject, teamNote, teamTags, type VendorStore } from './vendor-store.ts';

const described = { Description: teamNote, Tags: Object.entries(teamTags).map(([Key, Value]) => ({ Key, Value })) };

export function parameterStore(place: AwsTestEndpoint): VendorStore {
  const { ssm } = sdkClientsOf(place);
  const get = async (Name: string) => (await ssm.getParameter({ Name, WithDecryption: true })).Parameter!;
  return {
    flags: `--aws-ssm --account ${place.account} --region ${place.region}`,
    add: (Name, Value, fields) => ssm.putParameter({ Name, Value, Type: 'String', ...described, ...fields }),
    async put(Name, Value) {
      const { Parameters } = await ssm.describeParameters({ ParameterFilters: [{ Key: 'Name', Values: [Name] }] });
      await ssm.putParameter({ ...Parameters![0], Policies: undefined, Name, Value, Overwrite: true });
    },
    read: async (name) => (await get(name)).Value,
    async inspect() {
      const found: Record<string, SeenObject> = {};
      for await (const { Parameters = [] } of pages((NextToken) => ssm.describeParameters({ NextToken, MaxResults: 50 }))) {
        for (const { Name = '', Version, LastModifiedDate: _modified, ...settings } of Parameters) {
          const { TagList } = await ssm.listTagsForResource({ ResourceType: 'Parameter', ResourceId: Name });
          found[Name] = { value: (await get(Name)).Value!, versions: Version, properties: { ...settings, TagList } };
        }
      }
      return found;
    },
  };
}

export function secretsManager(place: AwsTestEndpoint): VendorStore {
  const { secrets } = sdkClientsOf(place);
  const read = async (SecretId: string) => (await secrets.getSecretValue({ SecretId })).SecretString;
  return {
    flags: `--aws-secrets-manager --account ${place.account} --region ${place.region}`,
    add: (Name, SecretString, fields) => secrets.createSecret({ Name, SecretString, ...described, ...fields }),
    put: (SecretId, SecretString) => secrets.putSecretValue({ SecretId, SecretString }),
    read,
    async inspect() {
      const found: Record<string, SeenObject> = {};
      for await (const { SecretList = [] } of pages((NextToken) => secrets.listSecrets({ NextToken }))) {
        for (const { Name = '' } of SecretList) {
          const {
            ARN,
            Description,
            KmsKeyId,
            Tags,
            VersionIdsToStages: versions,
          } = await secrets.describeSecret({ SecretId: Name });
          found[Name] = { value: (await read(Name)) ?? null, versions, properties: { ARN, Description, KmsKeyId, Tags } };
        }
      }
      return found;
    },
  };
}

async function* pages<Page extends { readonly NextToken?: string | undefined }>(get: (token?: string) => Promise<Page>) {
  let token: string | undefined;
  do {
    const page = await get(token);
    yield page;
    token = page.NextToken;
  } while (token);
}
