/** Rules for stores that are in use, in addition to those of the conformance suite. */
import { deepEqual, ok } from 'node:assert/strict';

import type { MirrorDefinition, Step } from '@env-cli/mirroring';
import type { ObjectsRequest, OpenProvider, ReadCalls } from '@env-cli/outbox';
import type { TargetUnderTest } from '@env-cli/outbox/testing';
import { hash, StoreHarness } from '@env-cli/provider-common/testing';

const calls: ReadCalls = { read: (call) => call(new AbortController().signal) };

/** What keeps a mirror from adopting each object: its problem, the name of its manager, or null. */
export async function obstaclesIn(
  target: TargetUnderTest,
  request: Partial<ObjectsRequest> = {},
): Promise<Record<string, string | null>> {
  const provider = target.open(target.definition as MirrorDefinition, { owner: { clusterId: 'c0ffee', mirror: 'manual' }, hash });
  const found: Record<string, string | null> = {};
  try {
    for await (const object of provider.objects!({ environment: null, withValues: true, ...request }, calls)) {
      const obstacle = (await object.obstacle?.()) ?? null;
      found[object.key] = object.problem ?? (obstacle && ('problem' in obstacle ? obstacle.problem : obstacle.manager.name));
    }
    return found;
  } finally {
    await provider.close();
  }
}

/**
 * Delivers values of `A` in `shop` with stamps that have no origin, like those of version 0.5.0, and then deletes the mirror.
 * Returns the value that is left.
 */
export async function leftByEarlierMirror(
  target: TargetUnderTest,
  values: readonly string[],
  sinceMs: number,
): Promise<string | null> {
  const open: OpenProvider = (definition, context) => {
    const provider = target.open(definition, context);
    const apply = provider.apply.bind(provider);
    provider.apply = (steps, writeCalls) => apply(steps.map(withoutOrigin), writeCalls);
    return provider;
  };
  const harness = new StoreHarness(open);
  try {
    harness.cluster.sinceMs = sinceMs;
    harness.define(target.definition);
    await harness.startLeader();
    for (const A of values) {
      harness.cluster.write('shop', { A });
      await harness.settled();
    }
    ok(harness.writes >= values.length, 'a value was not delivered');
    harness.cluster.undefine(1);
    await harness.settled();
    return (await target.contents(['shop']))['shop']?.['A'] ?? null;
  } finally {
    await harness.close();
  }
}

function withoutOrigin(step: Step): Step {
  if (!('stamp' in step)) return step;
  const { origin: _origin, ...stamp } = step.stamp;
  return { ...step, stamp };
}

/** So many values that a store with versions has removed the first one. */
const manyValues = ['1', '2', '3', '4', '5'];

/** For stores that show which client created an object. */
export const originCases = [
  {
    title: 'an object that a mirror of 0.5.0 created and never changed is deleted with it, whatever the times say',
    run: async (target: TargetUnderTest) => deepEqual(await leftByEarlierMirror(target, ['1'], Infinity), null),
  },
  {
    title: 'an object that a mirror of 0.5.0 created and changed is deleted with it',
    run: async (target: TargetUnderTest) => deepEqual(await leftByEarlierMirror(target, manyValues, 1), null),
  },
  {
    title: 'an object that a mirror of 0.5.0 adopted and changed stays',
    run: async (target: TargetUnderTest) => {
      await target.inUse!.seed('shop', { A: '1' });
      deepEqual(await leftByEarlierMirror(target, manyValues, Infinity), '5');
    },
  },
] as const;

/** The values of objects by key. As other programs do, it writes JSON with spaces, numbers and booleans. */
export function seededValues(
  layout: MirrorDefinition['layout'],
  keyOf: (variable: string) => string,
  variables: Readonly<Record<string, string>>,
): (readonly [string, string])[] {
  if (layout !== 'blob') return Object.entries(variables).map(([name, value]) => [keyOf(name), value]);
  return [[keyOf(''), JSON.stringify(variables, null, 2).replaceAll(/"(\d+|true|false)"/g, '$1')]];
}

/** The variables in a JSON object. */
export function jsonVariables(text: string): Record<string, string> {
  return Object.fromEntries(Object.entries(JSON.parse(text) as object).map(([name, value]) => [name, String(value)]));
}

/** The names and types of the fields in their order, if the text is a JSON object. */
export function jsonTypes(text: string): string[] {
  return text.startsWith('{')
    ? Object.entries(JSON.parse(text) as object).map(([name, value]) => `${name}: ${typeof value}`)
    : [];
}

/** Separates the labels or annotations of env-cli from those of other programs. */
export function splitMarks(marks: Readonly<Record<string, string>>): { readonly foreign: object; readonly hasStamp: boolean } {
  const foreign = Object.entries(marks).filter(([name, value]) => !name.startsWith('env-cli') && value !== 'env-cli');
  return { foreign: Object.fromEntries(foreign), hasStamp: foreign.length < Object.keys(marks).length };
}
