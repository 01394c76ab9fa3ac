import { expect, test } from '@jest/globals';

import { run } from '../testing/run-program.ts';
import { rollMembers } from './rolling-update.ts';

type Period = readonly [fromMs: number, toMs: number];

/** Three simulated members with a simulated clock. Each command returns at once. */
class Simulation {
  leader = 1;
  readonly restarted: number[] = [];
  readonly outages = new Map<number, readonly Period[]>();
  downCountMax = 0;
  #nowMs = 0;

  /** `effect` returns when the member is down, counted from the command, or the problem of the command. */
  roll(effect: (id: number) => readonly Period[] | string): Promise<void> {
    const ids = [1, 2, 3];
    const isDown = (id: number): boolean =>
      this.outages.get(id)?.some(([from, to]) => from <= this.#nowMs && this.#nowMs < to) ?? false;
    return rollMembers(
      ids,
      {
        survey: async () =>
          ids.map((id) => ({
            memberId: id,
            role: id === this.leader ? 'leader' : 'follower',
            connected: !isDown(id),
            appliedIndex: isDown(id) ? null : 1,
            alarms: [],
          })),
        isDown: async (id) => isDown(id),
        restart: async (id) => {
          this.restarted.push(id);
          const result = effect(id);
          if (typeof result === 'string') return result;
          this.outages.set(
            id,
            result.map(([from, to]) => [this.#nowMs + from, this.#nowMs + to]),
          );
          return null;
        },
        report: async () => undefined,
        pause: async (durationMs) => {
          this.#nowMs += durationMs;
          this.downCountMax = Math.max(this.downCountMax, ids.filter(isDown).length);
        },
        nowMs: () => this.#nowMs,
      },
      { waitMs: 60_000, settleMs: 2000 },
    );
  }
}

test('members that stop long after their command are down one at a time, the leader last', async () => {
  const cluster = new Simulation();
  await cluster.roll(() => [[20_000, 30_000]]);
  expect(cluster).toMatchObject({ restarted: [2, 3, 1], downCountMax: 1 });
});

test('a member that becomes the leader during an update is last', async () => {
  const cluster = new Simulation();
  await cluster.roll(() => {
    cluster.leader = 3;
    return [[0, 500]];
  });
  expect(cluster.restarted).toEqual([2, 1, 3]);
});

test('a member that is down is updated first, and none is updated if two are down', async () => {
  const [one, two] = [new Simulation(), new Simulation()];
  one.outages.set(3, [[0, Infinity]]);
  two.outages.set(3, [[0, Infinity]]).set(2, [[0, Infinity]]);
  await one.roll(() => [[0, 500]]);
  await expect(two.roll(() => [[0, 500]])).rejects.toThrow('member 3 is not connected');
  expect([one.restarted, two.restarted]).toEqual([[3, 2, 1], []]);
});

test.each<[string, readonly Period[] | string, string]>([
  ['a command fails', 'exit code 7', 'member 3: exit code 7'],
  ['a command restarts nothing', [], 'member 3 has not stopped'],
  ['a member does not return', [[0, Infinity]], 'member 3 is not connected'],
  [
    'a member fails soon after its start',
    [
      [0, 500],
      [1500, Infinity],
    ],
    'member 3 is not connected',
  ],
])('an update ends, and names the remaining members, if %s', async (_what, effect, message) => {
  const cluster = new Simulation();
  await expect(cluster.roll((id) => (id === 3 ? effect : [[0, 500]]))).rejects.toThrow(
    new RegExp(`${message}.*--members 1,3. Omit`),
  );
  expect(cluster.restarted).toEqual([2, 3]);
});

test('deploy roll refuses a command that does not name the member', async () => {
  expect(await run(['deploy', 'roll', '--', 'true'])).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('{member}') });
});
