import type { MirrorDefinition } from '@env-cli/mirroring';
import { optionOf, upkeepOption } from '@env-cli/provider-common';
import { Environments, Mirrors, WithdrawalPolicy } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { FakeMember } from '../../../testing/fake-member.ts';
import { InProcessApi } from '../../../testing/in-process-calls.ts';
import { setOperation } from '../../../testing/operations.ts';
import { withUpkeep } from './upkeep.ts';

type Values = Readonly<Record<string, string>>;

const definitionOf = (provider: string, values: Values) =>
  ({ provider, options: Object.entries(values).map(([key, value]) => ({ key, value })) }) as unknown as MirrorDefinition;
const [google, aws] = ['gcp-secret-manager', 'aws-ssm'];
const now = /^\d{13}$/;

test.each<readonly [string, string, Values | null, Values, RegExp]>([
  ['a new mirror', google, null, { keep_versions: '1' }, /^$/],
  ['an unchanged number of versions', google, { keep_versions: '5' }, { keep_versions: '5' }, /^$/],
  ['more versions', google, {}, { keep_versions: '5' }, /^$/],
  ['fewer versions', google, { keep_versions: '10' }, {}, now],
  ['fewer versions than the default', google, {}, { keep_versions: '1' }, now],
  ['an update during the removal of versions', google, { [upkeepOption]: '7' }, {}, /^7$/],
  ['a new downgrade', aws, {}, { downgrade: 'on' }, now],
  ['a new mirror with a downgrade', aws, null, { downgrade: 'on' }, now],
  ['an update during a downgrade', aws, { downgrade: 'on', [upkeepOption]: '7' }, { downgrade: 'on' }, /^7$/],
  ['the end of a downgrade', aws, { downgrade: 'on', [upkeepOption]: '7' }, {}, /^$/],
])('the time of the upkeep after %s', (_change, provider, before, after, time) => {
  const target = withUpkeep(definitionOf(provider, after), before && definitionOf(provider, before));
  expect(optionOf(target)(upkeepOption)).toMatch(time);
});

function fail(error: unknown): never {
  throw error;
}

test('a mirror cannot stop its calls during a downgrade, until the option is off', async () => {
  const api = await InProcessApi.of(FakeMember.alone(), { deadlineMs: 60_000, faults: { unexpected: fail, broken: fail } });
  const account = { accountId: '123456789012', region: 'eu-west-1' };
  const name = 'params';
  const refused = { refusal: { problem: expect.stringContaining('mirror update params --no-downgrade-tier') } };
  const mirrorOf = (downgradeTier: boolean) =>
    ({
      name,
      scope: '/',
      withdrawal: WithdrawalPolicy.LEAVE,
      target: { provider: { case: 'awsSsm', value: { account, downgradeTier } } },
    }) as const;
  try {
    await api.call(Environments.method.write, { operations: [setOperation('shop', { A: '1' })] });
    await api.call(Mirrors.method.create, { mirror: mirrorOf(true) });
    await expect(api.call(Mirrors.method.pause, { name })).rejects.toMatchObject(refused);
    for (const abandon of [false, true])
      await expect(api.call(Mirrors.method.delete, { name, abandon })).rejects.toMatchObject(refused);
    await api.call(Mirrors.method.update, { mirror: mirrorOf(false) });
    expect((await api.call(Mirrors.method.pause, { name })).mirror?.paused).toBe(true);
  } finally {
    await api.close();
  }
});
