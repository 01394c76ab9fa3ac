import { type Operation, rejoin } from '@env-cli/federation';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { PlacedRegions } from '../../../apps/server/src/testing/placed-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

let regions: PlacedRegions;
let operated: OperatedRegions;

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us']);
  operated = new OperatedRegions(regions.all);
  await regions.place('p/');
  await regions.set('us', 'p/a', '0');
});
afterAll(() => regions.close());

/** Restores `eu` to its state before a write, and starts a rejoin. `meanwhile` runs before the region takes its home back. */
async function rejoinAfter(value: string, meanwhile: (operation: Operation, id: number) => Promise<void>): Promise<void> {
  const backup = regions.all.get('eu').member.tables.clone();
  await regions.set('eu', 'p/a', value);
  await regions.value('us', 'p/a');
  await regions.all.restore('eu', backup);
  const { operation } = regions.all.get('eu');
  let isFirst = true;
  const propose: Operation['propose'] = async (body) => {
    if (body.kind === 'change-regions' && body.event.kind === 'take-home' && isFirst) {
      isFirst = false;
      await meanwhile(operation, body.event.id);
    }
    return await operation.propose(body);
  };
  await rejoin({ ...operation, propose }, { alone: false });
}

test('a rejoin succeeds although the leader begins a fill at the same time', async () => {
  await rejoinAfter('1', ({ local }, id) => local.change({ kind: 'repair', id, range: { after: '', upTo: null } }));
  expect(await regions.value('eu', 'p/a')).toBe('1');
  await regions.all
    .get('us')
    .until(({ placements, regions: known }) => known.some(({ number }) => number === placements[0]!.tenure.home));
});

test('after an interrupted rejoin, writes and the alarm propose the rejoin, which then has the newest write', async () => {
  await expect(rejoinAfter('2', () => Promise.reject(new Error('interrupted')))).rejects.toThrow('interrupted');
  for (const region of ['eu', 'us']) {
    expect(await operated.commandOfAlarm(region, 'no-home')).toBe('region rejoin');
    await expect(regions.set(region, 'p/a', 'refused')).rejects.toThrow('Run `env-cli region rejoin` in the region eu');
  }
  await operated.run('eu', 'region rejoin');
  expect(await regions.value('eu', 'p/a')).toBe('2');
});

test('a rejoin with --alone names the regions whose newer writes become conflicts', async () => {
  await regions.all.restore('eu', regions.all.get('eu').member.tables.clone());
  regions.all.cut('us');
  expect(await operated.run('eu', 'region rejoin --alone')).toContain('Warning: us did not respond, and can have newer writes');
});
