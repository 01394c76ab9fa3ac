import { readdirSync, readFileSync } from 'node:fs';

import { conformanceCases, type TargetUnderTest } from '@env-cli/outbox/testing';
import type { TargetDefinition } from '@env-cli/provider-common';
import { decodeUtf8 } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';

import {
  mirrorProviders,
  type MirrorProviders,
  optionsTables,
  providersIn,
  type ProviderSettings,
  TargetAdapters,
  targetKinds,
  withOptionsTables,
} from './index.ts';
import { testProviderSettings } from './testing/index.ts';
import { storeNamed, writeExternally } from './testing/memory/memory-provider.ts';
import { memory } from './testing/memory/provider.ts';

const settings: ProviderSettings = {
  ...testProviderSettings,
  folderProblem: (path) => (path === '/forbidden' ? 'the directory is forbidden' : null),
};
const { file, awsSsm } = mirrorProviders;
// A kind of target in the API without a provider does not compile.
// @ts-expect-error `awsSecretsManager` is missing.
const incomplete: MirrorProviders = { file, awsSsm };
// A provider needs one folder, which is ./testing/memory here, and one line:
const adapters = await TargetAdapters.load([...targetKinds, memory]);

function definitionOf(kind: string, options: Readonly<Record<string, string>>, member = settings): TargetDefinition {
  return adapters.definitionOf(adapters.requestedOf({ case: 'generic', value: { kind, options } }), member);
}

/** A store that is new to each test. */
function memoryTarget(store: string): TargetUnderTest {
  const definition = definitionOf('memory', { store });
  return {
    definition,
    open: (mirror, context) => adapters.open(mirror, context, settings),
    contents: async (environments) => {
      const found: Record<string, Record<string, string>> = {};
      for (const [key, { bytes }] of storeNamed(store)) {
        const environment = key.slice(0, key.lastIndexOf('/'));
        const name = key.slice(key.lastIndexOf('/') + 1);
        if (environments.includes(environment)) (found[environment] ??= {})[name] = decodeUtf8(bytes);
      }
      return found;
    },
    changeExternally: async (environment, variables) => {
      for (const [name, value] of Object.entries(variables)) writeExternally(store, `${environment}/${name}`, value);
    },
    close: async () => {},
  };
}

/** A text without the padding of its tables. */
function words(text: string): string {
  return text.replaceAll(/[\s-]+/g, ' ');
}

describe('a new provider', () => {
  test.each(conformanceCases.map((rule, index) => [rule.title, rule, index] as const))(
    'a new provider passes the conformance suite: %s',
    (_title, rule, index) => expect(rule.run(memoryTarget(`store${'x'.repeat(index)}`))).resolves.toBeUndefined(),
  );

  test('a new provider converts a requested target to a definition and back', () => {
    const definition = definitionOf('memory', { store: 'a' });
    expect(definition).toEqual({
      provider: 'memory',
      targetKey: 'memory/a',
      options: [{ key: 'store', value: 'a' }],
      layout: 'per-variable',
    });
    expect(adapters.targetOf(definition)).toEqual({ case: 'generic', value: { kind: 'memory', options: { store: 'a' } } });
  });

  test('a new provider has its options in the table of the documentation', () => {
    expect(optionsTables([memory])).toContain('| `--store <name>` | required | name of the store |');
  });
});

test('an invalid target is rejected with the name of its field', () => {
  expect(() => definitionOf('memory', { store: 'A' })).toThrow(
    expect.objectContaining({
      field: 'generic',
      message: 'is not a valid target: the option store must be lower-case letters',
      inForm: { setting: 'store', shortProblem: 'must be lower-case letters' },
    }),
  );
  expect(() => adapters.requestedOf({ case: 'awsSsm', value: { layout: 99 } })).toThrow(
    expect.objectContaining({ field: 'aws_ssm.layout' }),
  );
});

test('a kind without its own message stores switches and durations as the other kinds do, and returns them as they were typed', async () => {
  const kind = { ...mirrorProviders.awsLambda, name: 'later' };
  const later = await TargetAdapters.load([kind]);
  const options = { plain_values: 'false', restart_interval: '2m' };
  const { values } = later.requestedOf({ case: 'generic', value: { kind: 'later', options } });
  expect(values).toEqual({ plain_values: 'off', restart_interval_ms: '120000' });
  const stored = Object.entries(values).map(([key, value]) => ({ key, value }));
  const definition = { provider: 'later', targetKey: 'later/a', options: stored, layout: 'blob' } as const;
  expect(later.targetOf(definition)?.value).toEqual({ kind: 'later', options });
});

test('a member without cloud.enabled defines and opens only mirrors to files', () => {
  const member = { ...settings, isCloudEnabled: false };
  const context = { owner: { clusterId: 'c', mirror: 'm' }, hash: () => '' };
  expect(() => definitionOf('aws-ssm', {}, member)).toThrow('cloud.enabled is false');
  expect(() => adapters.open(definitionOf('aws-ssm', {}), context, member)).toThrow('cloud.enabled is false');
  expect(() => adapters.open(definitionOf('file', { directory: '/a' }, member), context, member)).not.toThrow();
});

test.each([
  ['aws-ssm', { account_id: '123456789012' }, 'region', 'eu-west-1', ['eu-west-1.a.test/', 'a.test#-west-1', 's3-eu-west-1']],
  ['aws-lambda', { account_id: '123456789012' }, 'region', 'eu-west-1', ['eu-west-1.a.test/']],
  ['azure-key-vault', {}, 'vault', 'shop', ['a.test', 'a.test/.vault.azure.net', 'shop.vault.azure.net.a.test']],
  ['azure-app-configuration', {}, 'store', 'payments', ['a.test', 'payments.azconfig.io@a.test']],
  ['azure-app-configuration', { store: 'payments', secrets: 'reference' }, 'secrets_vault', 'shop', ['a.test']],
  ['gcp-secret-manager', { project_id: 'test-project' }, 'location', 'europe-west1', ['a.test/', 'europe-west1.a.test#']],
  ['gcp-parameter-manager', { project_id: 'test-project' }, 'location', 'europe-west1', ['a.test/']],
])(
  '%s %j: the option %s cannot name a host outside of the cloud, which would get the token',
  (kind, others, name, valid, hosts) => {
    expect(definitionOf(kind, { ...others, [name]: valid }).provider).toBe(kind);
    for (const host of hosts) expect(() => definitionOf(kind, { ...others, [name]: host })).toThrow('must be');
  },
);

test('a definition of an unknown provider cannot be opened, and has no target in a response', () => {
  const definition = { provider: 'later', targetKey: 'later/a', options: [], layout: 'blob' } as const;
  expect(adapters.targetOf(definition)).toBeNull();
  const context = { owner: { clusterId: 'c', mirror: 'm' }, hash: () => '' };
  expect(() => adapters.open(definition, context, settings)).toThrow('this version does not have the provider later');
});

test('the providers of workloads are known by their options', () => {
  const workloads = Object.values(mirrorProviders).filter((provider) => adapters.hasWorkloads({ provider: provider.name }));
  expect(workloads.map(({ name }) => name).toSorted()).toEqual([
    'aws-ecs',
    'aws-lambda',
    'azure-container-instances',
    'azure-functions',
    'gcp-cloud-run',
    'gcp-functions',
  ]);
});

test('the options of each provider are on one page, and the tables are current (npm run docs writes them)', () => {
  const docs = new URL('../../../../../docs/mirrors/', import.meta.url);
  const providers = targetKinds;
  const pages = readdirSync(docs).map((name) => readFileSync(new URL(name, docs), 'utf8'));
  for (const page of pages) expect(words(page)).toBe(words(withOptionsTables(page, providers)));
  expect(pages.flatMap(providersIn).toSorted()).toEqual(providers.map(({ name }) => name).toSorted());
});

void incomplete;
