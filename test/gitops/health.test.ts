import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { isFullRun } from '../support/full-run.ts';
import { mergedConditions, progressOf } from '../../apps/operator/src/stores/conditions.ts';
import { nextStatus } from '../../libs/operator/delivering/src/index.ts';
import { describeWhere } from '../support/capability.ts';
import { condaPrograms } from '../support/conda-programs.ts';
import { buildGo } from '../support/go-build.ts';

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
const cases = [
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

function objectOf(kind: string, status: object): object {
  return { apiVersion: 'env-cli.io/v1', kind, metadata: { name: 'a', generation: 2 }, status };
}

function luaOf(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  return `{${(Array.isArray(value) ? value.map(luaOf) : Object.entries(value).map(([key, each]) => `${key}=${luaOf(each)}`)).join()}}`;
}

const lua = condaPrograms('lua=5.5.0');

describeWhere('Argo CD', 'missing' in lua ? lua.missing : null, () => {
  const { data } = parse(readFileSync('deploy/gitops/argocd-health.yaml', 'utf8'));

  test.each(cases)('the check in Lua gives the health of %s %s', (_state, kind, status, health, _flux) => {
    // Argo CD disables the standard libraries by default.
    const input = `
      local globals = { ipairs = ipairs, obj = ${luaOf(objectOf(kind, status))} }
      local health = assert(load([==[${data[`resource.customizations.health.env-cli.io_${kind}`]}]==], "check", "t", globals))()
      io.write(health.status, ": ", health.message)`;
    expect(execFileSync(join('bin' in lua ? lua.bin : '', 'lua'), ['-'], { input }).toString()).toBe(health);
  });
});

if (isFullRun)
  describe('Flux (needs Go)', () => {
    let kstatus: string;
    beforeAll(async () => {
      const built = await buildGo({
        source: 'test/gitops/kstatus',
        directory: resolve('.cache', 'kstatus'),
        packages: { kstatus: '.' },
      });
      if ('missing' in built) throw new Error(built.missing);
      ({ kstatus } = built);
    }, 900_000);

    test.each(cases)('the library kstatus gives the health of %s %s', (_state, kind, status, _argo, health) => {
      expect(execFileSync(kstatus, { input: JSON.stringify(objectOf(kind, status)) }).toString()).toBe(health);
    });
  });
