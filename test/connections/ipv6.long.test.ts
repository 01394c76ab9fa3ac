import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';

import { connect } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { describeWhere } from '../support/capability.ts';
import { LocalCluster } from '../support/cluster.ts';

const addresses = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
const missing = addresses.some(({ address }) => address === '::1') ? null : 'this machine has no address ::1';

describeWhere('IPv6 addresses in brackets', missing, () => {
  test('IPv6 addresses in brackets work for the API, peers, metrics, certificates and the client', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-ipv6-'));
    const cluster = await LocalCluster.create({
      memberCount: 2,
      network: {
        hostOf: () => '[::1]',
        launcherOf: () => [],
        started: () => undefined,
        reachedBy: async (_memberId, listen) => listen,
      },
      memberFlags: (id) => [
        `--tls-ca=${join(folder, 'ca.pem')}`,
        `--tls-cert=${join(folder, `member-${id}.pem`)}`,
        `--tls-key=${join(folder, `member-${id}-key.pem`)}`,
      ],
    });
    try {
      const certs = ['certs', 'create', folder, '--members', '2', '--host', '::1', '--user', 'alice'];
      execFileSync(process.execPath, ['dist/lib/env-cli.js', ...certs], { stdio: 'ignore' });
      for (const { id } of cluster.members) cluster.startMember(id);
      await cluster.ready();
      const [caFile, certFile, keyFile] = ['ca.pem', 'user-alice.pem', 'user-alice-key.pem'].map((name) => join(folder, name));
      const client = await connect(cluster.addresses, { tls: { caFile: caFile!, certFile: certFile!, keyFile: keyFile! } });
      try {
        await client.environments.create('a');
        const { members } = await client.cluster.members();
        expect(members.map(({ connected, peerAddress }) => [connected, peerAddress])).toEqual(
          cluster.members.map(({ peerAddress }) => [true, peerAddress]),
        );
      } finally {
        await client.close();
      }
    } finally {
      await cluster.close();
      rmSync(folder, { recursive: true });
    }
  });
});
