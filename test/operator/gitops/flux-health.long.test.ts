import { execFileSync } from 'node:child_process';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { buildGo } from '../../support/go-build.ts';
import { cases, objectOf } from './health-cases.ts';

describe('Flux (needs Go)', () => {
  let kstatus: string;
  beforeAll(async () => {
    const built = await buildGo({
      source: 'test/operator/gitops/kstatus',
      packages: { kstatus: '.' },
    });
    if ('missing' in built) throw new Error(built.missing);
    ({ kstatus } = built);
  }, 900_000);

  test.each(cases)('the library kstatus gives the health of %s %s', (_state, kind, status, _argo, health) => {
    expect(execFileSync(kstatus, { input: JSON.stringify(objectOf(kind, status)) }).toString()).toBe(health);
  });
});
