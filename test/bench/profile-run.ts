import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';

import { compiledBuild } from './build.ts';
import { threadOf, threadTime, type CpuProfile, type Window } from './cpu-profile.ts';
import { flameGraph, flameOf } from './flame-graph.ts';
import type { Load } from './load.ts';
import { startOurs } from './our-cluster.ts';
import { ourSystem } from './plain-systems.ts';
import { startProduction } from './production-ours.ts';
import { figure, textTable } from './text-table.ts';
import { ownerOf, sourceLocation } from './source-location.ts';
import { warmUp } from './turns.ts';
import type { UnaryGenerator } from './unary-load.ts';
import type { OurRun, Times } from './workloads.ts';

const samplingUs = 500;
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
  const nodeFlags = (id: number): string[] => {
    mkdirSync(of(id), { recursive: true });
    return ['--cpu-prof', `--cpu-prof-dir=${of(id)}`, `--cpu-prof-interval=${samplingUs}`];
  };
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
    const flames = join(directory, 'leader.svg');
    writeFileSync(flames, flamesOf(of(leaderId), window));
    return [
      figures,
      `flame graph of the leader: ${relative(process.cwd(), flames)}`,
      `\nleader (member ${leaderId})`,
      ...threads(of(leaderId), window),
      `\nfollower (member ${followerId})`,
      ...threads(of(followerId), window),
    ].join('\n');
  } finally {
    await load?.close();
    await system.close();
  }
}

function nowUs(): number {
  return Number(process.hrtime.bigint() / 1000n);
}

/** Returns the profiles of a member, by thread. */
function profilesIn(directory: string): { readonly thread: string; readonly profile: CpuProfile | undefined }[] {
  const files = readdirSync(directory).filter((name) => name.endsWith('.cpuprofile'));
  const profiles = files.map((name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as CpuProfile);
  return (['API', 'consensus', 'apply'] as const).map((thread) => ({
    thread,
    profile: profiles.find((candidate) => threadOf(candidate) === thread),
  }));
}

function threads(directory: string, window: Window): string[] {
  return profilesIn(directory).map(({ thread, profile }) =>
    profile === undefined ? `\n${thread}: no profile was written` : formatThread(thread, profile, window),
  );
}

function flamesOf(directory: string, window: Window): string {
  const flames = profilesIn(directory).flatMap(({ thread, profile }) => {
    if (profile === undefined) return [];
    const { windowUs, idleUs } = threadTime(profile, window);
    const title = `${thread} thread: busy ${(((windowUs - idleUs) / windowUs) * 100).toFixed(1)} % of the time`;
    return [{ title, root: flameOf(profile, window) }];
  });
  return flameGraph(flames, ({ url, lineNumber, columnNumber }) => {
    const location = sourceLocation({ url, line: lineNumber, column: columnNumber });
    return { location, owner: ownerOf(location) };
  });
}

function formatThread(thread: string, profile: CpuProfile, window: Window): string {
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
