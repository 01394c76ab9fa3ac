import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually, until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { filesContaining } from '../kit/folder.ts';
import { userAt } from '../kit/user.ts';
import { hashDifferences, settled } from '../support/equality.ts';
import { LocalFederation } from './federation.ts';
import { read, write } from './values.ts';

const testMsMax = 600_000;
const waitMsMax = 100_000;
let federation: LocalFederation;

beforeAll(async () => {
  federation = await LocalFederation.start({
    regions: ['eu', 'us', 'ap'],
    delayMs: () => 50,
    cluster: (name) => ({ memberCount: name === 'eu' ? 3 : 1 }),
  });
  await federation.client('eu').regions.setPlacement('shared/', { shared: true });
  await federation.settled('shared/', 'eu');
}, testMsMax);
afterEach(() => assert.equal(federation.faults().join('\n'), ''));
afterAll(() => federation.close());

/** The value of an environment in a region, and then its lost values. */
async function keptIn(region: string, name: string): Promise<string[]> {
  const client = federation.client(region);
  const lost: string[] = [];
  for await (const conflict of client.regions.conflicts.list({ prefix: name }))
    lost.push((await client.regions.conflicts.get(conflict, { view: 'full' })).variables[0]!.after!.value!);
  return [(await read(client, name))!, ...lost.toSorted()];
}

/** Waits until each region has exactly these values, and all have the same winner. */
async function merged(name: string, values: readonly string[]): Promise<void> {
  const look = async (): Promise<boolean> => {
    const [first, ...others] = await Promise.all(federation.names.map((region) => keptIn(region, name)));
    expect([first!.toSorted(), ...others]).toEqual([values.toSorted(), first, first]);
    return true;
  };
  await eventually(`the regions have merged ${name}`, look, waitMsMax);
}

test(
  'after cuts and kills, each acknowledged write is the value, was replaced by a write that had seen it, or is a conflict',
  async () => {
    const names = Array.from({ length: 8 }, (_, at) => `shared/load-${at}`);
    for (const [round, killed] of federation.names.entries()) {
      // Without connections, a write has seen exactly the earlier rounds and the writes of its own region.
      federation.cut('us');
      federation.cut('ap');
      const last = new Map(names.map((name) => [name, new Map<string, string>()]));
      const writeAll = async (region: string, at: number): Promise<void> => {
        for (let count = 0; count < 40; count++) {
          const [name, value] = [names[count % (names.length - 2 * at)]!, `planted-${round}-${region}-${count}`];
          await federation.client(region).environments.set(name, { X: { value, secret: true } }, { createIfAbsent: true });
          last.get(name)!.set(region, value);
        }
      };
      const crash = async (): Promise<void> => {
        await federation.killLeader(killed);
        await federation.restart(killed);
      };
      await Promise.all([...federation.names.map(writeAll), crash()]);
      federation.heal();
      await crash();
      for (const [name, values] of last) await merged(name, [...values.values()]);
    }
    expect(hashDifferences(await settled(federation.cluster('eu')))).toEqual([]);
    expect(filesContaining(federation.directory, 'shared/load-0')).not.toEqual([]);
    expect(filesContaining(federation.directory, 'planted-')).toEqual([]);
  },
  testMsMax,
);

test(
  'a watch, a live environment and a mirror follow the writes of other regions',
  async () => {
    const [us, ap] = [federation.client('us'), federation.client('ap')];
    const target = join(federation.directory, 'target');
    const create = `mirror create near --file ${target} --format json --prefix shared/seen/`;
    (await userAt(federation.cluster('ap').addresses).spawn(create).result()).expecting(0, create);
    await write(ap, 'shared/seen/a', 'first');
    await merged('shared/seen/a', ['first']);
    const live = await ap.live('shared/seen/a').ready;
    const watch = ap.environments.watch({ prefix: 'shared/seen/' });
    await watch.started;
    const { revision } = await us.environments.write({
      operations: ['a', 'b'].map((name) => ({
        kind: 'set',
        environment: `shared/seen/${name}`,
        variables: { X: 'second' },
        createIfAbsent: true,
      })),
    });
    const change = { origin: { region: 'us', revision }, variables: [{ after: { value: 'second' } }] };
    expect((await watch.next()).value).toMatchObject({ changes: [change, change] });
    await watch.return();
    await until(() => live.get('X') === 'second', waitMsMax);
    await ap.mirrors.wait({ timeoutMs: waitMsMax });
    expect(readFileSync(join(target, 'shared/seen/b.json'), 'utf8')).toContain('second');
  },
  testMsMax,
);
