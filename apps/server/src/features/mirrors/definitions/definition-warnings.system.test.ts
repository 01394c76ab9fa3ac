import type { MirrorDefinition } from '@env-cli/mirroring';
import { Environments, Mirrors } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { FakeMember } from '../../../testing/fake-member.ts';
import { InProcessApi } from '../../../testing/in-process-calls.ts';
import { definitionWarnings } from './definition-warnings.ts';

function to(provider: string, values: Readonly<Record<string, string>> = {}, fields = {}): MirrorDefinition {
  const options = Object.entries(values).map(([key, value]) => ({ key, value }));
  return { name: 'm', prefix: '', labels: [], provider, options, ...fields } as unknown as MirrorDefinition;
}

const [shows, replaces] = ['MIRROR_SHOWS_SECRETS', 'MIRROR_REPLACES_VARIABLES'];
const replacing = to('aws-lambda', { existing: 'replace' });
const encrypting = to('aws-ssm', {}, { adoption: { encrypt: true } });
const downgrading = to('aws-ssm', { downgrade: 'on' });

test.each<readonly [string, MirrorDefinition | null, MirrorDefinition, readonly string[]]>([
  ['secrets for Consul', null, to('consul-kv'), [shows]],
  ['plain values that it has asked for', to('aws-lambda', { plain_values: 'off' }), to('aws-lambda'), []],
  ['the end of its references', to('aws-lambda', { secrets_from: 'other' }), to('aws-lambda'), [shows]],
  ['references to secrets', to('aws-lambda'), to('aws-lambda', { secrets_from: 'other' }), []],
  ['only plain variables', null, to('consul-kv', {}, { variables: 'plain' }), []],
  ['a store for secrets', null, to('aws-ssm'), []],
  ['a new replacement of variables', to('aws-lambda'), replacing, [replaces]],
  ['an unchanged selection', replacing, replacing, []],
  ['another selection', replacing, { ...replacing, prefix: 'other/' }, [shows, replaces]],
  ['a new encryption', to('aws-ssm'), encrypting, ['MIRROR_ENCRYPTS_ADOPTED']],
  ['a known encryption', encrypting, encrypting, []],
  ['a downgrade', null, downgrading, ['MIRROR_DOWNGRADES_TIER']],
  ['an interrupted downgrade', downgrading, to('aws-ssm'), ['MIRROR_DOWNGRADE_UNFINISHED']],
])('the warnings of a mirror with %s', (_what, definition, wanted, codes) => {
  const current = definition && { definition, pendingCount: 1, failedCount: 0 };
  expect([...definitionWarnings(wanted, current, () => true)].map(({ code }) => code)).toEqual(codes);
});

function fail(error: unknown): never {
  throw error;
}

test.each([true, false])(
  'the preview of a wider mirror to Lambda warns of secrets only if it selects one: %s',
  async (secret) => {
    const api = await InProcessApi.of(FakeMember.alone(), { deadlineMs: 60_000, faults: { unexpected: fail, broken: fail } });
    const value = { account: { accountId: '123456789012', region: 'eu-west-1' }, plainValues: true };
    const mirror = { name: 'm', scope: '/', target: { provider: { case: 'awsLambda', value } } } as const;
    const variables = [{ name: 'KEY', value: 'v', secret }];
    try {
      await api.call(Environments.method.write, {
        operations: [{ environment: 'shop', action: { case: 'create', value: { variables } } }],
      });
      await api.call(Mirrors.method.create, { mirror: { ...mirror, scope: 'other/' } });
      const { checked, warnings } = await api.call(Mirrors.method.preview, { mirror });
      expect([checked, warnings.map(({ code }) => code)]).toEqual([true, secret ? [shows] : []]);
    } finally {
      await api.close();
    }
  },
);
