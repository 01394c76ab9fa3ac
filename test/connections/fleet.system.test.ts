import { readFileSync } from 'node:fs';

import { type Client, connect } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { describeWhere } from '../support/capability.ts';
import { LocalCluster } from '../support/cluster.ts';

/** More than the 511 connections that Node.js lets wait by default. */
const clientsCount = 600;
const hasLongQueues = process.platform === 'linux' && Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8')) > clientsCount;

describeWhere('a fleet that starts at once', hasLongQueues ? null : 'this system lets too few connections wait', () => {
  test('clients with default options wait in the queue of a member that takes longer than their connect timeout', async () => {
    const cluster = await LocalCluster.start({ memberCount: 1 });
    const clients: Client[] = [];
    try {
      clients.push(await connect(cluster.addresses));
      await clients[0]!.environments.set('app', { A: '1' }, { createIfAbsent: true });

      cluster.signal(1, 'SIGSTOP');
      const values = Array.from({ length: clientsCount }, async () => {
        const client = await connect(cluster.addresses);
        clients.push(client);
        return (await client.live('app').ready).current['A'];
      });
      const results = Promise.allSettled(values);
      // An explicit timeout is a limit.
      await expect(connect(cluster.addresses, { connectTimeoutMs: 7_000 })).rejects.toMatchObject({ reason: 'UNREACHABLE' });
      const port = Number(cluster.addresses.split(':')[1]).toString(16).toUpperCase().padStart(4, '0');
      const established = readFileSync('/proc/net/tcp', 'utf8').match(new RegExp(`:${port} 01 `, 'g'))!;
      cluster.signal(1, 'SIGCONT');

      expect(established.length).toBeGreaterThanOrEqual(clientsCount);
      expect(await results).toEqual(values.map(() => ({ status: 'fulfilled', value: '1' })));
    } finally {
      await Promise.all(clients.map((client) => client.close()));
      await cluster.close();
    }
  });
});
