import { featureLevelMin } from '@env-cli/environments';
import { featureLevelMin as floorOfUpdates } from '@env-cli/operating';
import { expect, test } from '@jest/globals';

test('the operator and the command line know the floor of the members', () => {
  expect(floorOfUpdates).toBe(featureLevelMin);
});
