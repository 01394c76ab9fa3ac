import { rmSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { describeWhere } from '../../support/capability.ts';
import { loopback } from '../../support/cluster.ts';

const addresses = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
const missing = addresses.some(({ address }) => address === '::1') ? null : 'this machine has no address ::1';

describeWhere('IPv6 addresses in brackets', missing, () => {
  test('IPv6 addresses in brackets work for the API, peers, metrics, certificates and the client', async () => {
    const { admin, folder, processes } = await useCluster({
      members: 2,
      starts: false,
      tls: 'required',
      network: { ...loopback, hostOf: () => '[::1]' },
    });
    rmSync(join(folder, 'certs'), { recursive: true });
    await admin.run(`certs create ${folder}/certs --members 2 --host ::1 --user admin`);
    await processes.startStopped();
    const client = await admin.client();
    await client.environments.create('a');
    const { members } = await client.cluster.members();
    expect(members.map(({ connected, peerAddress }) => [connected, peerAddress])).toEqual(
      processes.members.map(({ peerAddress }) => [true, peerAddress]),
    );
  });
});
