import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { writeIn } from '../../../kit/folder.ts';
import { secret } from '../driver.ts';
import { page } from './build.ts';
import { type Example, testMsMax } from './example.ts';
import { startLosingRelay } from './losing-relay.ts';

/** The promises of docs/programs/java.md, for members of each version. */
export function testJourney(example: Example): void {
  test(
    'the Java example writes a variable, and reads it with the value of a secret',
    async () => {
      await example.setLevel('1');
      const written = await example.run(page.set).result();
      expect(written).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^revision \d+: written\n$/) });
      const stdout = written.stdout.replace('written', `KEY=(secret, ${secret.length} characters) LEVEL=2`);
      expect(await example.run(page.get).result()).toMatchObject({ exitCode: 0, stdout });
    },
    testMsMax,
  );

  test(
    'the Java example writes, reads and follows in the namespace of ENV_CLI_NAMESPACE',
    async () => {
      const { access, environments } = example.cluster.client;
      const namespace = 'staging';
      await example.setLevel('of default');
      await access.change([
        { give: { subject: 'service:default/shop', role: 'developer', namespace, environments: 'shop/demo' } },
      ]);
      const operation = {
        kind: 'set',
        environment: 'shop/demo',
        variables: { LEVEL: 'of staging' },
        createIfAbsent: true,
      } as const;
      await environments.write({ operations: [operation] }, { namespace });
      const variables = { ENV_CLI_NAMESPACE: namespace };
      const follower = example.run(page.follow, variables);
      await follower.waitFor('LEVEL=of ');
      expect(await example.run(page.set, variables).result()).toMatchObject({ exitCode: 0 });
      await follower.waitFor('LEVEL=2\n');
      expect(follower.levels).toEqual(['of staging', '2']);
    },
    testMsMax,
  );

  test(
    'the Java example retries a write whose response is lost, and the cluster applies it once',
    async () => {
      const { cluster } = example;
      await example.setLevel('1');
      const before = await cluster.client.environments.get('shop/demo', { consistency: 'strong' });
      // A second execution of the write would replace this value.
      const relay = await startLosingRelay(cluster, 'Write', () => example.setLevel('later'));
      const run = example.run(page.set, { ENV_CLI_ENDPOINT: `${relay},${cluster.processes.member(2).apiAddress}` });
      expect(await run.result()).toMatchObject({
        exitCode: 0,
        stdout: `revision ${before.header.revision + 1}: written by an earlier attempt\n`,
      });
      const { environment } = await cluster.client.environments.get('shop/demo', { consistency: 'strong' });
      expect(environment.version).toBe(before.environment.version + 2);
    },
    testMsMax,
  );

  test(
    'the Java example reports each change once and in order while its member, the leader, is killed',
    async () => {
      const leaderId = await example.leaderId();
      const run = await example.follow(leaderId);
      const levels = Array.from({ length: 30 }, (_, index) => String(index));
      for (const level of levels) {
        const written = example.setLevel(level);
        if (level === '10') {
          // The next changes happen while the example has no watch, so it must get them from the history.
          run.process.kill('SIGSTOP');
          await example.cluster.kill(leaderId);
        }
        if (level === '20') run.process.kill('SIGCONT');
        await written;
      }
      await run.waitFor('LEVEL=29\n');
      expect(run.levels).toEqual(['read', 'watched', ...levels]);
      expect(run.stderr).toContain(`a failure at ${example.cluster.processes.member(leaderId).apiAddress}`);
    },
    testMsMax,
  );

  test(
    'the Java example names the reason for a wrong token and for a missing right',
    async () => {
      const { folder } = example.cluster;
      const token = readFileSync(join(folder, 'shop.token'), 'utf8').trim();
      writeIn(folder, 'wrong.token', `${token.slice(0, -8)}${'A'.repeat(8)}`);
      expect(await example.run(page.follow, { ENV_CLI_TOKEN_FILE: 'wrong.token' }).result()).toEqual({
        exitCode: 1,
        stdout: '',
        stderr: expect.stringMatching(/^TOKEN_REJECTED: .*token/m),
      });
      expect(await example.run(page.set.replace('shop/demo', 'payroll')).result()).toEqual({
        exitCode: 1,
        stdout: '',
        stderr: expect.stringMatching(/^ACCESS_DENIED: .*payroll/m),
      });
    },
    testMsMax,
  );
}
