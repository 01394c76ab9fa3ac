import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';

import type { Client } from '@env-cli/client';
import { afterEach, beforeAll, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import type { User } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { type LocalCluster, loopback } from '../../support/cluster.ts';

const filesMax = 400;
const patience = { timeoutMs: 120_000, connectTimeoutMs: 120_000, attemptMs: 60_000, followLeader: false, lazy: false };

describeWhere('members with few files', process.platform === 'linux' ? null : 'only Linux reports the limit', () => {
  const leaked: Client[] = [];
  const sockets: Socket[] = [];
  const interruptions: unknown[] = [];
  let cluster: LocalCluster;
  let service: Client;
  let leaderId: number;
  let leak: () => Promise<Client>;
  let newCaller: (id: number) => Promise<Client>;

  beforeAll(async () => {
    const {
      processes,
      admin,
      client: setup,
      addService,
    } = await useCluster({
      members: 3,
      access: true,
      network: { ...loopback, launcherOf: () => ['sh', '-c', `ulimit -n ${filesMax} && exec "$@"`, 'sh'] },
    });
    cluster = processes;
    const clientAt = (user: User, id: number): Promise<Client> =>
      user.with({ env: { ENV_CLI_ENDPOINT: cluster.member(id).apiAddress } }).client(patience);
    newCaller = (id) => clientAt(admin, id);
    const { leaderAddress } = (await setup.environments.create('app')).header;
    leaderId = cluster.members.find(({ apiAddress }) => apiAddress === leaderAddress)!.id;
    const leaker = await addService('leaker', 'developer app');
    leak = async () => {
      const client = await clientAt(leaker, leaderId);
      leaked.push(client);
      await client.environments.get('app');
      return client;
    };
    service = await newCaller(leaderId);
    await service.environments.watch({ name: 'app', onInterrupted: (error) => interruptions.push(error) }).started;
  });

  afterEach(async () => {
    for (const socket of sockets.splice(0)) socket.destroy();
    await Promise.all(leaked.splice(0).map((client) => client.close()));
    for (const { id, process: running, log } of cluster.members)
      if (running === null) throw new Error(`member ${id} has stopped:\n${log}`);
  });

  async function silentSocket(port: number): Promise<void> {
    const socket = connectTcp(port, '127.0.0.1').on('error', () => undefined);
    sockets.push(socket);
    await once(socket, 'connect');
  }

  test.each<[string, (at: number) => Promise<unknown>]>([
    ['clients, of which some watch', (at) => leak().then((client) => (at % 10 === 0 ? client.live('app').ready : null))],
    ['sockets without a handshake', () => silentSocket(Number(cluster.member(leaderId).apiAddress.split(':')[1]))],
    ['sockets at the metrics port', () => silentSocket(cluster.member(leaderId).metricsPort)],
  ])(
    'a program that leaks %s stops no member, and disturbs neither a service nor a new caller',
    async (_what, leakOne) => {
      for (let at = 0; at < filesMax + 50; at++) {
        await leakOne(at);
        if (at % 10 === 0) await service.environments.set('app', { N: String(at) });
      }
      for (const { id } of cluster.members) {
        const client = await newCaller(id);
        leaked.push(client);
        // A follower forwards this call.
        await client.cluster.status();
      }
      const metrics = await (await fetch(`http://127.0.0.1:${cluster.member(leaderId).metricsPort}/metrics`)).text();
      expect(metrics).toContain('env_cli_client_connections_max 218\n');
      expect(Number(/^env_cli_process_open_fds (\d+)/m.exec(metrics)![1])).toBeLessThan(filesMax - 50);
      expect(interruptions).toEqual([]);
    },
    600_000,
  );
});
