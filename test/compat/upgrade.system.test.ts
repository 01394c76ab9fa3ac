import { readFileSync } from 'node:fs';

import { describe, expect, test } from '@jest/globals';

import { earlierDataTest } from './earlier-data.ts';
import { packedBuilds, readBuild, releasedBuilds } from './packed-build.ts';
import { rollingUpgradeTests } from './rolling-upgrade.ts';

// older-builds.long.test.ts has the other builds.
describe.each(releasedBuilds().slice(-1))('a rolling upgrade from the released build %s under load', (build) => {
  rollingUpgradeTests(build);
});

test.each(packedBuilds())('the packed build %s contains its commit, and test/compat/README.md lists it', (build) => {
  expect(readBuild(build)).toMatchObject({ name: build, commit: expect.stringMatching(/^[0-9a-f]{40}$/) });
  expect(readFileSync(new URL('README.md', import.meta.url), 'utf8')).toContain(`\`${build}\``);
});

describe.each(releasedBuilds())('data of the packed build %s', (build) => {
  earlierDataTest(build);
});
