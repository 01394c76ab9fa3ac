import { create, toJson } from '@bufbuild/protobuf';
import { MirrorTargetSchema, type MirrorTarget as WireTarget } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import type { Shape } from '../arguments/shape.ts';
import { methodSignatures } from '../arguments/shapes.ts';
import type { MirrorTarget } from './mirror-target.ts';
import { targetOf, wireTarget } from './target-codec.ts';

type Properties = Readonly<Record<string, Shape>>;

const messageOf = (target: object): WireTarget => create(MirrorTargetSchema, { provider: wireTarget(target as MirrorTarget) });

/** The types of all targets. The shapes are generated from `MirrorTarget`. */
function targetTypes(): readonly Properties[] {
  const { properties } = methodSignatures.Mirrors.create.parameters.definition as { properties: Properties };
  return (properties['target'] as { either: readonly { properties: Properties }[] }).either.map((each) => each.properties);
}

function valuesOf(name: string, shape: Shape): readonly unknown[] {
  if (typeof shape === 'object' && 'values' in shape) return shape.values;
  if (typeof shape === 'object' && 'entries' in shape) return [{ repository: 'acme/shop', server: '' }, {}];
  if (shape === 'boolean') return [true, false];
  return shape === 'string' ? [name] : [1_500 + name.length];
}

test.each(targetTypes().map((type) => [valuesOf('', type['provider']!)[0], type] as const))(
  'a target of the provider %s has exactly the options of its type, and keeps each value in the API',
  (provider, type) => {
    const options = Object.entries(type).map(([name, shape]) => [name.replace('?', ''), valuesOf(name, shape)] as const);
    const fixed = provider === 'gcp-parameter-manager' ? { layout: 'blob' } : {};
    for (let round = 0; round < Math.max(...options.map(([, values]) => values.length)); round++) {
      const target = Object.fromEntries(options.map(([name, values]) => [name, values[round % values.length]]));
      expect(targetOf(messageOf(target))).toEqual({ ...target, ...fixed });
    }
  },
);

test('the SDK has a type for each target of the API, and one for unknown targets', () => {
  expect(targetTypes()).toHaveLength(MirrorTargetSchema.fields.length + 1);
});

test('a request has nested messages, and no duration that the caller has omitted', () => {
  expect(toJson(MirrorTargetSchema, messageOf({ provider: 'aws-ecs', region: 'eu-west-1', restartIntervalMs: 0 }))).toEqual({
    awsEcs: {
      account: { region: 'eu-west-1' },
      workloads: {
        existingVariables: 'EXISTING_VARIABLE_POLICY_REFUSE',
        onFailure: 'ROLLOUT_FAILURE_POLICY_ROLLBACK',
        restartInterval: '0s',
      },
    },
  });
});

test('missing fields and unknown values of a response become the defaults', () => {
  const response = create(MirrorTargetSchema, {
    provider: { case: 'azureFunctions', value: { identity: { credential: 99 as never } } },
  });
  expect(targetOf(response)).toMatchObject({
    credential: 'default',
    nameTemplate: '',
    onFailure: 'rollback',
    rolloutTimeoutMs: 600_000,
  });
});
