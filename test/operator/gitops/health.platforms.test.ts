import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { cases, objectOf } from './health-cases.ts';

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
