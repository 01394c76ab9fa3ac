import { type RotationState, troubleOf } from '@env-cli/rotation';
import { expect, test } from '@jest/globals';

import type { Evidence, Plan, Step } from './plan.ts';
import { type Ports, runRotation, type Stored } from './rotator.ts';
import type { Unreadiness } from './target.ts';

const hourMs = 3_600_000;
const plan: Plan = {
  environment: 'db',
  variables: { user: 'U', password: 'P' },
  users: ['a', 'b'],
  everyMs: 100 * hourMs,
  drainMs: hourMs,
  consumers: [],
};

/** A cluster and a target in memory. Its members know only the reads that a test names for one run. */
class Setting {
  content: Pick<Stored, 'state' | 'published' | 'prepared'> = { state: null, published: null, prepared: null };
  obstacles: string[] = [];
  unready: Unreadiness[] = [];
  readonly enabled = new Set<string>();
  #generation = 0;

  async run(hour: number, known: Partial<Evidence> = {}, connected: readonly string[] = []): Promise<Step> {
    const before = this.content.published;
    const connections = new Map(connected.map((user) => [user, 1]));
    const ports: Ports = {
      target: {
        lock: async () => undefined,
        inspect: async () => ({ generation: this.#generation, enabled: [...this.enabled], connections }),
        login: async () => null,
        prove: async () => this.unready,
        differences: async () => [],
        install: async ({ user }, generation) => void ([this.#generation] = [generation, this.enabled.add(user)]),
        claim: async () => undefined,
        change: async (_step, user) => void this.enabled.delete(user),
        disconnect: async () => [],
        close: async () => undefined,
      },
      read: async () => ({
        ...this.content,
        isUnverified: false,
        check: async () => true,
        write: async ({ state, prepared = this.content.prepared, published }) => {
          this.content = { state, published: published ?? this.content.published, prepared: published ? null : prepared };
          return true;
        },
      }),
      collectEvidence: async () => ({
        waits: [],
        received: [],
        holders: [],
        readers: [],
        ...(this.content.published === before && known),
      }),
      findSplitUses: async () => this.obstacles,
      nowMs: () => hour * hourMs,
      newPassword: () => `password ${this.#generation}`,
      report: async () => undefined,
    };
    return (await runRotation(plan, { kind: 'schedule' }, ports)).step;
  }

  async waits(...given: Parameters<Setting['run']>): Promise<string[]> {
    const step = await this.run(...given);
    return step.kind === 'wait' ? step.waits.map(({ message }) => message) : [step.kind];
  }
}

/** For a rotation that was published at hour 100. */
async function expectLoginUntilDue(setting: Setting): Promise<void> {
  await setting.run(160);
  expect([[...setting.enabled], troubleOf(setting.content.state, 160 * hourMs)?.kind]).toEqual([['a', 'b'], 'waiting']);
  await setting.run(199);
  await setting.run(200);
  expect([...setting.enabled]).toEqual(['b']);
}

async function started(): Promise<Setting> {
  const setting = new Setting();
  await setting.run(0);
  return setting;
}

test.each<[string, Partial<Setting>]>([
  ['between two rotations', {}],
  ['while an obstacle prevents a rotation', { obstacles: ['a dependent'] }],
  ['while a replica lags', { unready: [{ isPassing: true, message: 'a replica' }] }],
  ['while a pooler rejects the next password', { unready: [{ isPassing: false, message: 'a pooler' }] }],
])('a read %s keeps the old login, although the members have forgotten it', async (when, trouble) => {
  const setting = Object.assign(await started(), trouble);
  const hour = when.startsWith('between') ? 50 : 100;
  await setting.run(hour);
  await setting.run(hour, { holders: ['web'] });
  Object.assign(setting, { obstacles: [], unready: [] });
  expect(await setting.waits(100)).toEqual(['web has read only the old password']);
  await expectLoginUntilDue(setting);
});

const many = Array.from({ length: 101 }, (_, at) => `web ${at}`);
const unlisted = 'a program that the state does not list can have the old password';

test('a reader for which the state has no place keeps the old login, also when all listed ones have the new password', async () => {
  const setting = await started();
  await setting.run(50, { holders: many });
  await setting.run(100);
  expect(await setting.waits(101, { holders: many.slice(0, 100) })).toEqual([unlisted]);
  await expectLoginUntilDue(setting);
});

test('subscribed instances need no place in the state', async () => {
  const setting = await started();
  await setting.run(50, { holders: many, followers: many });
  await setting.run(100);
  await setting.run(101, { holders: many, followers: many });
  await setting.run(102);
  expect(setting.content.state).toMatchObject({ phase: 'idle', generation: 2 });
});

test('a state of version 0.5.0 lists no readers, so its login stays until the next rotation is due', async () => {
  const setting = await started();
  const { holders: _holders, readers: _readers, ...state } = setting.content.state!;
  setting.content = { ...setting.content, state: state satisfies RotationState };
  await setting.run(50);
  expect(await setting.waits(100)).toEqual([unlisted]);
  await expectLoginUntilDue(setting);
});

test('an old user that had connections stays while the new one has shown none, until the next rotation is due', async () => {
  const setting = await started();
  await setting.run(50, {}, ['a']);
  expect(await setting.waits(100)).toEqual([expect.stringMatching(/^a had connections, and b has shown none yet/)]);
  await expectLoginUntilDue(setting);
});

test('one connection of the new user begins the drain', async () => {
  const setting = await started();
  await setting.run(100, {}, ['a']);
  expect(await setting.waits(110, {}, ['b'])).toEqual([expect.stringMatching(/^the drain lasts/)]);
  await setting.run(111);
  expect(setting.content.state).toMatchObject({ phase: 'idle', generation: 2 });
});
