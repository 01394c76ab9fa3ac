import { create } from '@bufbuild/protobuf';
import type { MirrorDefinition } from '@env-cli/mirroring';
import { testProviderSettings } from '@env-cli/provider-registry/testing';
import { MirrorSchema } from '@env-cli/wire';
import { describe, expect, test } from '@jest/globals';

import { definitionOf } from './definition.ts';

describe.each([
  ['consulKv', 'CONSUL_HTTP_ADDR_EU', 'CONSUL_HTTP_TOKEN_EU', 'CONSUL_ALLOW_UNENCRYPTED_TOKEN_EU'],
  ['nomadVariables', 'NOMAD_ADDR_EU', 'NOMAD_TOKEN_EU_FILE', 'NOMAD_ALLOW_UNENCRYPTED_TOKEN_EU'],
] as const)('the token of %s', (provider, address, token, allow) => {
  const mirror = create(MirrorSchema, {
    name: 'keys',
    scope: '/',
    target: { provider: { case: provider, value: { server: 'eu' } } },
  });

  function definitionWith(changes: Record<string, string>, current: MirrorDefinition | null = null): MirrorDefinition {
    const env = { [address]: 'http://a.test', [token]: 'x', ...changes };
    return definitionOf(mirror, current, { ...testProviderSettings, hashicorp: { env } });
  }

  test.each([{}, { [allow]: 'false' }])('a new mirror cannot send a token to another machine without TLS: %j', (changes) => {
    const problem = expect.stringContaining(`start ${address} with https://, or set ${allow}=true`);
    expect(() => definitionWith(changes)).toThrow(expect.objectContaining({ refusal: expect.objectContaining({ problem }) }));
  });

  test.each([
    ['with TLS', { [address]: 'https://a.test' }],
    ['on this machine', { [address]: 'http://127.0.0.1:1' }],
    ['without a token', { [token]: '' }],
    ['without TLS if the member allows it', { [allow]: 'true' }],
  ])('a new mirror can use a server %s', (_title, changes) => {
    expect(definitionWith(changes).targetKey).toContain('/eu/');
  });

  test('an existing mirror that sends a token without TLS can be changed', () => {
    const current = definitionWith({ [allow]: 'true' });
    expect(definitionWith({}, current)).toEqual(current);
  });
});

test('names without an environment need an adoption that names it, and another option for adoptions is not enough', () => {
  const target = { provider: { case: 'consulKv', value: { objects: { nameTemplate: '{variable}' } } } } as const;
  const settings = { ...testProviderSettings, hashicorp: { env: { CONSUL_HTTP_ADDR: 'https://a.test' } } };
  const definitionWith = (omittedPrefix: string): MirrorDefinition =>
    definitionOf(
      create(MirrorSchema, { name: 'keys', scope: 'shop', target, adoption: { managed: true, omittedPrefix } }),
      null,
      settings,
    );
  expect(definitionWith('shop').adoption?.omittedPrefix).toBe('shop');
  const refusal = expect.objectContaining({ problem: expect.stringContaining('Use {environment}/{variable}') });
  expect(() => definitionWith('')).toThrow(expect.objectContaining({ refusal }));
});
