import { targetsOverlap } from '@env-cli/mirroring';
import { hash } from '@env-cli/provider-common/testing';
import { encodeUtf8 } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';

import { keyVaultAdapter, openKeyVault } from './key-vault-adapter.ts';
import { keyVaultDefinition } from './key-vault-target.ts';

const tenant = '11111111-2222-3333-4444-555555555555';
const credentials = { clientIdEnv: '', clientSecretEnv: '', env: {} };
const azure = { vault: 'payments-prod', tenantId: tenant, subscriptionId: '', credentials };

/** Renders one variable. It needs neither the SDK nor a call. */
function rendered(environment: string, variable: string, value: string, options: Readonly<Record<string, string>> = {}) {
  const definition = keyVaultDefinition('per-variable', { vault: 'v-1', ...options });
  const provider = openKeyVault(definition, { owner: { clusterId: 'c', mirror: 'm' }, hash }, credentials);
  const [key] = provider.render(environment, [{ name: variable, value: encodeUtf8(value), secret: true }]);
  return { key: key!.key, problem: key!.content.kind === 'refused' ? key!.content.refusals[0]!.reason : '' };
}

const long = 'e'.repeat(100);

describe('names and values of secrets', () => {
  const cases = [
    ['the default template', 'payments/prod', 'DB_URL', 'x', {}, 'payments-prod--db-url', ''],
    ['a prefix', 'a', 'B', 'x', { prefix: 'Env.Cli' }, 'env-cli-a--b', ''],
    ['an environment that contains the separator', 'a/-b', 'C', 'x', {}, 'a--b--c', 'rename it, or use another name template'],
    ['a name with 127 characters', long, 'v'.repeat(25), 'x', {}, `${long}--${'v'.repeat(25)}`, ''],
    [
      'a name with 128 characters',
      long,
      'v'.repeat(26),
      'x',
      {},
      `${long}--${'v'.repeat(26)}`,
      'its name is 1 characters too long',
    ],
    ['a value with 25,000 bytes', 'a', 'B', 'ž'.repeat(12_500), {}, 'a--b', ''],
    ['a value with 25,001 bytes', 'a', 'B', 'x'.repeat(25_001), {}, 'a--b', 'the value has 25001 bytes'],
    ['an empty value', 'a', 'B', '', {}, 'a--b', ''],
    ['an empty value that the mirror skips', 'a', 'B', '', { empty_values: 'skip' }, 'a--b', 'the mirror skips empty values'],
  ] as const;
  test.each(cases)('%s', (_why, environment, variable, value, options, key, problem) => {
    const found = rendered(environment, variable, value, options);
    expect([found.key, found.problem === '', found.problem.includes(problem)]).toEqual([key, problem === '', true]);
  });
});

const claim = (vault: string, prefix: string) => keyVaultDefinition('blob', { vault, prefix }).targetKey;

test('the name, the host and the URL of a vault mean the same vault', () => {
  const keys = ['Payments-Prod', 'payments-prod.vault.azure.net', 'https://payments-prod.vault.azure.net/'].map(
    (vault) => keyVaultDefinition('blob', { vault }).targetKey,
  );
  expect(new Set(keys)).toEqual(new Set(['azure-key-vault/payments-prod.vault.azure.net']));
});

test.each(['vault.azure.net', 'vault.azure.cn', 'vault.usgovcloudapi.net'])('a vault can be in the domain %s', (domain) => {
  const { targetKey } = keyVaultDefinition('blob', { vault: `payments-prod.${domain}` });
  expect(targetKey).toBe(`azure-key-vault/payments-prod.${domain}`);
});

test('targets in one vault overlap if one prefix starts with the segments of the other', () => {
  const cases = [
    ['the same prefix', claim('v-1', 'env-cli'), claim('v-1', 'env.cli-'), true],
    ['the whole vault', claim('v-1', ''), claim('v-1', 'env'), true],
    ['a prefix within the other', claim('v-1', 'env'), claim('v-1', 'env-cli'), true],
    ['a longer segment', claim('v-1', 'env'), claim('v-1', 'envs'), false],
    ['another vault', claim('v-1', ''), claim('v-2', ''), false],
  ] as const;
  for (const [why, a, b, overlaps] of cases) expect([why, targetsOverlap(a, b)]).toEqual([why, overlaps]);
});

describe('a requested target', () => {
  test('gets the vault and the tenant of the member', () => {
    const definition = keyVaultAdapter.definitionOf({ layout: 'per-variable', values: {} }, { azure });
    expect(definition.targetKey).toBe('azure-key-vault/payments-prod.vault.azure.net');
    expect(definition.options).toContainEqual({ key: 'tenant_id', value: tenant });
  });

  test.each<[string, object, Record<string, string>, string]>([
    ['no vault', { vault: '' }, {}, 'the vault is unknown'],
    ['the name of a private endpoint', {}, { vault: 'a.privatelink.vaultcore.azure.net' }, 'use the name of the vault'],
    ['a host outside Azure', {}, { vault: 'payments-prod.vault.example.com' }, 'the option vault must be the name of a vault'],
    [
      'a host that only starts like a vault',
      {},
      { vault: 'payments-prod.vault.azure.net.example.com' },
      'the option vault must be',
    ],
    ['a host that is no vault', {}, { vault: 'example.com' }, 'the option vault must be the name of a vault'],
    ['a tenant that is no ID', {}, { tenant_id: 'contoso' }, 'the option tenant_id must be the ID of a tenant'],
  ])('%s is refused with the reason', (_why, defaults, values, problem) => {
    const request = () => keyVaultAdapter.definitionOf({ layout: 'per-variable', values }, { azure: { ...azure, ...defaults } });
    expect(request).toThrow(problem);
  });
});
