import { readFileSync } from 'node:fs';

import { probeTarget } from '@env-cli/outbox/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip, RunningEmulator } from '../../../../../test/support/aws-emulators.ts';
import { storeUnderTest } from './testing/store-under-test.ts';
import { FaultyProxy } from './testing/faulty-proxy.ts';

const manual = readFileSync(new URL('../../../../../docs/mirrors/aws.md', import.meta.url), 'utf8');

describe.each([
  ['aws-ssm', 'ssm', 'moto'],
  ['aws-secrets-manager', 'secretsmanager', 'ministack'],
] as const)('a test of %s', (store, service, emulated) => {
  const found = emulatorOrSkip(emulated);

  (found === null ? describe.skip : describe)(`against ${emulated}`, () => {
    let emulator: RunningEmulator;
    let proxy: FaultyProxy;
    beforeAll(async () => {
      emulator = await RunningEmulator.start(found!);
      proxy = await FaultyProxy.before(emulator.port);
    });
    afterAll(async () => {
      await proxy.close();
      await emulator.stop();
    });

    test('a test names an explicit denial, and passes with the tags that its policy requires', async () => {
      const target = storeUnderTest(store, 'per-variable', {
        account: emulator.account,
        region: 'eu-west-1',
        endpoint: proxy.endpoint,
      });
      proxy.fate = ({ operation, body }) => {
        const isCreation = operation === 'CreateSecret' || body['Overwrite'] === false;
        if (!isCreation || JSON.stringify(body['Tags']).includes('"Project"')) return { kind: 'pass' };
        const message = `User: member is not authorized to perform: ${service}:${operation} with an explicit deny in a service control policy`;
        return { kind: 'fail', status: 400, type: 'AccessDeniedException', message };
      };
      const { missing, steps } = await probeTarget(target);
      expect([missing, steps[1]!.detail]).toEqual([
        [],
        expect.stringMatching(/a service control policy explicitly denies .* --tag/),
      ]);
      const definition = target.definitionWith({ tags: 'Project=web' }, 'per-variable');
      expect((await probeTarget({ ...target, definition })).results).toMatch(/^ok( ok)+$/);
      await target.close();
      proxy.reset();
    });

    test('a test needs only documented actions, names each denied one, and the next test cleans up', async () => {
      const target = storeUnderTest(store, 'per-variable', {
        account: emulator.account,
        region: 'eu-west-1',
        endpoint: proxy.endpoint,
      });
      const { results } = await probeTarget(target);
      expect(results).toMatch(/^ok( ok){4,5}$/);
      for (const denied of new Set(proxy.operations().filter((operation) => operation !== 'STS'))) {
        const action = `${service}:${denied}`;
        expect(manual).toContain(`"${action}"`);
        const message = `User: arn:aws:iam::123456789012:user/member is not authorized to perform: ${action} on resource: hunter2`;
        proxy.fate = ({ operation }) =>
          operation === denied ? { kind: 'fail', status: 400, type: 'AccessDeniedException', message } : { kind: 'pass' };
        const report = await probeTarget(target);
        expect(report.missing).toEqual([action]);
        expect(JSON.stringify(report)).not.toContain('hunter2');
      }
      proxy.reset();
      expect((await probeTarget(target)).results).toMatch(/^ok( ok)+$/);
      expect((await probeTarget(target)).results).toBe(results);
      await target.close();
    });
  });
});
