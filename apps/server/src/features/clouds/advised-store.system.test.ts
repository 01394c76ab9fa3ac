import type { MessageInitShape } from '@bufbuild/protobuf';
import { unlistedObjectOf } from '@env-cli/provider-registry';
import { Clouds, Environments, type MirrorSchema, Mirrors, Protections, WithdrawalPolicy } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { constant } from '../../base/providers.ts';
import { grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';
import { idleWorker } from '../../testing/test-modules.ts';
import { OUTBOX } from '../mirrors/status/outbox-view.ts';

const account = { accountId: '123456789012', region: 'eu-west-1' };
const secretsAt = (prefix: string) => ({ provider: { case: 'awsSecretsManager', value: { account, prefix } } }) as const;
const vault = { name: 'vault', prefix: 'shop/', target: secretsAt('acme/') };

const target = { provider: 'aws-secrets-manager' };
const objects = ['A', 'B', 'C'].map((name) =>
  unlistedObjectOf(target, {
    key: name,
    environment: 'shop/prod',
    bytes: 1,
    variables: [{ name, valueBytes: 1, secret: false }],
  }),
);
/** Each mirror has the same three secrets. */
const costs = {
  track: () => {},
  count: async () => {},
  factsOf: () => ({ input: { target, objects, scanIntervalMs: 3_600_000 }, problem: null, ageMs: 0 }),
};

let api: InProcessApi;

function fail(error: unknown): never {
  throw error;
}

beforeEach(async () => {
  const member = FakeMember.alone();
  const providers = [constant(OUTBOX, { ...idleWorker, costs } as unknown as typeof idleWorker)];
  api = await InProcessApi.of(member, {
    deadlineMs: 60_000,
    faults: { unexpected: fail, broken: fail },
    hasTls: true,
    providers,
  });
  await switchAccessOn(member, [
    grantOf('mia', 'maintainer', 'shop/'),
    grantOf('vic', 'viewer', 'shop/'),
    grantOf('vic', 'maintainer', 'other/'),
  ]);
  await api.call(Environments.method.write, { operations: [setOperation('shop/prod', { A: '1' })] }, 'root');
  await create(vault);
});
afterEach(() => api.close());

const create = (mirror: MessageInitShape<typeof MirrorSchema>) => api.call(Mirrors.method.create, { mirror }, 'root');
const adviceAs = async (caller: string) =>
  (await api.call(Clouds.method.costs, {}, caller)).stores.find(({ mirror }) => mirror === 'vault')!.advice;
const kinds = async () => (await adviceAs('mia')).map(({ kind }) => kind);

test('a viewer of a mirror gets no advice, because its commands name the account', async () => {
  expect([await kinds(), await adviceAs('vic')]).toEqual([['plain-values', 'layout'], []]);
});

test('the advice names the right administer as soon as the mirror delivers a protected environment', async () => {
  expect((await adviceAs('mia'))[0]!.effort).not.toContain('administer');
  await api.call(Protections.method.put, { protections: [{ scope: 'shop/', selfApproval: true }] }, 'root');
  expect((await adviceAs('mia'))[0]!.effort).toContain('needs the right administer');
});

test('the layout of secrets stays while workloads refer to them', async () => {
  await create({
    scope: '/',
    name: 'services',
    target: { provider: { case: 'awsEcs', value: { account, workloads: { secretsFrom: 'vault' } } } },
  });
  expect(await kinds()).toEqual(['plain-values']);
});

test('a paused mirror, and one that leaves its objects, get no advice to move them', async () => {
  await api.call(Mirrors.method.pause, { name: 'vault' }, 'root');
  expect(await kinds()).toEqual([]);
  await api.call(Mirrors.method.resume, { name: 'vault' }, 'root');
  expect(await kinds()).toHaveLength(2);
  await api.call(Mirrors.method.update, { mirror: { ...vault, withdrawal: WithdrawalPolicy.LEAVE } }, 'root');
  expect(await kinds()).toEqual([]);
});

test('a second mirror gets a name and a target that no other mirror has, in any namespace', async () => {
  await kinds();
  await create({ name: 'vault-json', scope: '/', target: secretsAt('other/') });
  await create({ namespace: 'team', name: 'vault', scope: '/', target: secretsAt('json/') });
  expect((await adviceAs('mia'))[1]!.commands[0]).toMatch(/create vault-json2 .* --target-prefix json2\/acme\/ /);
});
