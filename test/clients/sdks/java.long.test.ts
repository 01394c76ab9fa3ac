import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { proxyNames } from '../../api/proxy/real-proxies.ts';
import { writeIn } from '../../kit/folder.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { bundledMember } from '../../support/cluster.ts';
import { usePublicServer } from '../grpc/public-server.ts';
import { javaPrograms, page } from './java/build.ts';
import { Example, testMsMax } from './java/example.ts';
import { startLosingRelay } from './java/losing-relay.ts';

const javaMissing = missingOf(...javaPrograms);

describeWhere('the Java example with faults', javaMissing, () => {
  const example = new Example(() => bundledMember);
  const followerId = async (): Promise<number> => ((await example.leaderId()) % 3) + 1;

  /** A token with the rights of the page, in its own file. */
  async function ownToken(): Promise<{ id: string; env: { ENV_CLI_TOKEN_FILE: string } }> {
    const { id, token } = await example.cluster.client.identities.createToken('shop');
    writeIn(example.cluster.folder, 'own.token', token);
    return { id, env: { ENV_CLI_TOKEN_FILE: 'own.token' } };
  }

  test(
    'the example writes, reads and follows at the HTTPS address of one server, and outlasts its restart',
    async () => {
      const { server, admin, token, behind } = await usePublicServer();
      await admin.run('create shop/demo LEVEL=1');
      const ENV_CLI_TOKEN_FILE = writeIn(server.folder, 'token', token);
      const proxies = await Promise.all(proxyNames.map(behind));
      const envs = proxies.map(({ port, caFile }) => ({
        ENV_CLI_ENDPOINT: `localhost:${port}`,
        ENV_CLI_CA: caFile,
        ENV_CLI_TOKEN_FILE,
      }));
      const followers = envs.map((env) => example.run(page.follow, env));
      for (const follower of followers) await follower.waitFor('LEVEL=1\n');
      for (const env of envs) {
        expect(await example.run(page.set, env).result()).toMatchObject({ exitCode: 0 });
        expect((await example.run(page.get, env).result()).stdout).toContain('LEVEL=2');
      }
      await server.program.kill();
      await server.start();
      await admin.run('set shop/demo LEVEL=3');
      for (const follower of followers) await follower.waitFor('LEVEL=3\n');
      expect(followers.map(({ levels }) => levels)).toEqual(proxyNames.map(() => ['1', '2', '3']));
    },
    testMsMax,
  );

  test(
    'the follower leaves a silent member, and stays at an idle one that sends progress',
    async () => {
      const { processes, client } = example.cluster;
      const [leaderId, silentId] = [await example.leaderId(), await followerId()];
      const idle = await example.follow(leaderId);
      const run = await example.follow(silentId);
      processes.signal(silentId, 'SIGSTOP');
      try {
        await run.waitFor('the member has sent nothing for 30 s');
      } finally {
        processes.signal(silentId, 'SIGCONT');
      }
      await client.environments.set('shop/demo', { LEVEL: 'last' });
      for (const each of [run, idle]) await each.waitFor('LEVEL=last\n');
      expect(run.levels).toEqual(['read', 'watched', 'last']);
      expect(idle.stderr).not.toContain('has sent nothing');
    },
    testMsMax,
  );

  test(
    'the follower replaces a connection that has died without a sign, if it has only the address of a load balancer',
    async () => {
      const { hostname, port } = new URL(`https://${example.cluster.processes.member(1).apiAddress}`);
      const sockets: Socket[] = [];
      const balancer = createServer((client) => {
        const member = connect(Number(port), hostname);
        for (const socket of [client, member]) sockets.push(socket.on('error', () => undefined));
        client.pipe(member).pipe(client);
      });
      await once(balancer.listen(0, '127.0.0.1'), 'listening');
      try {
        const run = await example.follow(1, { ENV_CLI_ENDPOINT: `127.0.0.1:${(balancer.address() as AddressInfo).port}` });
        for (const socket of sockets) socket.unpipe();
        await example.setLevel('last');
        await run.waitFor('LEVEL=last\n');
        expect(run.levels).toEqual(['read', 'watched', 'last']);
      } finally {
        for (const socket of sockets) socket.destroy();
        balancer.close();
      }
    },
    testMsMax,
  );

  test(
    'the follower leaves a member that has lost its leader, and outlasts the outage',
    async () => {
      const memberId = await followerId();
      const run = await example.follow(memberId);
      await example.cluster.kill(...[1, 2, 3].filter((id) => id !== memberId));
      await run.waitFor(`a failure at ${example.cluster.processes.member(memberId).apiAddress}: UNAVAILABLE`);
      await example.cluster.processes.startStopped();
      await example.setLevel('last');
      await run.waitFor('LEVEL=last\n');
      expect(run.levels).toEqual(['read', 'watched', 'last']);
    },
    testMsMax,
  );

  test(
    'the follower reads the newest values if the changes that it missed are compacted',
    async () => {
      const { cluster } = example;
      const memberId = await followerId();
      const run = await example.follow(memberId);
      run.process.kill('SIGSTOP');
      await cluster.kill(memberId);
      for (const level of ['missed', 'also missed', 'newest']) await example.setLevel(level);
      const { header } = await cluster.client.environments.get('shop/demo', { consistency: 'strong' });
      await cluster.client.cluster.compact(header.revision);
      const { commitIndex } = await cluster.client.cluster.status({ address: header.leaderAddress });
      for (const { apiAddress: address } of cluster.processes.members.filter(({ id }) => id !== memberId))
        await until(async () => (await cluster.client.cluster.status({ address })).appliedIndex >= commitIndex);
      run.process.kill('SIGCONT');
      await run.waitFor('LEVEL=newest\n');
      await example.setLevel('last');
      await run.waitFor('LEVEL=last\n');
      expect(run.levels).toEqual(['read', 'watched', 'newest', 'last']);
      expect(run.stderr).toContain('COMPACTED');
    },
    testMsMax,
  );

  test(
    'the follower continues with a replaced token, and ends when that token is deleted too',
    async () => {
      const { identities } = example.cluster.client;
      const first = await ownToken();
      const run = await example.follow(1, first.env);
      const second = await ownToken();
      await identities.deleteToken(first.id);
      await example.setLevel('last');
      await run.waitFor('LEVEL=last\n');
      await identities.deleteToken(second.id);
      expect(await run.result()).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/\nTOKEN_REJECTED: .*\n$/) });
    },
    testMsMax,
  );

  test(
    'the follower drops a deleted variable, and ends when the environment is deleted',
    async () => {
      const { environments } = example.cluster.client;
      const run = await example.follow(1);
      await environments.unset('shop/demo', ['KEY']);
      await run.waitFor(': LEVEL=watched\n');
      await environments.delete('shop/demo');
      expect(await run.result()).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/^ENVIRONMENT_NOT_FOUND: /m) });
    },
    testMsMax,
  );

  test(
    'a write whose responses are all lost says that it may have been applied',
    async () => {
      await example.setLevel('1');
      const relay = await startLosingRelay(example.cluster, 'Write', async () => undefined);
      const { exitCode, stdout, stderr } = await example.run(page.set, { ENV_CLI_ENDPOINT: relay }).result();
      expect({ exitCode, stdout, retries: stderr.match(/trying again/g)?.length }).toEqual({
        exitCode: 1,
        stdout: '',
        retries: 11,
      });
      expect(stderr).toContain('\nthe write may have been applied');
    },
    testMsMax,
  );

  test(
    'the example does not trust a member with a certificate of another CA, and names the cause',
    async () => {
      const run = example.run(page.get, { ENV_CLI_CA: '' });
      await run.waitFor('unable to find valid certification path');
      expect(run.stdout).toBe('');
    },
    testMsMax,
  );

  test(
    'the follower misses no change if its first watch fails before it starts',
    async () => {
      await example.setLevel('read');
      const relay = await startLosingRelay(example.cluster, 'WatchSet', async () => {
        for (const level of ['first', 'last']) await example.setLevel(level);
      });
      const run = example.run(page.follow, { ENV_CLI_ENDPOINT: `${relay},${example.cluster.addresses}` });
      await run.waitFor('LEVEL=last\n');
      expect(run.levels).toEqual(['read', 'first', 'last']);
    },
    testMsMax,
  );

  test.each([
    ['ENV_CLI_ENDPOINT', 'https://127.0.0.1:1', 2, 'set ENV_CLI_ENDPOINT to'],
    ['ENV_CLI_CA', 'missing.pem', 2, 'cannot load the CA'],
    ['ENV_CLI_CA', 'shop.token', 2, 'cannot load the CA'],
    ['ENV_CLI_TOKEN_FILE', '', 2, 'set ENV_CLI_TOKEN_FILE to'],
    ['ENV_CLI_TOKEN_FILE', 'planted', 1, 'ENV_CLI_TOKEN_FILE cannot be read (NoSuchFileException)'],
    ['ENV_CLI_TOKEN_FILE', 'ca.pem', 1, 'must contain one token'],
  ])(
    'the example refuses %s=%s with a message',
    async (name, value, exitCode, message) => {
      expect(await example.run(page.get, { [name]: value }).result()).toEqual({
        exitCode,
        stdout: '',
        stderr: expect.stringContaining(message),
      });
    },
    testMsMax,
  );

  test(
    'the follower returns to the values of a backup after a restore',
    async () => {
      await example.setLevel('saved');
      const backup = join(example.cluster.folder, 'backup');
      await example.cluster.admin.run(['backup', backup]);
      const run = await example.follow(1);
      await example.cluster.restore(backup, '--access=keep');
      await run.waitFor('LEVEL=saved\n');
      expect(run.levels).toEqual(['read', 'watched', 'saved']);
    },
    testMsMax,
  );
});
