import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { eventually, until } from '@env-cli/support/testing';
import { Consistency, Environments, Regions, View } from '@env-cli/wire';

import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const names = ['eu', 'us', 'ap'];
const regions = await TestRegions.federated(names, () => ({ options: { 'distributed.gossip_interval': 500 } }));
const cli = new OperatedRegions(regions);

/** The variables as `NAME=value`, with `!` after a secret. Null if the environment does not exist. */
async function valuesIn(region: string, name: string): Promise<string | null> {
  const { environments } = await regions
    .get(region)
    .client.call(Environments, 'batchGet', { names: [name], options: { view: View.FULL } });
  return environments[0]?.variables.map((each) => `${each.name}=${each.value}${each.secret ? '!' : ''}`).join(' ') ?? null;
}

/** Waits until all regions have these values, and conflicts with these origins and variables. */
async function expectMerged(name: string, values: string | null, conflicts: readonly string[] = []): Promise<void> {
  for (const region of names) {
    await eventually(`${region} has merged ${name}`, async () => {
      const listed = await regions.get(region).client.call(Regions, 'listConflicts', { prefix: name });
      const lost = listed.conflicts.map(({ origin, variables }) => `${origin}:${variables.join()}`).toSorted();
      expect([await valuesIn(region, name), lost]).toEqual([values, conflicts]);
      return true;
    });
  }
}

/** Creates an environment in all regions, and runs commands in this order while `us` is cut off. */
async function duringCut(name: string, ...commands: readonly (readonly [region: string, command: string])[]): Promise<void> {
  await cli.run('eu', `set ${name} A=0 B=0 --create`);
  await expectMerged(name, 'A=0 B=0');
  regions.cut('us');
  for (const [region, command] of commands) await cli.run(region, command);
  regions.heal();
}

beforeAll(async () => {
  await cli.run('eu', 'set flags/older KEY=hidden-older --secret --create');
  await cli.run('eu', 'placement set flags/ --shared');
  await cli.run('us', 'placement set pairs/ --shared --merge environment');
});
afterEach(() => regions.heal());
afterAll(() => regions.close());

test('a shared placement has the earlier environments in all regions, and its list and status name it', async () => {
  expect(await valuesIn('ap', 'flags/older')).toBe('KEY=hidden-older!');
  expect(await cli.run('ap', 'placement list')).toMatch(/flags\/ eu .* by variable\n.*pairs\/ us .* by environment/);
  expect(await cli.run('ap', 'region status')).toMatch(/flags\/ eu shared eu:\d+ the home/);
});

test('writes on both sides of a cut are merged, and taking one lost value leaves the other conflicts open', async () => {
  await duringCut(
    'flags/both',
    ['us', 'set flags/both A=us C=us'],
    ['us', 'unset flags/both B'],
    ['eu', 'set flags/both A=eu B=eu'],
  );
  await expectMerged('flags/both', 'A=eu B=eu C=us', ['us:A', 'us:B']);
  const id = /^(\S+) write us .* A$/m.exec(await cli.run('ap', await cli.commandOfAlarm('ap', 'conflicts')))![1]!;
  expect(await cli.run('ap', `conflicts show ${id}`)).toMatch(/A.*eu[^]*us/);
  await cli.run('ap', `conflicts take ${id} --reason better`);
  await expectMerged('flags/both', 'A=us B=eu C=us', ['us:B']);
  expect(await cli.run('eu', 'history flags/both')).toMatch(/ap:\d+[^]*better/);
  await cli.run('us', 'conflicts dismiss flags/both --yes');
  await expectMerged('flags/both', 'A=us B=eu C=us');
});

test('a write of the present value counts during a cut, and equal writes are no conflict', async () => {
  await duringCut('flags/same', ['us', 'set flags/same A=1 B=1'], ['eu', 'set flags/same B=1'], ['eu', 'set flags/same A=0']);
  await expectMerged('flags/same', 'A=0 B=1', ['us:A']);
});

test('a concurrent plain write does not unmask a secret, also after the conflict is dismissed', async () => {
  await duringCut(
    'flags/mask',
    ['us', 'set flags/mask A=hidden-lost --secret'],
    ['eu', 'set flags/mask A=hidden-won --no-secret'],
  );
  await expectMerged('flags/mask', 'A=hidden-won! B=0', ['us:A']);
  expect(await cli.run('ap', 'conflicts show flags/mask')).not.toContain('hidden');
  expect(await cli.run('ap', 'conflicts show flags/mask --reveal')).toContain('hidden-lost');
  const rows = names.flatMap((name) => regions.get(name).member.tables.range('shared', { limit: 1_000 }));
  expect(Buffer.concat(rows.map(({ value }) => value)).includes('hidden-lost')).toBe(false);
  await cli.run('ap', 'conflicts dismiss flags/mask --yes');
  await expectMerged('flags/mask', 'A=hidden-won! B=0');
});

test('a deleted environment stays deleted, and a concurrent write to it is a conflict', async () => {
  await duringCut('flags/gone', ['eu', 'delete flags/gone'], ['us', 'set flags/gone A=late'], ['us', 'set flags/gone C=late']);
  await expectMerged('flags/gone', null, ['us:A', 'us:C']);
  await cli.run('eu', `conflicts take ${/flags\/gone@\d+/.exec(await cli.run('eu', 'conflicts list'))![0]}`);
  await expectMerged('flags/gone', 'A=late C=late');
});

test('a merge by environment never mixes two writes', async () => {
  await duringCut('pairs/db', ['us', 'set pairs/db A=us'], ['eu', 'set pairs/db B=eu C=eu']);
  await expectMerged('pairs/db', 'A=0 B=eu C=eu', ['us:A,B,C']);
  await cli.run('ap', 'conflicts take pairs/db');
  await expectMerged('pairs/db', 'A=us B=0');
});

test('a conflict masks a variable that was marked as secret and then removed', async () => {
  await cli.run('eu', 'set pairs/marked PARTNER=hidden-marked --create');
  await expectMerged('pairs/marked', 'PARTNER=hidden-marked');
  regions.cut('us');
  await cli.run('us', 'set pairs/marked A=1');
  await cli.run('eu', 'mark pairs/marked PARTNER --secret');
  await cli.run('eu', 'unset pairs/marked PARTNER');
  regions.heal();
  await expectMerged('pairs/marked', '', ['us:A,PARTNER']);
  expect(await cli.run('eu', 'conflicts show pairs/marked')).not.toContain('hidden');
});

test('a read with the token of another region waits for its writes', async () => {
  regions.cut('us');
  await cli.run('us', 'set flags/token A=1 --create');
  const { header } = await regions.get('us').client.call(Environments, 'get', { name: 'flags/token' });
  const request = { name: 'flags/token', options: { consistency: Consistency.READ_YOUR_WRITES, token: header!.token } };
  const { client } = regions.get('eu');
  await expect(client.call(Environments, 'get', request, { deadlineMs: 4_000 })).rejects.toThrow('have not arrived');
  regions.heal();
  expect(
    (await eventually('the write arrives', () => client.call(Environments, 'get', request))).environment!.variables,
  ).toHaveLength(1);
});

test('writes pass a broken connection through a third region, and the status tells it from a lost region', async () => {
  const healthOfUs = async (): Promise<unknown> => (await cli.status('eu')).regions.find(({ name }) => name === 'us')!.health;
  regions.network.cut('eu', 'us');
  await cli.run('us', 'set flags/around A=1 --create');
  const { header } = await regions.get('us').client.call(Environments, 'get', { name: 'flags/around' });
  const options = { consistency: Consistency.READ_YOUR_WRITES, token: header!.token };
  await eventually('eu serves the token of us', () =>
    regions.get('eu').client.call(Environments, 'get', { name: 'flags/around', options }),
  );
  await until(async () => /connection-broken: other regions hear us/.test(await cli.run('eu', 'region status')));
  regions.cut('us');
  await until(async () => (await healthOfUs()) === 'lost');
  expect((await cli.metrics('eu'))['region_phi{region="us"}']).toBeGreaterThan(0);
  expect(await cli.run('eu', 'placement list')).toContain('pairs/ us');
  regions.heal();
  await until(async () => (await healthOfUs()) === 'healthy');
  expect(regions.get('eu').region.local.ports.gossipIntervalMs).toBe(500);
});

const tooMany = Array.from({ length: 257 }, (_, at) => `V${at}=1`).join(' ');

test.each([
  ['another merge', 'placement set flags/ --shared --merge environment', 'merges by variable, and this cannot change'],
  ['a merge alone', 'placement set other/ --merge environment', '--merge needs --shared'],
  ['a delay', 'placement set flags/ --follow-after ap=1m', 'cannot follow with a delay'],
  ['too many variables', `set flags/large ${tooMany} --create`, 'sharedVariablesMax'],
  ['too many bytes', `set flags/large A=${'x'.repeat(130 * 1024)} --create`, 'sharedBytesMax'],
])('a shared placement refuses %s', async (_what, command, message) => {
  await expect(cli.run('eu', command).catch((error: Error) => error.message.slice(command.length))).resolves.toContain(message);
  expect(await valuesIn('eu', 'flags/large')).toBeNull();
});

test('a large environment, or an existing placement, cannot become shared', async () => {
  await cli.run('eu', `set large/a ${tooMany} --create`);
  await expect(cli.run('eu', 'placement set large/ --shared')).rejects.toThrow('large/a exceeds the 256 variables');
  await cli.run('eu', 'placement set large/');
  await expect(cli.run('eu', 'placement set large/ --shared')).rejects.toThrow('is not shared');
});

test('a region that is excluded during a cut lists its last writes, and then forwards to the home', async () => {
  await cli.run('eu', 'placement move pairs/ --to eu');
  await duringCut('pairs/left', ['us', 'set pairs/left A=unsent'], ['eu', 'placement set pairs/ --copies none --no-wait']);
  await regions.get('us').until(({ holdings }) => [...holdings.values()].some(({ kind }) => kind === 'remote'));
  await cli.run('us', 'conflicts take pairs/left');
  expect(await valuesIn('eu', 'pairs/left')).toBe('A=unsent B=0');
});

test('the home of a removed placement keeps the environments and the open conflicts', async () => {
  await cli.run('eu', 'placement remove flags/ --yes');
  await regions.get('eu').until(({ holdings }) => [...holdings.values()].some(({ kind }) => kind === 'ended'));
  await cli.run('eu', 'conflicts take flags/same');
  expect(await valuesIn('eu', 'flags/same')).toBe('A=1 B=1');
});
