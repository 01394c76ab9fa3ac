import type { InspectedObject, TargetUnderTest } from '@env-cli/outbox/testing';

import { jsonTypes, seededValues, splitMarks } from '../../../../../../test/support/adoption-rules.ts';
import { googleTargetOf } from '../google-target.ts';
import type { FakeGoogle } from './fake-google.ts';
import type { FakeSecretManager } from './fake-secret-manager.ts';
import type { parametersUnderTest, secretsUnderTest } from './google-stores.ts';

/** Adds the secrets and policies of other programs to a target in the fake. */
export function secretsInUse(target: ReturnType<typeof secretsUnderTest>, fake: FakeSecretManager): TargetUnderTest {
  const { raw } = target;
  const { client, parent } = raw;
  const { names, layout, location } = googleTargetOf(target.definition);
  const create = (secretId: string) => {
    const replication = location === '' ? { userManaged: { replicas: [{ location: 'europe-west4' }] } } : null;
    const topics = [{ name: 'projects/test-project/topics/secrets' }];
    return client.createSecret({
      parent,
      secretId,
      secret: { replication, topics, labels: { team: 'shop' }, annotations: { note: 'By hand' } },
    });
  };
  const valuesOf = async (environment: string) =>
    [...(await raw.all())].filter(([key]) => names.environmentOf(key) === environment);
  return {
    ...target,
    contents: (environments) => fake.withCompleteLists(() => target.contents(environments)),
    inUse: {
      seed: async (environment, variables) => {
        for (const [key, value] of seededValues(layout, (name) => names.key(environment, name), variables)) {
          await create(key);
          for (const each of ['older', value]) await raw.put(key, each);
          await client.updateSecret({
            secret: { name: raw.name(key), versionAliases: { previous: 1 } },
            updateMask: { paths: ['version_aliases'] },
          });
        }
      },
      inspect: async (environment) => {
        const found: Record<string, InspectedObject> = {};
        for (const [key, value] of await valuesOf(environment)) {
          const [{ etag: _etag, labels, annotations, ...rest }] = await client.getSecret({ name: raw.name(key) });
          const { foreign, hasStamp } = splitMarks({ ...labels, ...annotations });
          found[key] = { properties: [rest, foreign, jsonTypes(value)], hasStamp, content: [value, fake.states(key)] };
        }
        return found;
      },
      manage: async (environment) => {
        const rotation = { nextRotationTime: { seconds: 4_000_000_000 } };
        for (const [key] of await valuesOf(environment))
          await client.updateSecret({ secret: { name: raw.name(key), rotation }, updateMask: { paths: ['rotation'] } });
        return { writesValue: true };
      },
      addOddObjects: async (environment) => {
        const start = names.key(environment, '');
        for (const name of ['0empty', 'Binary', 'disabled']) await create(`${start}${name}`);
        await client.addSecretVersion({ parent: raw.name(`${start}Binary`), payload: { data: Buffer.of(0xff) } });
        await raw.put(`${start}disabled`, '1');
        await client.disableSecretVersion({ name: `${raw.name(`${start}disabled`)}/versions/1` });
      },
      delayLists: async () => fake.delayLists(),
      denyWrites: async (isDenied) => fake.denyWrites(isDenied),
    },
    close: () => {
      fake.becomeCurrent();
      return target.close();
    },
  };
}

/** As {@link secretsInUse}, for parameters. */
export function parametersInUse(target: ReturnType<typeof parametersUnderTest>, fake: FakeGoogle): TargetUnderTest {
  const { raw, prefix } = target;
  const { client, parent } = raw;
  const create = (parameterId: string) =>
    client.createParameter({ parent, parameterId, parameter: { format: 'UNFORMATTED', labels: { team: 'shop' } } });
  return {
    ...target,
    inUse: {
      seed: async (environment, variables) => {
        for (const [key, value] of seededValues('blob', () => `${prefix}${environment}`, variables)) {
          await create(key);
          await raw.put(key, value, 'Version-1');
        }
      },
      inspect: async (environment) => {
        const key = `${prefix}${environment}`;
        const [{ labels, ...rest }] = await client.getParameter({ name: raw.name(key) });
        const { foreign, hasStamp } = splitMarks({ ...labels });
        const value = (await raw.all()).get(key)!;
        return { [key]: { properties: [rest, foreign, jsonTypes(value)], hasStamp, content: [value, await raw.versions(key)] } };
      },
      manage: async (environment) => {
        await raw.label(`${prefix}${environment}`, { 'goog-terraform-provisioned': 'true' });
        return { writesValue: false };
      },
      addOddObjects: async (environment) => {
        for (const name of ['_Empty', '-yaml']) await create(`${prefix}${environment}${name}`);
        await raw.put(`${prefix}${environment}-yaml`, 'hosts: [a]');
      },
      denyWrites: async (isDenied) => fake.denyWrites(isDenied),
    },
  };
}
