import { eventually } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { Ledger } from '../../support/ledger.ts';
import { proxiesMissing } from './proxies.ts';
import { cli, inUs, ledBy, readsAt, useStretchedCluster, waitMs, world } from './stretched-suite.ts';

jest.setTimeout(2 * waitMs);

describeWhere('a cluster in three regions that are 100 ms apart', proxiesMissing(), () => {
  useStretchedCluster();

  test('the preferred region leads, and a client in another region reads from its own member', async () => {
    await ledBy(inUs, 1);
    await readsAt(inUs, 2);
    expect(await inUs.cluster.status()).toMatchObject({
      survival: expect.arrayContaining([{ scope: 'region', survives: true, needed: [] }]),
    });
  });

  test('the command line shows locations and survived losses, and refuses to remove the third region', async () => {
    await Promise.all([
      expect(cli('member', 'list')).resolves.toMatch(/REGION +ZONE\n.* eu +zone-1\n.* us +zone-2\n.* ap +zone-3\n/),
      expect(cli('cluster', 'status')).resolves.toContain('The cluster survives the loss of any one member, zone, or region.'),
      expect(cli('member', 'remove', '3')).rejects.toThrow(/the region eu or us.*--force 'lose redundancy'/s),
    ]);
    const metrics = await fetch(`http://127.0.0.1:${world.cluster.member(1).metricsPort}/metrics`);
    expect(await metrics.text()).toContain('env_cli_location_loss_survived{scope="region"} 1');
  });

  test('the loss of the leading region loses no write, and leadership returns with the region', async () => {
    const ledger = new Ledger();
    const load = new AbortController();
    const running = Promise.all([ledger.writeUntil(inUs, 'load', 8, load.signal), ledger.readUntil(inUs, 'load', load.signal)]);
    try {
      await eventually('a write', () => ledger.acknowledged.length > 0, waitMs);
      await world.cutOff('eu');
      await inUs.environments.create('without-eu');
      await world.cutOff(null);
      await ledBy(inUs, 1);
    } finally {
      load.abort();
      await running;
    }
    expect([...(await ledger.violations(inUs)), ...ledger.staleReads, ...ledger.failures]).toEqual([]);
  });
});
