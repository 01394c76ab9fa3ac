import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { backupName, backupOfMark, backupsIn, DirectoryStore, expiredBackups } from '@env-cli/provider-registry';
import { checkBackup } from '@env-cli/snapshot-file';

import { useFolder } from '../../../../../../test/kit/folder.ts';
import { proposeKeyringCommand } from '../../../calls/secrets/keyring-proposals.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { BackupRecord } from './backup-record.ts';
import { directoryDestination } from './backup-schedules.ts';
import { HistoryGuard } from './history-guard.ts';
import { ScheduledBackups, type ScheduleOptions } from './scheduled-backups.ts';

const hour = 3_600_000;
const begin = Date.parse('2026-11-26T10:00:00Z');
const cluster = 'c1'.repeat(16);

let parent: string;
let folder: string;
let member: FakeMember;
let nowMs: number;
let schedules: ScheduledBackups[];
/** Logged errors. */
let errors: string[];

beforeEach(() => {
  parent = useFolder();
  folder = join(parent, 'backups');
  member = FakeMember.alone();
  nowMs = begin;
  schedules = [];
  errors = [];
});
afterEach(async () => {
  member.reportLeadership(null);
  await Promise.allSettled(schedules.map((schedule) => schedule.stop()));
});

/** Creates a schedule with a simulated clock. `waits` returns the delay until the next check and advances the clock by it. */
function scheduled(options: Partial<ScheduleOptions> = {}, of: FakeMember = member) {
  let waiting: { readonly milliseconds: number; readonly run: () => void } | null = null;
  let notifyWaiting: (() => void) | undefined;
  const log = {
    error: (facts: { problem?: string }, message: string) => errors.push(facts.problem ?? message),
    warn: () => errors.push('warning'),
    info: () => undefined,
  } as never;
  const record = new BackupRecord(of === member ? parent : useFolder(), [options.folder ?? folder]);
  const guard = new HistoryGuard(of, { record, isStandalone: 'changePauseMs' in options, log, nowMs: () => nowMs });
  const made = new ScheduledBackups(of, {
    ...directoryDestination(of, options.folder ?? folder),
    guard,
    onLook: () => undefined,
    intervalMs: hour,
    keepCount: 0,
    keepMs: 0,
    storageBytes: () => 0,
    log,
    nowMs: () => nowMs,
    after: (milliseconds, run) => {
      waiting = { milliseconds, run };
      notifyWaiting?.();
      return () => {
        waiting = null;
      };
    },
    ...options,
  });
  schedules.push(made);
  of.onLeadership((leading) => {
    // The first entry of a leader.
    if (leading !== null) of.passTime(1);
    guard.lead(leading !== null);
    made.lead(leading && nowMs);
  });
  const waits = async (): Promise<number> => {
    if (waiting === null) await new Promise<void>((resolve) => (notifyWaiting = resolve));
    return waiting!.milliseconds;
  };
  const pass = async (): Promise<void> => {
    nowMs += await waits();
    const { run } = waiting!;
    waiting = null;
    run();
  };
  return { made, waits, pass, idle: () => waiting === null };
}

const files = (): string[] => (existsSync(folder) ? readdirSync(folder).toSorted() : []);
const names = (): string[] => files().filter((name) => backupOfMark(name) === undefined);
const nameAt = (minute: number): string => backupName(cluster, begin + minute * 60_000, 7);

describe('scheduled backups', () => {
  test('only the leader creates scheduled backups, at each interval, in complete files that sort by time', async () => {
    const { pass, waits, idle } = scheduled();
    expect([idle(), names()]).toEqual([true, []]);
    member.reportLeadership({ term: 1 });
    expect(await waits()).toBe(hour);
    await pass();
    await pass();
    await waits();
    expect(names()).toEqual([
      'env-cli-c1c1c1c1-20261126T100000Z-r0000000000000000.backup',
      'env-cli-c1c1c1c1-20261126T110000Z-r0000000000000000.backup',
      'env-cli-c1c1c1c1-20261126T120000Z-r0000000000000000.backup',
    ]);
    for (const name of names()) {
      expect(await checkBackup(join(folder, name))).toMatchObject({ clusterId: cluster });
      expect(statSync(join(folder, name)).mode & 0o777).toBe(0o600);
    }
    member.reportLeadership(null);
    expect(idle()).toBe(true);
  });

  test('a new leader continues the schedule of the files in the folder', async () => {
    const first = scheduled();
    member.reportLeadership({ term: 1 });
    await first.waits();
    member.reportLeadership(null);
    nowMs += hour / 4;
    const other = member.follower(2);
    const second = scheduled({}, other);
    other.reportLeadership({ term: 2 });
    expect(await second.waits()).toBe((hour * 3) / 4);
    expect(names()).toHaveLength(1);
  });

  test('a failed scheduled backup is logged, counted and retried, and older backups are kept', async () => {
    const { made, pass, waits } = scheduled({ keepCount: 1 });
    member.reportLeadership({ term: 1 });
    await waits();
    const [first] = names();
    member.backUp = (path) => {
      writeFileSync(path, 'half');
      return Promise.reject(new Error('the disk is full'));
    };
    await pass();
    expect(await waits()).toBe(300_000);
    expect([errors, names()]).toEqual([['the disk is full'], [first]]);
    expect(made.figures()).toMatchObject({
      'backup_scheduled_total{outcome="taken"}': 1,
      'backup_scheduled_total{outcome="failed"}': 1,
      backup_last_timestamp_seconds: begin / 1_000,
    });
    Reflect.deleteProperty(member, 'backUp');
    await pass();
    expect(await waits()).toBe(hour);
    expect(names()).toEqual(['env-cli-c1c1c1c1-20261126T110500Z-r0000000000000000.backup']);
  });

  test('a scheduled backup fails with the reason if the folder is not writable or the disk is full', async () => {
    const blocked = scheduled({ folder: join(parent, 'no', 'such') });
    member.reportLeadership({ term: 1 });
    await blocked.waits();
    expect(errors).toEqual([expect.stringContaining('ENOENT')]);
    const full = scheduled({ storageBytes: () => 2 ** 60 });
    member.reportLeadership({ term: 2 });
    await full.waits();
    await blocked.waits();
    expect(errors).toContainEqual(expect.stringContaining('bytes free, but a backup may need'));
    expect(names()).toEqual([]);
  });

  test('a member deletes its own unfinished backups after a crash, and not those of other members', async () => {
    const first = scheduled();
    member.reportLeadership({ term: 1 });
    await first.waits();
    const own = join(folder, '.new-env-cli-c1c1c1c1-member-1-abc');
    const foreign = join(folder, '.new-env-cli-c1c1c1c1-member-2-abc');
    const others = ['env-cli-00000000-20201126T100000Z-r0000000000000000.backup', 'notes.txt'];
    for (const path of [own, foreign, ...others.map((name) => join(folder, name))]) writeFileSync(path, '');
    await first.pass();
    await first.waits();
    expect([existsSync(own), existsSync(foreign)]).toEqual([false, true]);
    expect(names()).toEqual(expect.arrayContaining(others));
  });
});

describe('the store of scheduled backups', () => {
  const old = backupName(cluster, begin - 2 * hour, 0);
  const fresh = backupName(cluster, begin, 0);
  beforeEach(() => {
    mkdirSync(folder);
    writeFileSync(join(folder, old), '');
  });

  test.each([
    ['add', [old], 'problem'],
    ['remove', [old, fresh], 'retentionProblem'],
  ] as const)(
    'a store that fails to %s keeps older backups, and is reported until it works again',
    async (method, kept, field) => {
      const store = Object.assign(new DirectoryStore(folder), { [method]: () => Promise.reject(new Error('denied')) });
      const { made, pass, waits } = scheduled({ store, keepCount: 1 });
      member.reportLeadership({ term: 1 });
      await pass();
      await waits();
      expect([names(), made.state()[field]]).toEqual([kept, expect.stringContaining('denied')]);
      Reflect.deleteProperty(store, method);
      await pass();
      await waits();
      expect([names().length, names().includes(old), made.state()[field]]).toEqual([1, false, '']);
    },
  );

  test('foreign files and backups from the future neither delay a backup nor count for the retention', async () => {
    const others = [
      backupName('c1c1c1c2', 0, 0),
      backupName(cluster, begin + 99 * hour, 0),
      `${old}.copy`,
      old.replace('1126', '9999'),
    ];
    for (const name of others) writeFileSync(join(folder, name), '');
    const { made, waits } = scheduled({ keepCount: 1 });
    member.reportLeadership({ term: 1 });
    await waits();
    expect([names(), made.state().newestMs]).toEqual([[...others, fresh].toSorted(), begin]);
    expect(made.state().futureName).toBe(others[1]);
  });

  test('a locked backup does not keep the other expired ones, and is not a failed backup', async () => {
    const locked = backupName(cluster, 1_000, 0);
    for (const name of [locked, backupName(cluster, 0, 0)]) writeFileSync(join(folder, name), '');
    const store = new DirectoryStore(folder);
    store.remove = async (name) =>
      name === locked ? Promise.reject(new Error('locked')) : new DirectoryStore(folder).remove(name);
    const { made, waits } = scheduled({ store, keepCount: 1 });
    member.reportLeadership({ term: 1 });
    await waits();
    expect([names(), errors, made.state().problem]).toEqual([[locked, fresh], ['warning'], '']);
  });

  test('the first backup after a jump of the clock does not expire the others', async () => {
    nowMs += 1_000 * hour;
    const { waits } = scheduled({ keepMs: 24 * hour });
    member.reportLeadership({ term: 1 });
    await waits();
    expect(names()).toEqual([old, backupName(cluster, nowMs, 0)]);
  });

  test.each([0.1, 1.5])(
    'the first backup after a restore and %d hours without one is taken at once, and deletes none',
    async (hours) => {
      const discarded = backupName(cluster, begin - hours * hour, 2 ** 32);
      writeFileSync(join(folder, discarded), '');
      const { waits } = scheduled({ keepCount: 1 });
      member.reportLeadership({ term: 1 });
      await waits();
      expect(names()).toEqual([old, discarded, fresh]);
    },
  );

  test('an obstacle is logged once, and also stops a backup if it appears during the copy', async () => {
    const obstacles = ['no key', 'no key', null, 'must stay'];
    const { pass, waits } = scheduled({ obstacle: async () => obstacles.shift() ?? null });
    member.reportLeadership({ term: 1 });
    await pass();
    await pass();
    await waits();
    expect([names(), errors]).toEqual([[old], ['warning', 'must stay']]);
  });
});

describe('backups on request', () => {
  test('a follower stores no requested backup, and a request that waits ends with the leadership', async () => {
    const { made, waits } = scheduled();
    expect(await made.takeNow()).toBeNull();
    member.reportLeadership({ term: 1 });
    await waits();
    const requested = made.takeNow();
    member.reportLeadership(null);
    expect([await requested, names().length]).toEqual([null, 1]);
  });

  test('requests during a backup share the next one, which begins in a later second', async () => {
    const { made, pass } = scheduled();
    member.reportLeadership({ term: 1 });
    const requested = Promise.all([made.takeNow(), made.takeNow()]);
    await pass();
    const location = join(folder, backupName(cluster, begin + 1_000, 0));
    expect([await requested, names().length]).toMatchObject([[{ location }, { location }], 2]);
  });

  test('a requested backup is the newest one even if the clock of the earlier leader was ahead', async () => {
    mkdirSync(folder);
    writeFileSync(join(folder, backupName(cluster, begin + 60_000, 0)), '');
    const { made } = scheduled();
    member.reportLeadership({ term: 1 });
    expect(await made.takeNow()).toMatchObject({ location: join(folder, backupName(cluster, begin + 61_000, 0)) });
  });

  test('a request returns the reason why the state must not go to the store', async () => {
    const { made } = scheduled({ obstacle: async () => 'no key' });
    member.reportLeadership({ term: 1 });
    expect(await made.takeNow()).toEqual({ destination: folder, problem: 'no key' });
  });
});

/** As with a key command, the id of the master key does not change. */
async function wrapKeys(byte: number): Promise<void> {
  const key = { wrapped: Uint8Array.of(byte), check: new Uint8Array(16) };
  const keys = { masterKey: new Uint8Array(), hashKey: key };
  await proposeKeyringCommand(
    member,
    byte === 1 ? { kind: 'found-keyring', ...keys, dataKey: key } : { kind: 'rewrap-keys', version: 1, ...keys, dataKeys: [key] },
  );
}
async function newLeader(options: Partial<ScheduleOptions> = {}) {
  for (const schedule of schedules) await schedule.stop();
  const leader = scheduled(options);
  member.reportLeadership({ term: schedules.length });
  await leader.waits();
  return leader;
}

describe('backups after a change of the master key', () => {
  test('a new leader stores a backup only if the keys have changed since the newest one', async () => {
    const counts: number[] = [];
    for (const byte of [1, 1, 2, 2]) {
      await wrapKeys(byte);
      await newLeader();
      counts.push(names().length);
    }
    expect(counts).toEqual([1, 1, 2, 2]);
  });

  test('a change of the keys during a copy causes a further backup', async () => {
    await wrapKeys(1);
    member.backUp = async (path) => {
      const copied = await FakeMember.prototype.backUp.call(member, path);
      await wrapKeys(2);
      return copied;
    };
    const { made, waits } = await newLeader();
    await made.watchState();
    await waits();
    expect([names().length, made.state().hasEarlierKey]).toEqual([2, false]);
  });
});

describe('retention of scheduled backups', () => {
  test('backups within the intervals displace no regular one, and their number is limited', () => {
    const retention = { keepCount: 3, keepMs: 0, intervalMs: hour };
    let kept: string[] = [];
    for (let minute = 0; minute <= 290; minute++) {
      const backups = backupsIn([...kept, nameAt(minute)], cluster);
      const expired = expiredBackups(backups, retention, begin + minute * 60_000);
      kept = backups.filter((backup) => !expired.includes(backup)).map(({ name }) => name);
    }
    expect(kept).toEqual([290, 289, 288, 240, 180, 120].map(nameAt));
  });

  const at = (hours: number) => backupName(cluster, begin + hours * hour, 7);
  const all = backupsIn([0, 1, 2, 3, 4].map(at), cluster);
  const cases = [
    // why                               count  time      now  expired
    ['everything without limits', 0, 0, 100, []],
    ['the newest ones up to a number', 2, 0, 100, [2, 1, 0]],
    ['those below an age', 0, 2 * hour, 5, [2, 1, 0]],
    ['those within both limits', 4, 3 * hour, 5, [1, 0]],
    ['the newest one at any age', 0, hour, 100, [3, 2, 1, 0]],
    ['the newest one with a limit of one', 1, 0, 4, [3, 2, 1, 0]],
  ] as const;
  test.each(cases)('retention keeps %s', (_why, keepCount, keepMs, hours, expired) => {
    const found = expiredBackups(all, { keepCount, keepMs, intervalMs: hour }, begin + hours * hour).map(({ name }) => name);
    expect(found).toEqual(expired.map(at));
  });
});

describe('backups after changes', () => {
  const minute = 60_000;

  /** Starts a leader. `change` changes a setting after some time, and returns whether a backup followed at once. */
  async function following(options: Partial<ScheduleOptions> = {}) {
    const { made, waits } = scheduled({ changePauseMs: minute, ...options });
    member.reportLeadership({ term: 1 });
    await waits();
    const look = async (afterMs: number): Promise<boolean> => {
      const before = names().at(-1);
      nowMs += afterMs;
      await made.watchState();
      await waits();
      return names().at(-1) !== before;
    };
    return { look, change: (afterMs: number) => (member.settingChanges++, look(afterMs)) };
  }

  test('a change waits for the pause after the last backup, and an unchanged state causes none', async () => {
    const { look, change } = await following();
    expect([await change(minute - 1), await look(1), await look(10 * minute), await change(0)]).toEqual([
      false,
      true,
      false,
      true,
    ]);
  });

  test('the pause after a backup of 120 MiB is two minutes', async () => {
    const backUp = member.backUp.bind(member);
    member.backUp = async (path) => ({ ...(await backUp(path)), bytes: 120 * 2 ** 20 });
    const { look, change } = await following();
    expect([await change(2 * minute - 1_000), await look(1_001)]).toEqual([false, true]);
  });

  test('backups after changes keep the regular ones, and their number is bounded', async () => {
    const { change } = await following({ keepCount: 3 });
    for (let at = 0; at < 45; at++) await change(5 * minute);
    expect(names()).toEqual([60, 120, 180, 215, 220, 225].map((at) => backupName(cluster, begin + at * minute, 0)));
    expect(files().flatMap((name) => backupOfMark(name) ?? [])).toEqual(names());
  });

  test('backups after changes keep those from before a restore for one interval', async () => {
    const earlier = [-3, -2, -1].map((at) => backupName(cluster, begin + at * minute, 2 ** 32));
    mkdirSync(folder);
    for (const name of earlier) writeFileSync(join(folder, name), '');
    const { change } = await following({ keepCount: 3 });
    for (let at = 0; at < 11; at++) await change(5 * minute);
    expect(names().slice(0, 3)).toEqual(earlier);
    await change(5 * minute);
    expect(names()).not.toContain(earlier.at(-1));
  });
});
