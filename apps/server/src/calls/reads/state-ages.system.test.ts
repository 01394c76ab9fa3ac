import { afterEach, expect, jest, test } from '@jest/globals';

import type { Member, ReadNeed } from '../../member/member.ts';
import { StateAges } from './state-ages.ts';

afterEach(() => void jest.useRealTimers());

test('a member confirms its state without ending the transaction of writes, unless the confirmation is overdue', async () => {
  jest.useFakeTimers();
  const skips: unknown[] = [];
  let responds = true;
  const read = ({ skipsStaged }: ReadNeed): Promise<void> => {
    skips.push(skipsStaged);
    return responds ? Promise.resolve() : Promise.reject(new Error('no leader'));
  };
  const ages = new StateAges({ read, identity: { memberId: 1 } } as unknown as Member).start(() => undefined);
  await jest.advanceTimersByTimeAsync(4_000);
  expect(skips.splice(0)).toEqual([false, true, true]);
  responds = false;
  await jest.advanceTimersByTimeAsync(5_000);
  ages.stop();
  expect(skips).toEqual([true, true, false, false]);
});
