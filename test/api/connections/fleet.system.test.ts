import { readFileSync } from 'node:fs';

import { connect } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { describeWhere } from '../../support/capability.ts';

/** More than the 511 connections that Node.js lets wait by default. */
const clientsCount = 600;
const hasLongQueues = process.platform === 'linux' && Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8')) > clientsCount;

describeWhere('a fleet that starts at once', hasLongQueues ? null : 'this system lets too few connections wait', () => {
  test('clients with default options wait in the queue of a member that takes longer than their connect timeout', async () => {
    const { addresses, admin, processes } = await useCluster({ needs: 'signals' });
    await admin.run('set app A=1 --create');

    processes.signal(1, 'SIGSTOP');
    const values = Array.from({ length: clientsCount }, async () => {
      const client = closedAtEnd(await connect(addresses));
      return (await client.live('app').ready).current['A'];
    });
    const results = Promise.allSettled(values);
    // An explicit timeout is a limit.
    await expect(connect(addresses, { connectTimeoutMs: 7_000 })).rejects.toMatchObject({ reason: 'UNREACHABLE' });
    const port = Number(addresses.split(':')[1]).toString(16).toUpperCase().padStart(4, '0');
    const established = readFileSync('/proc/net/tcp', 'utf8').match(new RegExp(`:${port} 01 `, 'g'))!;
    processes.signal(1, 'SIGCONT');

    expect(established.length).toBeGreaterThanOrEqual(clientsCount);
    expect(await results).toEqual(values.map(() => ({ status: 'fulfilled', value: '1' })));
  });
});
