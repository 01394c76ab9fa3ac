import { describe } from '@jest/globals';

import { earlierDataTest } from './earlier-data.ts';
import { mirroredFilesTests } from './mirrored-files.ts';
import { packedBuilds, releasedBuilds } from './packed-build.ts';
import { rollingUpgradeTests } from './rolling-upgrade.ts';

const unreleasedBuilds = packedBuilds().filter((build) => !releasedBuilds().includes(build));

describe.each(releasedBuilds().slice(0, -1))('a rolling upgrade from the released build %s under load', (build) => {
  rollingUpgradeTests(build);
});

describe.each(unreleasedBuilds)('data of the packed build %s', (build) => {
  earlierDataTest(build);
});

mirroredFilesTests(releasedBuilds().slice(0, -1));
