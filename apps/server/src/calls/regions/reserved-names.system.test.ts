import { type PlacementRequest, type Propose, setPlacement } from '@env-cli/federation';
import { afterAll, afterEach, expect, jest, test } from '@jest/globals';

import { PlacedRegions } from '../../testing/placed-regions.ts';

const regions = await PlacedRegions.start(['eu', 'us', 'ap']);
const [eu, us] = [regions.all.get('eu'), regions.all.get('us')];

afterEach(() => {
  jest.restoreAllMocks();
  regions.heal();
});
afterAll(() => regions.close());

/** Creates a placement in eu. `meanwhile` runs after the check for names. */
function place(prefix: string, meanwhile: () => unknown, settings: Partial<PlacementRequest> = {}): Promise<void> {
  const propose: Propose = async (body) => {
    if (body.kind === 'change-regions' && body.event.kind === 'confirm') await meanwhile();
    return eu.operation.propose(body);
  };
  return setPlacement({ ...eu.operation, propose }, { namespace: 'default', prefix, force: false, ...settings });
}

test('an excluded region proposes no write between its check for names and the arrival of the placement', async () => {
  const propose = jest.spyOn(us.member, 'propose');
  await place('stay/', () => regions.all.cut('us'), { stay: ['eu'] });
  await expect(regions.set('us', 'stay/a', '1', {}, 2_000)).rejects.toMatchObject({ reason: 'HOME_UNREACHED' });
  regions.heal();
  await expect(regions.set('us', 'stay/a', '1')).rejects.toMatchObject({ reason: 'NOT_HOME' });
  expect(propose.mock.calls.filter(([{ body }]) => body.kind === 'write')).toEqual([]);
  expect((await us.region.local.federation('any'))!.reservations).toEqual([]);
});

test('a write for reserved names waits for the placement and goes to its home, and other writes do not wait', async () => {
  let write: Promise<unknown> | undefined;
  await place('all/', () => {
    write = regions.set('us', 'all/a', '1');
    return regions.set('us', 'all-other/a', '1');
  });
  await write;
  expect(await regions.value('eu', 'all/a')).toBe('1');
});

test('the names of an abandoned placement are local again', async () => {
  await expect(place('gone/', () => Promise.reject(new Error('interrupted')))).rejects.toThrow('interrupted');
  await regions.set('us', 'gone/a', '1');
  expect(await regions.value('us', 'gone/a')).toBe('1');
});

test('a write that overtakes the reservation makes the placement fail', async () => {
  const propose = us.member.propose.bind(us.member);
  const spy = jest.spyOn(us.member, 'propose').mockImplementation(async (proposal, ...rest) => {
    if (proposal.body.kind === 'change-regions' && proposal.body.event.kind === 'accept-reservation') {
      spy.mockRestore();
      await regions.set('us', 'race/a', '1');
    }
    return propose(proposal, ...rest);
  });
  await expect(place('race/', () => undefined)).rejects.toMatchObject({ code: 'names-exist' });
  await regions.set('us', 'race/a', '2');
});
