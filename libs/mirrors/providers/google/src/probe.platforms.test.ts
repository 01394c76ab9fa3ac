import { readFileSync } from 'node:fs';

import { probeTarget } from '@env-cli/outbox/testing';
import { status } from '@grpc/grpc-js';
import { expect, test } from '@jest/globals';

import { FakeCloudRun } from './testing/fake-cloud-run.ts';
import { Refused } from './testing/fake-google.ts';
import { FakeParameterManager } from './testing/fake-parameter-manager.ts';
import { RestRefused } from './testing/fake-rest.ts';
import { FakeSecretManager } from './testing/fake-secret-manager.ts';
import { type GoogleTestPlace, parametersUnderTest, secretsUnderTest } from './testing/google-stores.ts';
import { workloadsUnderTest } from './testing/google-workloads.ts';

const manual = readFileSync(new URL('../../../../../docs/mirrors/google.md', import.meta.url), 'utf8');
const documented = manual.match(/\w+manager\.\w+\.\w+/g);

test.each([
  ['Secret Manager', () => FakeSecretManager.start(), (place: GoogleTestPlace) => secretsUnderTest('per-variable', place)],
  ['Parameter Manager', () => FakeParameterManager.start(), (place: GoogleTestPlace) => parametersUnderTest(place)],
])(
  'a test of %s names a documented permission for each denied method, and the next test cleans up',
  async (_store, start, open) => {
    const fake = await start();
    const target = open({ project: 'test-project', location: '', port: fake.port });
    try {
      await probeTarget(target);
      const methods = new Set(fake.calls.map(({ method }) => method));
      expect(methods.size).toBeGreaterThan(5);
      for (const denied of methods) {
        fake.before = ({ method }) => {
          if (method === denied) throw new Refused(status.PERMISSION_DENIED, 'no');
        };
        const { missing, remaining, key } = await probeTarget(target);
        expect(missing).toEqual([expect.stringMatching(`\\.${/^[a-z]+/.exec(denied)![0]}$`)]);
        // Only the check after the deletion makes this call.
        expect(denied !== 'getSecret' || remaining.find((each) => each.key === key)?.state === 'unknown').toBe(true);
        expect(documented).toContain(missing[0]);
      }
      fake.before = ({ method }) => {
        if (method.startsWith('delete')) throw new Refused(status.PERMISSION_DENIED, 'no');
      };
      expect((await probeTarget(target)).remaining).not.toEqual([]);
      fake.before = () => {};
      expect((await probeTarget(target)).results).toMatch(/^ok( ok){5,}$/);
      expect(await probeTarget(target)).toMatchObject({ results: 'ok ok ok ok ok', remaining: [] });
    } finally {
      await target.close();
      fake.stop();
    }
  },
);

test.each([
  ['listSecretVersions', 'secretmanager.versions.list'],
  ['disableSecretVersion', 'secretmanager.versions.disable'],
  ['enableSecretVersion', 'secretmanager.versions.enable'],
  ['updateParameterVersion', 'parametermanager.parameterVersions.update'],
])('a test passes without %s, which only adopted objects need, and names %s', async (denied, permission) => {
  const isSecret = denied.includes('Secret');
  const fake = await (isSecret ? FakeSecretManager : FakeParameterManager).start();
  const place = { project: 'test-project', location: '', port: fake.port };
  const target = isSecret ? secretsUnderTest('per-variable', place) : parametersUnderTest(place);
  try {
    fake.before = ({ method }) => {
      if (method === denied) throw new Refused(status.PERMISSION_DENIED, 'no');
    };
    expect(await probeTarget(target)).toMatchObject({ results: 'ok ok ok ok ok', missing: [permission], remaining: [] });
  } finally {
    await target.close();
    fake.stop();
  }
});

test('a test does not report the read of a missing workload as ok', async () => {
  const fake = await FakeCloudRun.start();
  try {
    fake.before = ({ path }) => {
      if (path.endsWith('/services/shop')) throw new RestRefused(404, 'NOT_FOUND', 'no');
    };
    const { steps } = await probeTarget(workloadsUnderTest('gcp-cloud-run', fake));
    expect(steps[2]).toMatchObject({ result: 'not-checked', detail: expect.stringContaining('no workload is named shop') });
  } finally {
    fake.stop();
  }
});

test.each([
  ['IAM_PERMISSION_DENIED', ['run.services.list', 'run.services.get']],
  ['SERVICE_DISABLED', []],
])('a test of Cloud Run that fails with %s names the permissions %j', async (reason, missing) => {
  const fake = await FakeCloudRun.start();
  try {
    fake.before = () => {
      throw new RestRefused(403, 'PERMISSION_DENIED', 'no', [{ reason }]);
    };
    const results = 'failed not-checked failed not-checked not-checked';
    expect(await probeTarget(workloadsUnderTest('gcp-cloud-run', fake))).toMatchObject({ results, missing });
  } finally {
    fake.stop();
  }
});
