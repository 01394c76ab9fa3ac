import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { type Client, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { describeWhere } from '../../support/capability.ts';
import { faultyMissing } from './faulty-disk.ts';
import { createWithHangingDisks, type HangingDisks } from './hanging-disks.ts';

const timeoutMs = 60_000;

describeWhere('a member with a hanging disk', faultyMissing(), () => {
  let disks: HangingDisks;
  let clients: Client[] = [];

  /** A client that starts at this member, and knows all others. */
  async function clientAt(id: number, followLeader = false): Promise<Client> {
    const { cluster } = disks;
    const addresses = new Set([cluster.member(id), ...cluster.members].map(({ apiAddress }) => apiAddress));
    const client = await connect([...addresses], { followLeader, timeoutMs });
    clients.push(client);
    return client;
  }

  async function probe(id: number, path: string): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${disks.cluster.member(id).metricsPort}${path}`);
    return `${response.status} ${await response.text()}`;
  }

  beforeAll(async () => {
    disks = await createWithHangingDisks();
    for (const { id } of disks.cluster.members) disks.cluster.startMember(id);
    await disks.cluster.ready();
  });
  afterEach(async () => {
    for (const { id } of disks.cluster.members) disks.release(id);
    await Promise.all(clients.map((client) => client.close()));
    clients = [];
  });
  afterAll(() => disks?.cluster.close());

  test.each([
    ['whole disk', 'leader'],
    ['log sync', 'leader'],
    ['state commit', 'leader'],
    ['checkpoint', 'leader'],
    ['log sync', 'follower'],
    ['log write', 'follower'],
  ] as const)(
    'while the %s of a %s hangs, it is alive but not ready, and its writes, reads and watches continue elsewhere',
    async (hang, role) => {
      const name = `${role}/${hang.replace(' ', '-')}`;
      const admin = await clientAt(1);
      let leaderId = 0;
      await until(async () => (leaderId = (await admin.cluster.status()).leaderId) !== 0, timeoutMs);
      const id = role === 'leader' ? leaderId : (leaderId % 3) + 1;
      const [writer, reader, watcher] = [await clientAt(id, role === 'leader'), await clientAt(id), await clientAt(id)];
      const write = (value: string) => writer.environments.set(name, { V: value }, { createIfAbsent: true });
      const revisions = [(await write('before')).revision];
      const events = watcher.environments.watch({ name, startRevision: revisions[0]! })[Symbol.asyncIterator]();
      const watched: number[] = [];
      const watchAll = async (): Promise<void> => {
        while (watched.at(-1) !== revisions.at(-1)) {
          const event = await events.next();
          if (event.done === true) throw new Error('the watch has ended');
          if (event.value.kind === 'changes') watched.push(...event.value.changes.map(({ revision }) => revision));
        }
      };
      await watchAll();

      disks.hang(id, hang);
      const [written] = await Promise.all([
        Promise.all([write('a'), write('b')]),
        until(async () => {
          await reader.environments.get(name, { consistency: 'strong' });
          return /^503 .*disk/.test(await probe(id, '/readyz'));
        }, timeoutMs),
      ]);
      revisions.push(...written.map(({ revision }) => revision).toSorted((a, b) => a - b), (await write('after')).revision);
      await watchAll();
      expect(await probe(id, '/livez')).toMatch(/^200/);
      expect(await probe(id, '/metrics')).toContain('env_cli_storage_stalled 1');
      await until(async () => ![0, id].includes((await writer.cluster.status()).leaderId), timeoutMs);

      disks.release(id);
      await disks.cluster.ready();
      const local = await (await clientAt(id)).environments.get(name, { consistency: 'eventual' });
      expect(local.environment.variables[0]?.value).toBe('after');
      // A write that had waited in the member would now appear a second time.
      revisions.push((await write('last')).revision);
      await watchAll();
      expect(watched).toEqual(revisions);
    },
    240_000,
  );
});
