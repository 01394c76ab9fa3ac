import type { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import type { RawSecrets } from '../../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { type SeenObject, teamNote, teamTags, type VendorStore } from './vendor-store.ts';

export function secretManager(fake: FakeSecretManager, { client }: RawSecrets, project: string): VendorStore {
  fake.projects.set(project, String(200_000_000_000 + fake.projects.size));
  const parent = `projects/${project}`;
  const put = (key: string, value: string) =>
    client.addSecretVersion({ parent: `${parent}/secrets/${key}`, payload: { data: Buffer.from(value) } });
  const access = async (key: string) => {
    const [{ name, payload }] = await client.accessSecretVersion(
      { name: `${parent}/secrets/${key}/versions/latest` },
      { retry: null },
    );
    return { value: Buffer.from(payload!.data!).toString(), versions: name };
  };
  return {
    flags: `--gcp-secret-manager --project ${project}`,
    async add(secretId, value, fields) {
      const secret = { replication: { automatic: {} }, labels: teamTags, annotations: { note: teamNote }, ...fields };
      await client.createSecret({ parent, secretId, secret });
      if (value !== '') await put(secretId, value);
    },
    put,
    read: async (key) => (await access(key)).value,
    async inspect() {
      const found: Record<string, SeenObject> = {};
      for (const { name, etag: _etag, ...properties } of (await client.listSecrets({ parent }))[0]) {
        const key = name!.split('/').at(-1)!;
        found[key] = { properties, ...(fake.value(key) === null ? { value: null, versions: null } : await access(key)) };
      }
      return found;
    },
  };
}
