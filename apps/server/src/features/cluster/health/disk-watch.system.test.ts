import { setImmediate } from 'node:timers/promises';

import { expect, jest, test } from '@jest/globals';

import { diskOperations } from '../../../member/disk/disk-activity.ts';
import { diskSampleMs, MemberDisk } from '../../../member/disk/member-disk.ts';
import { type Member, MemberUnavailable } from '../../../member/member.ts';
import { DiskWatch } from './disk-watch.ts';

/** A leader whose peers report these waits for their disks. Null: the peer does not respond. */
function leaderWith(peerWaitsMs: (number | null)[], transferResult = 'done') {
  const disk = new MemberDisk();
  const members = [0, ...peerWaitsMs].map((_, i) => ({
    memberId: i + 1,
    voter: true,
    apiAddress: `${i - 1}`,
    acknowledgedIndex: i,
  }));
  const seen = { stalls: 0, questions: 0, requests: [] as unknown[], reads: [] as PromiseWithResolvers<void>[] };
  const warn = jest.fn();
  disk.onStalled(() => seen.stalls++);
  const member = {
    disk,
    view: () => ({ memberId: 1, role: seen.requests.length === 0 ? 'leader' : 'follower', members }),
    request: (request: unknown) => {
      seen.requests.push(request);
      return Promise.resolve({ kind: transferResult });
    },
    read: () => {
      seen.reads.push(Promise.withResolvers<void>());
      return seen.reads.at(-1)!.promise;
    },
  } as unknown as Member;
  const watch = new DiskWatch(member, {
    electionMs: 1_000,
    log: { info: () => undefined, warn },
    waitMsAt: (address) => {
      seen.questions++;
      return Promise.resolve(peerWaitsMs[Number(address)] ?? null);
    },
  });
  let nowMs = 0;
  const pass = async (ms: number, stepMs = diskSampleMs): Promise<void> => {
    for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
      watch.check((nowMs += stepMs));
      await setImmediate();
    }
  };
  return { disk, seen, pass, warn };
}

test.each(diskOperations)('a leader whose %s hangs stalls, and transfers leadership to the longest log', async (operation) => {
  const { disk, seen, pass } = leaderWith([0, 0]);
  disk.activity.begin(operation);
  await pass(3_000);
  expect(seen.questions).toBe(0);
  await pass(500);
  expect(seen).toMatchObject({ stalls: 1, requests: [{ kind: 'transfer', to: 3 }] });
});

test('a leader with a hanging disk logs a failed transfer of leadership', async () => {
  const { disk, pass, warn } = leaderWith([0, 0], 'not-transferred');
  disk.activity.begin('log');
  await pass(3_500);
  expect(warn).toHaveBeenLastCalledWith(expect.stringContaining('member 3 did not take leadership'));
});

test.each([
  ['it is the only member', [], 0],
  ['all disks are slow', [4_000, 9_000], 0],
  ['no peer responds', [null, null], 0],
  ['the better disks are no quorum', [0, null], 1],
])('a leader with a hanging disk keeps leadership if %s', async (_why, waitsMs, stalls) => {
  const { disk, seen, pass } = leaderWith(waitsMs);
  disk.activity.begin('log');
  await pass(10_000);
  expect(seen).toMatchObject({ stalls, requests: [] });
});

test('slow syncs, a paused process and a large checkpoint are no hang', async () => {
  const { disk, seen, pass } = leaderWith([0, 0]);
  for (let syncs = 0; syncs < 20; syncs++) {
    disk.activity.begin('log');
    await pass(750);
  }
  await pass(60_000, 60_000);
  disk.activity.end('log');
  disk.activity.begin('checkpoint', 256 * 2 ** 20);
  await pass(18_000);
  expect(seen.questions).toBe(0);
  await pass(3_000);
  expect(disk.isStalled).toBe(true);
});

test('a stalled member resumes only after its disk works and it has caught up', async () => {
  const { disk, seen, pass } = leaderWith([0, 0]);
  disk.activity.begin('log');
  await pass(10_000);
  expect(seen.reads).toHaveLength(0);
  disk.activity.end('log');
  await pass(10_000);
  seen.reads[0]!.reject(new MemberUnavailable('deadline-exceeded', 'late'));
  await pass(1_000);
  expect([disk.isStalled, seen.reads.length]).toEqual([true, 2]);
  seen.reads[1]!.resolve();
  await pass(1_000);
  expect([disk.isStalled, seen.stalls]).toEqual([false, 1]);
});

test('a stalled member resumes when the other disks hang too, but not when its peers stop responding', async () => {
  const waitsMs: (number | null)[] = [0, 0];
  const { disk, pass } = leaderWith(waitsMs);
  disk.activity.begin('checkpoint');
  await pass(4_000);
  waitsMs.fill(null);
  await pass(2_000);
  expect(disk.isStalled).toBe(true);
  waitsMs.fill(4_000);
  await pass(2_000);
  expect(disk.isStalled).toBe(false);
});
