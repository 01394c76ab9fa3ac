import { cpSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { readIntegrity } from '@env-cli/environments';
import { DirectoryStore } from '@env-cli/provider-registry';
import { beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../../test/kit/folder.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { BackupSchedules, directoryDestination } from './backup-schedules.ts';

const minute = 60_000;
const standalone = { changePauseMs: minute };

let nowMs: number;
let place: string;

beforeEach(() => {
  nowMs = Date.parse('2026-11-26T10:00:00Z');
  place = join(useFolder(), 'backups');
});

interface Setup {
  readonly folder?: string;
  readonly dataDir?: string;
  readonly store?: DirectoryStore;
  readonly changePauseMs?: number;
}

/** Makes a member the leader. `checked` resolves at the end of its first check, and `timers` are those that have been set, by delay. */
function lead(
  member: FakeMember,
  { folder = place, dataDir = useFolder(), store = new DirectoryStore(folder), ...rest }: Setup = {},
) {
  const checked = Promise.withResolvers<void>();
  const timers = new Map<number, () => void>();
  let watch!: () => unknown;
  const schedules = new BackupSchedules(member, {
    ...rest,
    destinations: [{ ...directoryDestination(member, folder), store }],
    dataDir,
    intervalMs: 60 * minute,
    keepCount: 1,
    keepMs: 0,
    storageBytes: () => 0,
    log: { error: () => undefined, warn: () => undefined, info: () => undefined },
    nowMs: () => nowMs,
    every: (_ms, run) => ((watch = run), () => undefined),
    after: (ms, run) => (timers.set(ms, run), checked.resolve(), () => undefined),
  });
  const gate = { isOpen: false };
  schedules.onOpen((leading) => (gate.isOpen = leading !== null));
  nowMs += 2 * minute;
  // The first entry of a leader.
  member.passTime(1);
  member.reportLeadership({ term: 1 });
  const backUp = async (): Promise<unknown> => {
    await checked.promise;
    nowMs += minute;
    return schedules.takeNow();
  };
  return { schedules, gate, timers, watch, backUp, checked: checked.promise };
}

/** Leads, stores a backup after some entries, and stops. */
async function turn(member: FakeMember, setup: Setup = {}): Promise<void> {
  const { schedules, checked, backUp } = lead(member, setup);
  await checked;
  member.passTime(3_000);
  await backUp();
  nowMs += minute;
  await schedules.stop();
}

/** The same state and log stand for another member of the cluster. */
function withId(member: FakeMember, memberId: number): FakeMember {
  Object.assign(member.identity, { memberId });
  return member;
}

const alarmsOf = ({ tables }: FakeMember): string[] => readIntegrity(tables).alarms.map(({ kind }) => kind);

test.each(['one folder', 'their own folders'])(
  'a server that grows to three leaders with %s and shrinks again raises no alarm',
  async (how) => {
    const first = FakeMember.alone();
    const setups = [0, 1, 2].map((at) => ({
      dataDir: useFolder(),
      folder: how === 'one folder' || at === 0 ? place : useFolder(),
    }));
    await turn(first, { ...setups[0], ...standalone });
    for (const at of [0, 1, 2, 1, 0, 2]) await turn(withId(first, at + 1), setups[at]);
    const last = lead(withId(first, 1), setups[0]);
    await last.checked;
    await last.schedules.stop();
    await turn(first, { ...setups[0], ...standalone });
    expect(alarmsOf(first)).toEqual([]);
  },
);

test('the leader of a cluster whose disks were all rolled back holds its mirrors, and the next leader does so too', async () => {
  const member = FakeMember.alone();
  await turn(withId(member, 2));
  const old = withId(member.copy(), 1);
  await turn(withId(member, 3));
  const before = readdirSync(place);
  for (const folder of [place, useFolder()]) {
    const { gate, backUp, schedules } = lead(old, { folder });
    expect(await backUp()).toMatchObject([{ problem: expect.stringContaining('a newer state') }]);
    expect([alarmsOf(old), gate.isOpen, readdirSync(place)]).toEqual([['backup-newer'], false, before]);
    await schedules.stop();
  }
});

test('a leader finds its own backup from before a rollback, although other leaders have made the log longer since', async () => {
  const member = FakeMember.alone();
  const old = member.copy();
  await turn(member);
  old.passTime(50_000);
  await lead(old).checked;
  expect(alarmsOf(old)).toEqual(['backup-newer']);
});

test('another leader accepts the backups that follow the command to overrule', async () => {
  const member = FakeMember.alone();
  const old = member.copy();
  await turn(member);
  const { schedules, checked, gate } = lead(old);
  await checked;
  expect([await schedules.takeNow(true), gate.isOpen]).toMatchObject([[{ location: expect.any(String) }], true]);
  await schedules.stop();
  await turn(withId(old, 2));
  expect(alarmsOf(old)).toEqual([]);
});

test('below the level of the alarms, a newer backup still holds the mirrors, and a loss is a finding', async () => {
  const member = FakeMember.alone({}, 8);
  const old = member.copy();
  const { schedules, backUp } = lead(member);
  await backUp();
  rmSync(place, { recursive: true });
  await backUp();
  expect(schedules.states()).toMatchObject([{ hasLostBackups: true }]);
  member.passTime(3_000);
  await backUp();
  const held = lead(old);
  await held.checked;
  expect([held.gate.isOpen, held.schedules.states()[0]!.newerBackup, alarmsOf(old)]).toEqual([false, expect.any(String), []]);
});

test('an old copy that ran on a bare mount point finds the newer backups of the disk, although its log is longer by now', async () => {
  const [member, dataDir, copy] = [FakeMember.alone(), useFolder(), useFolder()];
  await turn(member, { dataDir, ...standalone });
  const old = member.copy();
  cpSync(dataDir, copy, { recursive: true });
  await turn(member, { dataDir, ...standalone });
  renameSync(place, `${place}.disk`);
  mkdirSync(place);
  for (let at = 0; at < 3; at++) {
    await turn(old, { dataDir: copy, ...standalone });
    rmSync(place, { recursive: true });
  }
  renameSync(`${place}.disk`, place);
  await lead(old, { dataDir: copy, ...standalone }).checked;
  expect(alarmsOf(old)).toEqual(['backups-lost', 'backup-newer']);
});

test('the mirrors of a new leader wait ten seconds for a place that does not respond', async () => {
  const listed = Promise.withResolvers<void>();
  const store = Object.assign(new DirectoryStore(place), { list: () => (listed.resolve(), new Promise<never>(() => undefined)) });
  const { gate, watch } = lead(FakeMember.alone(), { store });
  await listed.promise;
  const after = async (ms: number): Promise<boolean> => {
    nowMs += ms;
    await watch();
    return gate.isOpen;
  };
  expect([await after(9_999), await after(1)]).toEqual([false, true]);
});

test('a stop succeeds if its backup gets its name just after the time limit', async () => {
  const member = FakeMember.alone();
  const store = new DirectoryStore(place);
  const { schedules, checked, timers } = lead(member, { store, ...standalone });
  await checked;
  store.add = (name, path) => {
    timers.get(30_000)!();
    return new DirectoryStore(place).add(name, path);
  };
  member.settingChanges++;
  nowMs += 5_000;
  await schedules.stop();
  expect(readdirSync(place).filter((name) => name.endsWith('.backup'))).toHaveLength(2);
});
