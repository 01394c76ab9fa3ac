import { describe } from '@jest/globals';

import { earlierDataTests } from './earlier-data.ts';
import { levelOf, packedBuilds, releasedBuilds } from './packed-build.ts';

const ofTierSystem = [releasedBuilds()[0], releasedBuilds().at(-1)];

describe.each(packedBuilds().filter((build) => !ofTierSystem.includes(build)))('the data of %s', (build) => {
  // A held level must not keep a cluster below the floor.
  earlierDataTests(build, { isHeld: levelOf(build) === 5 });
});
