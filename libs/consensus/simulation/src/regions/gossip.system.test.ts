import { expect, test } from '@jest/globals';
import { runGossip } from '@env-cli/federation';
import { GossipCluster, type RegionHealth } from '@env-cli/regions';

import { Scheduler } from './scheduler.ts';
import { gossipIntervalMs, World } from './world.ts';

/** Members that only gossip, over connections with jitter. A paused one handles its timers and messages when it continues. */
class Gossipers {
  readonly scheduler: Scheduler;
  readonly members: readonly GossipCluster[];
  readonly pausedUntilMs: number[];

  constructor(count: number, seed: number) {
    this.scheduler = new Scheduler(seed);
    this.members = Array.from({ length: count }, () => new GossipCluster(gossipIntervalMs));
    this.pausedUntilMs = this.members.map(() => 0);
    for (const own of this.members.keys()) this.#at(own, this.scheduler.random.below(gossipIntervalMs), () => this.#round(own));
  }

  /** What the other members believe about a region. */
  statesOf(region: number): (RegionHealth['state'] | undefined)[] {
    return this.members.toSpliced(region, 1).map((member) => member.healthOf(region, this.scheduler.nowMs)?.state);
  }

  pass(ms: number): Promise<void> {
    return this.scheduler.run(this.scheduler.sleep(ms));
  }

  #round(own: number): void {
    const { scheduler, members } = this;
    const { random, nowMs: askedMs } = scheduler;
    const others = [...members.keys()].toSpliced(own, 1);
    const delayMs = (): number => random.between(50, random.chance(0.02) ? 600 : 200);
    members[own]!.beginRound(others, askedMs);
    for (const other of others) {
      this.#at(other, delayMs(), () => {
        const gossip = members[other]!.gossip(scheduler.nowMs, scheduler.nowMs);
        this.#at(own, delayMs(), () =>
          members[own]!.receive(other, gossip, { askedMs, nowMs: scheduler.nowMs, wallMs: scheduler.nowMs }),
        );
      });
    }
    this.#at(own, gossipIntervalMs, () => this.#round(own));
  }

  #at(member: number, delayMs: number, run: () => void): void {
    this.scheduler.after(delayMs, () => {
      const leftMs = this.pausedUntilMs[member]! - this.scheduler.nowMs;
      if (leftMs <= 0) run();
      else if (leftMs < Infinity) this.#at(member, leftMs, run);
    });
  }
}

test.each([2, 3, 6])(
  '%i regions suspect none in an hour of jitter and pauses, and then a lost one within 3 intervals',
  async (count) => {
    const all = new Gossipers(count, count);
    const { scheduler, pausedUntilMs } = all;
    const states = new Set<string | undefined>();
    await all.pass(gossipIntervalMs);
    for (let second = 0; second < 3_600; second++) {
      if (second % 60 === 0) pausedUntilMs[scheduler.random.below(count)] = scheduler.nowMs + scheduler.random.below(4_000);
      await all.pass(1_000);
      for (const region of all.members.keys()) for (const state of all.statesOf(region)) states.add(state);
    }
    expect([...states]).toEqual(['healthy']);
    pausedUntilMs[0] = Infinity;
    await all.pass(3 * gossipIntervalMs);
    expect(new Set(all.statesOf(0))).toEqual(new Set([count === 2 ? 'unreachable' : 'lost']));
  },
);

test('a member suspects no region after a long pause of its own, and is healthy again for the others', async () => {
  const all = new Gossipers(3, 1);
  await all.pass(60_000);
  all.pausedUntilMs[0] = 180_000;
  await all.pass(119_000);
  expect(all.statesOf(0)).toEqual(['lost', 'lost']);
  for (let left = 600; left > 0; left--) {
    expect(all.statesOf(1)).toEqual(['healthy', 'healthy']);
    await all.pass(50);
  }
  expect(all.statesOf(0)).toEqual(['healthy', 'healthy']);
});

test('a member that is late in each round still suspects a lost region', async () => {
  const all = new Gossipers(3, 1);
  await all.pass(60_000);
  all.pausedUntilMs[0] = Infinity;
  for (let left = 6; left > 0; left--) {
    all.pausedUntilMs[1] = all.scheduler.nowMs + 7_000;
    await all.pass(8_000);
  }
  expect(all.statesOf(0)).toEqual(['lost', 'lost']);
});

test('gossip tells a broken connection from a lost region and from the own isolation, and measures clocks', async () => {
  const world = new World(1);
  const { scheduler, links } = world;
  const healthOf = (region: string, seenFrom: string): RegionHealth | null =>
    world.cluster(seenFrom).first.local.gossip.healthOf(world.cluster(region).federation!.number, scheduler.nowMs);
  const pass = (intervals: number): Promise<void> => scheduler.run(scheduler.sleep(intervals * gossipIntervalMs));
  await scheduler.run(world.federate(['eu', 'us', 'ap']));
  for (const { local } of world.clusters.flatMap(({ first, second }) => [first, second])) {
    scheduler.spawn(runGossip(local, new AbortController().signal));
    await pass(scheduler.random.fraction());
  }
  world.cluster('ap').clockOffsetMs = 60_000;
  await pass(3);
  expect(healthOf('us', 'eu')).toMatchObject({ state: 'healthy', clockOffsetMs: 0 });
  expect(healthOf('ap', 'eu')!.clockOffsetMs).toBeCloseTo(60_000, -3);

  links.isolate('eu', ['us']);
  for (let left = 60; left > 0; left--) {
    await pass(0.1);
    expect(healthOf('us', 'eu')!.state).not.toBe('lost');
  }
  expect([healthOf('us', 'eu')!.state, healthOf('us', 'ap')!.state]).toEqual(['connection-broken', 'healthy']);
  links.isolate('us');
  await pass(4);
  expect([healthOf('us', 'eu'), healthOf('us', 'ap'), healthOf('eu', 'us')].map((health) => health!.state)).toEqual([
    'lost',
    'lost',
    'unreachable',
  ]);
});

test('16 regions learn a new address within one interval, although its region reaches only one of them', async () => {
  const world = new World(1);
  const { scheduler, links } = world;
  const names = Array.from({ length: 16 }, (_, at) => `r${at}`);
  await scheduler.run(world.federate(names));
  links.isolate('r0', names.slice(2));
  links.movedTo.set('r0', 'new.example:7361');
  links.breakCalls(1);
  await scheduler.run(scheduler.sleep(gossipIntervalMs));
  const known = world.clusters.map(({ federation }) => federation!.regions.find(({ name }) => name === 'r0')!.addresses.join());
  expect(new Set(known)).toEqual(new Set(['new.example:7361']));
});
