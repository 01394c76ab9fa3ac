import { expect, test } from '@jest/globals';

import type { MirrorDefinition } from './definition.ts';
import { collideAtLevel } from './shared-places.ts';

/** `names` is a template, with `PREFIX|` before it if the mirror has a prefix. */
function targetOf(names: string, provider: string): Pick<MirrorDefinition, 'provider' | 'targetKey' | 'layout' | 'options'> {
  const [template = '', prefix] = names.split('|').toReversed();
  return {
    provider,
    targetKey: `${provider}/123456789012/eu-west-1${prefix === undefined ? '' : `/${prefix}`}`,
    layout: template.includes('{variable}') ? 'per-variable' : 'blob',
    options: [
      { key: 'name_template', value: template },
      ...(prefix === undefined ? [] : [{ key: 'prefix', value: `${prefix}/` }]),
    ],
  };
}

test.each([
  // first, second, whether they collide at level 7 and at level 8
  ['{variable}', '{environment}/{variable}', false, false],
  ['{variable}', '/{environment}/{variable}', false, false],
  ['{environment}', '{environment}/{variable}', true, true],
  ['{environment}', '/{environment}', true, false],
  ['prod|{environment}/{variable}', '/prod/{environment}/{variable}', true, false],
  ['prod|/{environment}/{variable}', '{environment}/{variable}', true, true],
  ['/prod/{environment}', '/production/{environment}', true, false],
  ['/prod/{variable}', '/prod/{environment}/{variable}', true, false],
  ['/prod/{variable}', '/prod/{variable}', true, true],
  ['/prod/{variable}', '/prod/{environment}', true, true],
  ['/prod/{variable}', '/{environment}/{variable}', true, true],
  ['/prod{environment}/{variable}', '/prod-eu/{environment}/{variable}', true, true],
] as const)('mirrors to Secrets Manager collide if a name can fit both: %s and %s', (first, second, atLevel7, atLevel8) => {
  const [a, b] = [targetOf(first, 'aws-secrets-manager'), targetOf(second, 'aws-secrets-manager')];
  expect([collideAtLevel(a, b, 7), collideAtLevel(a, b, 8), collideAtLevel(b, a, 8)]).toEqual([atLevel7, atLevel8, atLevel8]);
});

test('a template that starts with / shares no place in Parameter Store, where all names do', () => {
  expect(collideAtLevel(targetOf('/{environment}', 'aws-ssm'), targetOf('{environment}', 'aws-ssm'), 8)).toBe(true);
});
