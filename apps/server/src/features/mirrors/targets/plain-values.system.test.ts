import { create } from '@bufbuild/protobuf';
import { commandLevel } from '@env-cli/environments';
import type { MirrorDefinition } from '@env-cli/mirroring';
import { testProviderSettings } from '@env-cli/provider-registry/testing';
import { encodeUtf8 } from '@env-cli/support';
import { MirrorSchema } from '@env-cli/wire';
import { describe, expect, test } from '@jest/globals';

import { definitionOf } from '../definitions/definition.ts';
import { targetAdapters } from './target-adapters.ts';

const aws = { account_id: '123456789012', region: 'eu-west-1' };
const google = { project_id: 'test-project', location: 'europe-west1' };

function contentOf(definition: MirrorDefinition, secret = true) {
  const context = { owner: { clusterId: '', mirror: '' }, hash: () => '', epoch: 0 };
  const provider = targetAdapters.open(definition, context, testProviderSettings);
  return provider.render('shop/prod', [{ name: 'KEY', value: encodeUtf8('v'), secret }])[0]!.content;
}

describe.each([
  ['aws-lambda', aws],
  ['aws-ecs', aws],
  ['gcp-cloud-run', google],
  ['gcp-functions', google],
])('secrets in %s', (kind, place) => {
  function defined(options: object, current: MirrorDefinition | null = null): MirrorDefinition {
    const provider = { case: 'generic', value: { kind, options: { ...place, ...options } } } as const;
    return definitionOf(
      create(MirrorSchema, { name: 'm', prefix: 'shop/', target: { provider } }),
      current,
      testProviderSettings,
    );
  }

  const blocked = { kind: 'refused', refusals: [{ variable: 'KEY', reason: expect.stringContaining('--plain-values') }] };

  test(`a new mirror to ${kind} blocks secrets from feature level 9, also after an update without the option`, () => {
    const definition = defined({});
    expect([contentOf(definition), contentOf(defined({}, definition))]).toMatchObject([blocked, blocked]);
    expect(contentOf(definition, false).kind).toBe('value');
    expect(commandLevel({ kind: 'create-mirror', definition })).toBe(9);
  });

  test.each([{ plain_values: 'true' }, { secrets_from: 'vault' }])(`a new mirror to ${kind} with %j delivers`, (options) => {
    expect(contentOf(defined(options)).kind).toBe('value');
  });

  test(`a mirror of 0.8.0 to ${kind} keeps its definition and its secrets, until an update turns plain values off`, () => {
    const current = defined({});
    const earlier = { ...current, options: current.options.filter(({ key }) => key !== 'plain_values') };
    expect([defined({}, earlier), contentOf(earlier).kind]).toEqual([earlier, 'value']);
    expect(contentOf(defined({ plain_values: 'false' }, earlier))).toMatchObject(blocked);
  });
});
