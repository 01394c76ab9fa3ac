import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { type CpuProfile, threadOf, threadTime, type Window } from './cpu-profile.ts';

const samplingUs = 500;
const threads = ['API', 'consensus', 'apply'] as const;

export interface ThreadProfile {
  readonly thread: (typeof threads)[number];
  readonly profile: CpuProfile;
}

/** Creates `directory`, and returns the options of Node.js with which each thread writes its profile there when it ends. */
export function profileFlags(directory: string): string[] {
  mkdirSync(directory, { recursive: true });
  return ['--cpu-prof', `--cpu-prof-dir=${directory}`, `--cpu-prof-interval=${samplingUs}`];
}

export function nowUs(): number {
  return Number(process.hrtime.bigint() / 1000n);
}

/** Returns the profile of each thread of a member that has exited. Throws if a thread has no samples in the window. */
export function threadProfiles(directory: string, window: Window): ThreadProfile[] {
  const profiles = readdirSync(directory)
    .filter((name) => name.endsWith('.cpuprofile'))
    .map((name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as CpuProfile)
    .filter((profile) => threadTime(profile, window).windowUs > 0);
  return threads.map((thread) => {
    const profile = profiles.find((candidate) => threadOf(candidate) === thread);
    if (profile === undefined) throw new Error(`no profile in ${directory} has samples of the ${thread} thread during the load`);
    return { thread, profile };
  });
}
