import { conformanceCases } from '@env-cli/outbox/testing';
import { expect, test } from '@jest/globals';

import { MemoryPlatform } from './testing/memory-platform.ts';
import { workloadUnderTest } from './testing/workload-under-test.ts';

const environments = ['payments-prod', 'payments-prod-eu', 'shop', 'a', 'b', 'e0', 'e1', 'e2', 'e3', 'e4', 'e5'];

test.each(conformanceCases)('a mirror to workloads passes the conformance suite: $title', async ({ run }) => {
  const platform = new MemoryPlatform();
  for (const name of environments) platform.deploy(name);
  await expect(run(workloadUnderTest(platform))).resolves.toBeUndefined();
});
