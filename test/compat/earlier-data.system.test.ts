import { readFileSync } from 'node:fs';

import { describe, expect, test } from '@jest/globals';

import { earlierDataTests } from './earlier-data.ts';
import { packedBuilds, readBuild, releasedBuilds } from './packed-build.ts';

// earlier-data.long.test.ts has the other builds.
describe.each([releasedBuilds()[0]!, releasedBuilds().at(-1)!])('the data of %s', (build) => {
  earlierDataTests(build);
});

test.each(packedBuilds())('the packed build %s contains its commit, and test/compat/README.md lists it', (build) => {
  expect(readBuild(build)).toMatchObject({ name: build, commit: expect.stringMatching(/^[0-9a-f]{40}$/) });
  expect(readFileSync(new URL('README.md', import.meta.url), 'utf8')).toContain(`\`${build}\``);
});
