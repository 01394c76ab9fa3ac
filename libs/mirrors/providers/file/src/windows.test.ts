import { expect, test } from '@jest/globals';

import { asPlatform } from '../../../../../test/support/platform.ts';
import { targetErrorOf } from './failure.ts';
import { nameProblem } from './names.ts';

const refused = (): string[] =>
  ['aux/dev', 'shop/nul.old', 'shop./dev', 'console/com10'].filter((name) => nameProblem(name, '.env') !== null);

test('a mirror refuses the names of devices only on Windows', async () => {
  expect(await asPlatform('win32', refused)).toEqual(['aux/dev', 'shop/nul.old', 'shop./dev']);
  expect(await asPlatform('linux', refused)).toEqual([]);
});

test('on Windows, a file that stays open is a temporary failure of the mirror', async () => {
  expect(await asPlatform('win32', () => targetErrorOf({ code: 'EPERM' }, 'writing'))).toMatchObject({
    class: 'unavailable',
  });
});
