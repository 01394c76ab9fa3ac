import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { describeKms, keyIdOf } from './key-service.ts';

describeKms(({ createKey, startCluster }) => {
  test('a member waits for a disabled key, and stops with exit code 5 if it receives another master key', async () => {
    const holder = await createKey();
    const { processes, kms, restart, waits } = await startCluster(1, `--master-key-kms=${holder}`);
    await kms.administer('DisableKey', { KeyId: keyIdOf(holder) });
    await restart();
    await until(() => waits(1), 30_000);
    expect(processes.member(1).log).toMatch(/DisabledException: the key is disabled/);
    await kms.administer('EnableKey', { KeyId: keyIdOf(holder) });
    await processes.ready();
    kms.returnsOtherKey = true;
    await restart();
    expect(await processes.exited(1)).toBe(5);
    kms.returnsOtherKey = false;
  });
});
