import { describe } from '@jest/globals';

import { earlierDataTests } from './earlier-data.ts';
import { packedBuilds, releasedBuilds } from './packed-build.ts';

const ofTierSystem = [releasedBuilds()[0], releasedBuilds().at(-1)];

describe.each(packedBuilds().filter((build) => !ofTierSystem.includes(build)))('the data of %s', (build) => {
  earlierDataTests(build);
});

describe('the data of level-5-5b21c1f with a held level', () => {
  earlierDataTests('level-5-5b21c1f', { isHeld: true });
});
