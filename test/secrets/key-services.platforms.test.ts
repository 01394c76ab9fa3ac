import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { cluster, describeKms, holder, keyIdOf, kms, restart, setKeyFlags, startCluster, waits } from './kms-cluster.ts';

describeKms(() => {
  test('a member waits for a disabled key, and stops with exit code 5 if it receives another master key', async () => {
    setKeyFlags(`--master-key-kms=${holder}`);
    await startCluster(1);
    await kms.administer('DisableKey', { KeyId: keyIdOf(holder) });
    await restart();
    await until(() => waits(1), 30_000);
    expect(cluster.member(1).log).toMatch(/DisabledException: the key is disabled/);
    await kms.administer('EnableKey', { KeyId: keyIdOf(holder) });
    await cluster.ready();
    kms.returnsOtherKey = true;
    await restart();
    expect(await cluster.exited(1)).toBe(5);
    kms.returnsOtherKey = false;
  });
});
