import { rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';

import { compiledBuild } from './build.ts';
import { threadTime, type Window } from './cpu-profile.ts';
import { flameGraph, flameOf } from './flame-graph.ts';
import type { Load } from './load.ts';
import { nowUs, profileFlags, type ThreadProfile, threadProfiles } from './member-profiles.ts';
import { startOurs } from './our-cluster.ts';
import { ourSystem } from './plain-systems.ts';
import { startProduction } from './production-ours.ts';
import { figure, textTable } from './text-table.ts';
import { ownerOf, sourceLocation } from './source-location.ts';
import { warmUp } from './turns.ts';
import type { UnaryGenerator } from './unary-load.ts';
import type { OurRun, Times } from './workloads.ts';

const hottestCount = 10;
const ownersCount = 9;

/**
 * Runs one load on profiled members. Returns the functions that need the most time, for each thread of the leader and of one
 * follower.
 */
export async function profileOf(
  run: OurRun,
  times: Times,
  directories: { readonly data: string; readonly profiles: string },
  generator: UnaryGenerator | null,
): Promise<string> {
  const directory = resolve(directories.profiles, run.id.replaceAll(/,? /g, '-'));
  rmSync(directory, { recursive: true, force: true });
  const of = (memberId: number): string => join(directory, `member-${memberId}`);
  const nodeFlags = (id: number): string[] => profileFlags(of(id));
  const build = compiledBuild();
  const system = await (run.against === 'vault' && generator !== null
    ? startProduction(build, generator, nodeFlags)
    : startOurs(directories.data, nodeFlags, {}, build).then((ours) => ({ ...ours, ...ourSystem(ours, generator) })));
  const { cluster, leaderId } = system;
  const followerId = cluster.members.find(({ id }) => id !== leaderId)!.id;
  let load: Load | null = null;
  try {
    load = await system.open(run);
    if (load === null) throw new Error(`${run.id} needs Go`);
    await warmUp(load, times.warmMs);
    const fromUs = nowUs();
    const { ratePerSecond, p50Ms, p99Ms, cpu, cost, failures, firstFailure } = await load.measure(times.measureMs);
    const window = { fromUs, toUs: nowUs() };
    if (failures > 0) throw new Error(`${failures} calls failed, the first with: ${firstFailure}`);
    await load.close();
    // Node.js writes the profile when the process exits by itself.
    await Promise.all(cluster.members.map(({ id }) => cluster.end(id, 'SIGTERM')));
    const figures =
      `${run.id}, profiled: ${figure(ratePerSecond)} per second, p50 ${figure(p50Ms)} ms, p99 ${figure(p99Ms)} ms; ` +
      `members ${figure(cost?.cpuSeconds)} µs each; cores: members ${figure(cpu?.members)}, clients ${figure(cpu?.clients)}, others ${figure(cpu?.others)}`;
    const leader = threadProfiles(of(leaderId), window);
    const follower = threadProfiles(of(followerId), window);
    const flames = join(directory, 'leader.svg');
    writeFileSync(flames, flamesOf(leader, window));
    return [
      figures,
      `flame graph of the leader: ${relative(process.cwd(), flames)}`,
      `\nleader (member ${leaderId})`,
      ...leader.map((one) => formatThread(one, window)),
      `\nfollower (member ${followerId})`,
      ...follower.map((one) => formatThread(one, window)),
    ].join('\n');
  } finally {
    await load?.close();
    await system.close();
  }
}

function flamesOf(profiles: readonly ThreadProfile[], window: Window): string {
  const flames = profiles.map(({ thread, profile }) => {
    const { windowUs, idleUs } = threadTime(profile, window);
    const title = `${thread} thread: busy ${(((windowUs - idleUs) / windowUs) * 100).toFixed(1)} % of the time`;
    return { title, root: flameOf(profile, window) };
  });
  return flameGraph(flames, ({ url, lineNumber, columnNumber }) => {
    const location = sourceLocation({ url, line: lineNumber, column: columnNumber });
    return { location, owner: ownerOf(location) };
  });
}

function formatThread({ thread, profile }: ThreadProfile, window: Window): string {
  const { windowUs, idleUs, functions } = threadTime(profile, window);
  const share = (us: number): string => `${((us / windowUs) * 100).toFixed(1)} %`;
  const rows = functions.slice(0, hottestCount).map((one) => [`${one.name}  ${sourceLocation(one)}`, share(one.selfUs)]);
  const byOwner = new Map<string, number>();
  for (const one of functions) {
    const owner = one.name.startsWith('(') && one.url === '' ? one.name : ownerOf(sourceLocation(one));
    byOwner.set(owner, (byOwner.get(owner) ?? 0) + one.selfUs);
  }
  const owners = [...byOwner]
    .toSorted((a, b) => b[1] - a[1])
    .slice(0, ownersCount)
    .map(([owner, us]) => `${owner} ${share(us)}`);
  return `\n${textTable([`${thread} thread: busy ${share(windowUs - idleUs)} of the time`, 'self'], rows)}\nby owner: ${owners.join(', ')}`;
}
