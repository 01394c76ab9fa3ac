import { beforeAll, expect, test } from '@jest/globals';
import type { Client } from '@env-cli/client';

import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { describeWhere } from '../../support/capability.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { FaultyDisk, faultyMissing } from './faulty-disk.ts';
import { blockThread, inspectorAddress } from './inspector.ts';

/** More than half of the election timeout (1 s) and less than all of it, so that the followers do not start an election. */
const slowMs = 700;
const waitMsMax = 60_000;

describeWhere('a leader that stays slow', faultyMissing(), () => {
  let cluster: LocalCluster;
  let client: Client;
  const disks = new Map<number, FaultyDisk>();
  /** Waits until a leader is known, which can take a moment after a transfer. */
  const leaderId = async (): Promise<number> => {
    for (;;) {
      const { leaderId: known } = await client.cluster.status({ timeoutMs: waitMsMax });
      if (known !== 0) return known;
      await cluster.ready(waitMsMax);
    }
  };
  /** The member with a matching log line. */
  const memberThatLogged = (words: RegExp): number | undefined => cluster.members.find(({ log }) => words.test(log))?.id;

  beforeAll(async () => {
    const directory = useFolder();
    for (const id of [1, 2, 3]) disks.set(id, new FaultyDisk(directory, `member-${id}`));
    ({ processes: cluster, client } = await useCluster({
      members: disks.size,
      needs: 'disks',
      flags: ['--heartbeat-interval=100ms', '--election-ticks=10', '--slow-leader-timeout=2s'],
      nodeFlags: () => ['--inspect=127.0.0.1:0'],
      memberEnv: (id) => disks.get(id)!.env,
    }));
  });

  test('a leader with a thread that is blocked repeatedly transfers leadership', async () => {
    const late = /has had a slow thread for \d+ ms.*It transfers leadership/;
    while (memberThatLogged(late) === undefined) {
      const address = inspectorAddress(cluster.member(await leaderId()).log);
      await blockThread(address!, 'consensus-worker', slowMs);
    }
    const former = memberThatLogged(late)!;
    await client.environments.set('a', { V: '1' }, { createIfAbsent: true, timeoutMs: waitMsMax });
    expect(await leaderId()).not.toBe(former);
  });

  test('a leader with a slow disk transfers leadership, and no acknowledged write is lost', async () => {
    const slow = /has had a slow log disk for \d+ ms.*It transfers leadership/;
    let writes = 0;
    while (memberThatLogged(slow) === undefined) {
      const id = await leaderId();
      for (const [other, disk] of disks) {
        if (other === id) disk.arm({ calls: ['sync'], pattern: '*/log/*', action: 'slow', delayMicros: slowMs * 1000 });
        else disk.disarm();
      }
      await client.environments.set('b', { V: String(++writes) }, { createIfAbsent: true, timeoutMs: waitMsMax });
    }
    const former = memberThatLogged(slow)!;
    await client.environments.set('b', { V: String(++writes) }, { timeoutMs: waitMsMax });
    expect(await leaderId()).not.toBe(former);
    expect((await client.environments.get('b')).environment.variables.find(({ name }) => name === 'V')?.value).toBe(
      String(writes),
    );
  });
});
