import { readFileSync } from 'node:fs';

import { parse } from 'yaml';

import { mergedConditions, progressOf } from '../../../apps/operator/src/stores/conditions.ts';
import { nextStatus } from '../../../libs/operator/delivering/src/index.ts';

/** The status that the API server gives to a new object. */
function defaultStatus(kind: string): object {
  const definition = parse(readFileSync(`deploy/chart/templates/crd-${kind}.yaml`, 'utf8'));
  return definition.spec.versions[0].schema.openAPIV3Schema.properties.status.default;
}

function environment(status: 'True' | 'False' | 'Unknown', reason: string, generation = 2): object {
  return nextStatus({}, { delivered: { status, reason, message: 'the cause' } }, generation, '2026-01-01T00:00:00Z');
}

function store(state: 'ready' | 'working' | 'stalled', observedGeneration = 2): object {
  const decision = { state, reason: 'Reason', message: 'the cause' } as Parameters<typeof progressOf>[0];
  return { observedGeneration, conditions: mergedConditions([], progressOf(decision), observedGeneration) };
}

const waiting = 'Progressing: Waiting for the env-cli operator';
/** The code of the operator makes the statuses. All objects have the generation 2. */
export const cases = [
  ['a new', 'Environment', defaultStatus('environment'), waiting, 'InProgress'],
  ['a changed', 'Environment', environment('True', 'Delivered', 1), waiting, 'InProgress'],
  ['a corrected', 'Environment', environment('False', 'TargetTaken', 1), waiting, 'InProgress'],
  ['a delivered', 'Environment', environment('True', 'Delivered'), 'Healthy: the cause', 'Current'],
  ['a waiting', 'Environment', environment('False', 'EnvironmentMissing'), 'Progressing: the cause', 'InProgress'],
  ['an unreachable', 'Environment', environment('Unknown', 'Unreachable'), 'Progressing: the cause', 'InProgress'],
  ['a stalled', 'Environment', environment('False', 'TargetTaken'), 'Degraded: the cause', 'Failed'],
  ['a new', 'Store', defaultStatus('store'), waiting, 'InProgress'],
  ['a changed', 'Store', store('ready', 1), waiting, 'InProgress'],
  ['a ready', 'Store', store('ready'), 'Healthy: the cause', 'Current'],
  ['a rolling', 'Store', store('working'), 'Progressing: the cause', 'InProgress'],
  ['a stalled', 'Store', store('stalled'), 'Degraded: the cause', 'Failed'],
] as const;

export function objectOf(kind: string, status: object): object {
  return { apiVersion: 'env-cli.io/v1', kind, metadata: { name: 'a', generation: 2 }, status };
}
