import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';
import { type CpuProfile, threadTime, type Window } from './cpu-profile.ts';
import { nowUs, profileFlags, threadProfiles } from './member-profiles.ts';

const directory = useFolder();
const { client, processes } = await useCluster({ needs: 'speed', nodeFlags: () => profileFlags(directory) });
await client.ready();
const fromUs = nowUs();
for (let n = 0; n < 50; n++) await client.environments.set('profiled', { N: String(n) }, { createIfAbsent: true });
const window: Window = { fromUs, toUs: nowUs() };
await client.close();
await processes.end(1, 'SIGTERM');

test('each thread of a member has a profile of the load, also beside an earlier profile', () => {
  const earlier: CpuProfile = { startTime: 0, nodes: [], samples: [1, 1], timeDeltas: [0, 500] };
  writeFileSync(join(directory, 'CPU.0.cpuprofile'), JSON.stringify(earlier));
  const busy = threadProfiles(directory, window).filter(({ profile }) => threadTime(profile, window).functions.length > 0);
  expect(busy.map(({ thread }) => thread)).toEqual(['API', 'consensus', 'apply']);
});

test('a profile without samples of the load is an error', () => {
  expect(() => threadProfiles(directory, { fromUs: nowUs(), toUs: Infinity })).toThrow('samples of the API thread');
});
