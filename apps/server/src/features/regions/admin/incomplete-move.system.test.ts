import { Regions } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { PlacedRegions } from '../../../testing/placed-regions.ts';

test('the response to a forced move names the older environments of an accepted copy', async () => {
  const regions = await PlacedRegions.start(['eu', 'us']);
  try {
    await regions.place('p/');
    await regions.holdInFill('us', 'p/', 'p/m');
    regions.all.cut('eu');
    const request = { prefix: 'p/', to: 'us', forceReason: 'lost', acceptIncomplete: true };
    expect(await regions.all.get('us').client.call(Regions, 'movePlacement', request, { deadlineMs: 30_000 })).toMatchObject({
      placement: { home: 'us' },
      gaps: ['the environments after p/m can be older than the others'],
    });
  } finally {
    await regions.close();
  }
});
