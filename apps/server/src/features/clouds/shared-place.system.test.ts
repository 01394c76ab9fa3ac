import assert from 'node:assert/strict';

import type { CloudProvider, OutboxWorker, StoredObject } from '@env-cli/outbox';
import { testProviderSettings } from '@env-cli/provider-registry/testing';
import { encodeUtf8 } from '@env-cli/support';
import { CloudDifference, Clouds, Environments, Mirrors } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { constant } from '../../base/providers.ts';
import type { FaultSink } from '../../calls/errors/faults.ts';
import { grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';
import { idleWorker } from '../../testing/test-modules.ts';
import { OUTBOX } from '../mirrors/status/outbox-view.ts';
import { targetAdapters } from '../mirrors/targets/target-adapters.ts';

function objectOf(key: string, environment: string | null): StoredObject {
  const variables = [{ name: key.split('/').at(-1)!, value: encodeUtf8('stored') }];
  return { key, environment, changedMs: null, secret: true, variables, stamps: async () => [] };
}

/** The objects as the providers list them for the mirrors of `hr/`. */
const stores: Readonly<Record<string, readonly StoredObject[]>> = {
  'aws-ssm': [objectOf('/acme/hr/params/A', 'hr/params'), objectOf('/acme/BLOG_KEY', null)],
  'aws-secrets-manager': [objectOf('hr/secrets/A', 'hr/secrets'), objectOf('/blog/BLOG_KEY', '/blog')],
};

const withTarget: OutboxWorker['withTarget'] = (definition, _stopSignal, work) => {
  const context = { owner: { clusterId: '', mirror: '' }, hash: () => '', epoch: 0 };
  const real = targetAdapters.open(definition, context, testProviderSettings);
  const provider: Pick<CloudProvider, 'render' | 'objects'> = {
    render: (...request) => real.render(...request),
    async *objects({ environment }) {
      yield* stores[definition.provider]!.filter((each) => environment === null || each.environment === environment);
    },
  };
  return work(provider as CloudProvider, undefined as never, context);
};

const faults: string[] = [];
const sink: FaultSink = {
  unexpected: (where, what) => faults.push(`${where}: ${what}`),
  broken: (error) => faults.push(error.message),
};
const member = FakeMember.alone();
const providers = [constant(OUTBOX, { ...idleWorker, withTarget })];
const api = await InProcessApi.of(member, { deadlineMs: 10_000, faults: sink, hasTls: true, providers });

const account = { accountId: '123456789012', region: 'eu-west-1' };
const targets = {
  params: (more = {}) => ({ provider: { case: 'awsSsm', value: { account, prefix: '/acme/', ...more } } }) as const,
  secrets: (more = {}) => ({ provider: { case: 'awsSecretsManager', value: { account, prefix: '/', ...more } } }) as const,
};
const placeOf = (mirror: string) => ({ place: { case: 'mirror', value: mirror } }) as const;
const refusal = (code: string) => ({ refusal: { code } });

beforeAll(async () => {
  const allowed = ['aws-secrets-manager/123456789012/', 'aws-ssm/123456789012/'];
  await switchAccessOn(member, [grantOf('sam', 'maintainer', 'hr/', allowed), grantOf('bea', 'maintainer', 'blog/', allowed)]);
  for (const [name, nameTemplate, omittedPrefix] of [
    ['params', '{variable}', 'blog/prod'],
    ['secrets', '/{environment}/{variable}', 'blog/'],
  ] as const) {
    await api.call(Mirrors.method.create, { mirror: { name, prefix: 'hr/', target: targets[name]() } }, 'sam');
    const other = { name: `blog-${name}`, scope: omittedPrefix, adoption: { omittedPrefix } };
    await api.call(Mirrors.method.create, { mirror: { ...other, target: targets[name]({ nameTemplate }) } }, 'root');
    await api.call(Environments.method.write, { operations: [setOperation(`hr/${name}`, { A: '1' })] }, 'sam');
  }
});
afterAll(async () => {
  await api.close();
  assert.deepEqual(faults, []);
});

const mirrors = ['params', 'secrets'] as const;

test.each(mirrors)(
  'the owner of the mirror %s reads, compares and imports at a place that another team shares',
  async (mirror) => {
    const request = { place: placeOf(mirror), name: `hr/${mirror}` };
    const changed = { variables: [{ name: 'A', difference: CloudDifference.CHANGED }] };
    expect(await api.call(Clouds.method.get, request, 'sam')).toMatchObject({ variables: [{ name: 'A' }] });
    expect(await api.call(Clouds.method.compare, request, 'sam')).toMatchObject(changed);
    expect(await api.call(Clouds.method.import, request, 'sam')).toMatchObject(changed);
  },
);

test.each(mirrors)(
  'a list through the mirror %s has no trace of the other team, also after that of an administrator',
  async (mirror) => {
    const request = { place: placeOf(mirror), maxAge: { seconds: 60n } };
    const all = await api.call(Clouds.method.list, request, 'root');
    expect(all.environments.length + all.otherObjects.length).toBe(2);
    expect(await api.call(Clouds.method.list, request, 'sam')).toMatchObject({
      environments: [{ name: `hr/${mirror}` }],
      otherObjects: [],
      otherObjectCount: 0n,
    });
  },
);

test.each(mirrors)(
  'the shared place of the mirror %s stays closed as a target, for changes, and to the other team',
  async (mirror) => {
    const byTarget = { place: { place: { case: 'target', value: targets[mirror]() } } } as const;
    await expect(api.call(Clouds.method.list, byTarget, 'sam')).rejects.toMatchObject(refusal('place-mirrored'));
    const request = { place: placeOf(mirror), name: `hr/${mirror}`, version: 'x' };
    await expect(api.call(Clouds.method.delete, request, 'sam')).rejects.toMatchObject(refusal('place-mirrored'));
    await expect(api.call(Clouds.method.list, { place: request.place }, 'bea')).rejects.toMatchObject(
      refusal('mirror-not-found'),
    );
  },
);
