import { Cluster } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { readOptions } from '../../../base/options/read.ts';
import { LeaderCalls } from '../../../calls/leader-calls.ts';
import type { MemberView } from '../../../member/member.ts';
import { switchAccessOn } from '../../../testing/access-rules.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { TestClient, TestServer } from '../../../testing/test-server.ts';
import { loadAt } from './member-load.ts';
import { ReaderAdvice, sampleIntervalMs } from './reader-advice.ts';

const alone = FakeMember.alone().view();

/** A leader with readers, and with a learner that will become a voter. */
function viewWith(readerCount: number): MemberView {
  const learners = Array.from({ length: readerCount + 1 }, (_, at) => ({
    ...alone.members[0]!,
    memberId: at + 2,
    apiAddress: `learner-${at}`,
    voter: false,
    isJoining: at === 0,
  }));
  return { ...alone, members: [...alone.members, ...learners] };
}

interface Load {
  /** In percent of one core. */
  readonly cpu: number;
  readonly memory?: number;
  readonly minutes: number;
  readonly silent?: string;
}

async function adviceAfter(
  line: string,
  { cpu, memory = 10, minutes, silent }: Load,
  view = () => viewWith(4),
): Promise<ReaderAdvice> {
  const { values } = readOptions({ args: ['--config=file'], env: {}, readFile: () => `[autoscaling]\nenabled = true\n${line}` });
  let nowMs = 0;
  const advice = new ReaderAdvice({ view }, values, async (address) =>
    address === silent ? null : { cpuSeconds: (nowMs * cpu) / 100_000, memoryShare: memory / 100 },
  );
  for (; nowMs <= minutes * 60_000; nowMs += sampleIntervalMs) await advice.sample(nowMs);
  return advice;
}

test.each<[string, Load, number]>([
  ['', { cpu: 70, minutes: 11 }, 4],
  ['', { cpu: 100, minutes: 2 }, 6],
  ['max_replicas = 5', { cpu: 100, minutes: 2 }, 5],
  ['target_cpu_utilization = 62.5', { cpu: 100, minutes: 2 }, 7],
  ['scale_up_cooldown = "3m"', { cpu: 100, minutes: 2 }, 4],
  ['', { cpu: 1, memory: 95, minutes: 2 }, 5],
  ['target_memory_utilization = 95.0', { cpu: 1, memory: 95, minutes: 2 }, 4],
  ['', { cpu: 1, minutes: 9 }, 4],
  ['', { cpu: 1, minutes: 11 }, 2],
  ['', { cpu: 1, minutes: 11, silent: 'learner-1' }, 4],
  ['min_replicas = 3', { cpu: 1, minutes: 11 }, 3],
  ['scale_down_cooldown = "1m"', { cpu: 1, minutes: 2 }, 2],
])('with the option %p, four readers with the load %j should become %d', async (line, load, recommended) => {
  expect((await adviceAfter(line, load)).figures()).toEqual({
    autoscaling_readers: 4,
    autoscaling_recommended_readers: recommended,
  });
});

test('the advice ends with another number of readers, and with leadership', async () => {
  let view = viewWith(4);
  const advice = await adviceAfter('', { cpu: 100, minutes: 2 }, () => view);
  view = viewWith(7);
  expect(advice.current()).toEqual({ count: 7, recommended: 7 });
  view = { ...view, role: 'follower' };
  expect(advice.figures()).toEqual({});
});

test('with access control, the leader gets the load of a member, and an anonymous client does not', async () => {
  const leader = FakeMember.alone();
  await switchAccessOn(leader, []);
  const reader = leader.follower(2);
  reader.catchUp();
  const [first, second] = await Promise.all([TestServer.of(leader), TestServer.of(reader)]);
  const client = new TestClient(second.address);
  try {
    await expect(client.call(Cluster, 'load', {})).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
    const load = await loadAt(first.modules.get(LeaderCalls), second.address);
    expect(load?.cpuSeconds).toBeGreaterThan(0);
    expect(load?.memoryShare).toBeGreaterThan(0);
    expect(load?.memoryShare).toBeLessThan(1);
  } finally {
    client.close();
    await Promise.all([first.close(), second.close()]);
  }
});
