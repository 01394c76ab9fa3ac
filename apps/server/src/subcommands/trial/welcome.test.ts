import { expect, test } from '@jest/globals';

import { trialSettings } from './settings.ts';
import { addressLines } from './welcome.ts';

test('a trial says with its addresses that it is open to all local users', () => {
  expect(addressLines(trialSettings([])!, [1, 2, 3])).toContain('every user of this machine can read and change everything');
});
