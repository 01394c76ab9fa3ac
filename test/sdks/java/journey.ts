import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { secret } from '../driver.ts';
import { page } from './build.ts';
import { type Example, testMsMax } from './example.ts';
import { startLosingRelay } from './losing-relay.ts';

/** The promises of docs/java.md, for members of each version. */
export function testJourney(example: Example): void {
  test(
    'the Java example writes a variable, and reads it with the value of a secret',
    async () => {
      await example.setLevel('1');
      const written = await example.run(page.set).result();
      expect(written).toMatchObject({ code: 0, output: expect.stringMatching(/^revision \d+: written\n$/) });
      const output = written.output.replace('written', `KEY=(secret, ${secret.length} characters) LEVEL=2`);
      expect(await example.run(page.get).result()).toMatchObject({ code: 0, output });
    },
    testMsMax,
  );

  test(
    'the Java example writes, reads and follows in the namespace of ENV_CLI_NAMESPACE',
    async () => {
      const { access, environments } = example.cluster.admin;
      const namespace = 'staging';
      await example.setLevel('of default');
      await access.change([
        { give: { subject: 'service:default/shop', role: 'developer', namespace, environments: 'shop/prod' } },
      ]);
      const operation = {
        kind: 'set',
        environment: 'shop/prod',
        variables: { LEVEL: 'of staging' },
        createIfAbsent: true,
      } as const;
      await environments.write({ operations: [operation] }, { namespace });
      const variables = { ENV_CLI_NAMESPACE: namespace };
      const follower = example.run(page.follow, variables);
      await follower.prints('LEVEL=of ');
      expect(await example.run(page.set, variables).result()).toMatchObject({ code: 0 });
      await follower.prints('LEVEL=2\n');
      expect(follower.levels).toEqual(['of staging', '2']);
    },
    testMsMax,
  );

  test(
    'the Java example retries a write whose response is lost, and the cluster applies it once',
    async () => {
      const { cluster } = example;
      await example.setLevel('1');
      const before = await cluster.admin.environments.get('shop/prod', { consistency: 'strong' });
      // A second execution of the write would replace this value.
      const relay = await startLosingRelay(cluster, 'Write', () => example.setLevel('later'));
      try {
        const run = example.run(page.set, { ENV_CLI_ENDPOINT: `${relay.address},${cluster.members.member(2).apiAddress}` });
        expect(await run.result()).toMatchObject({
          code: 0,
          output: `revision ${before.header.revision + 1}: written by an earlier attempt\n`,
        });
      } finally {
        relay.close();
      }
      const { environment } = await cluster.admin.environments.get('shop/prod', { consistency: 'strong' });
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
      await run.prints('LEVEL=29\n');
      expect(run.levels).toEqual(['read', 'watched', ...levels]);
      expect(run.log).toContain(`a failure at ${example.cluster.members.member(leaderId).apiAddress}`);
    },
    testMsMax,
  );

  test(
    'the Java example names the reason for a wrong token and for a missing right',
    async () => {
      const { directory } = example.cluster;
      const token = readFileSync(join(directory, 'shop.token'), 'utf8').trim();
      writeFileSync(join(directory, 'wrong.token'), `${token.slice(0, -8)}${'A'.repeat(8)}`);
      expect(await example.run(page.follow, { ENV_CLI_TOKEN_FILE: 'wrong.token' }).result()).toEqual({
        code: 1,
        output: '',
        log: expect.stringMatching(/^TOKEN_REJECTED: .*token/m),
      });
      expect(await example.run(page.set.replace('shop/prod', 'payroll')).result()).toEqual({
        code: 1,
        output: '',
        log: expect.stringMatching(/^ACCESS_DENIED: .*payroll/m),
      });
    },
    testMsMax,
  );
}
