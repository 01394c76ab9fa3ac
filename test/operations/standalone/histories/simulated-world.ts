import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { readIntegrity } from '@env-cli/environments';
import { DirectoryStore } from '@env-cli/provider-registry';

import { StartRefused } from '../../../../apps/server/src/base/options/exit-codes.ts';
import { readOptions } from '../../../../apps/server/src/base/options/read.ts';
import { internalProposal } from '../../../../apps/server/src/calls/requests/internal-proposal.ts';
import { BackupRecord } from '../../../../apps/server/src/features/cluster/backup/backup-record.ts';
import { BackupSchedules, directoryDestination } from '../../../../apps/server/src/features/cluster/backup/backup-schedules.ts';
import { checkAgainstBackups } from '../../../../apps/server/src/lifecycle/backup-checks.ts';
import {
  composeBootstrapEntry,
  composeRestoreEntry,
  epochOfRestore,
  readFirstEntry,
} from '../../../../apps/server/src/member/bootstrap/first-entry.ts';
import { encodeRestoredMark, readRestoredMark } from '../../../../apps/server/src/member/bootstrap/restored-mark.ts';
import { FakeMember } from '../../../../apps/server/src/testing/fake-member.ts';
import { Random } from '../../../support/random.ts';
import { folderPlace, type Place } from './folder-place.ts';
import type { World } from './model.ts';

interface Disk {
  member: FakeMember;
  changes: readonly string[];
}

interface Running {
  readonly schedules: BackupSchedules;
  delivers: boolean;
  /** The number of files that the member can still store before it is killed. */
  filesLeft: number;
}

const members = [{ memberId: 1, diskId: new Uint8Array(16), address: '127.0.0.1:1' }];
const quiet = { error: () => undefined, warn: () => undefined, info: () => undefined };

/** The real checks of a start, the real schedules and real files, around members without processes. It simulates the restore. */
export class SimulatedWorld implements World {
  readonly faults: Place['faults'];
  readonly begin: Place['begin'];
  readonly end: Place['end'];
  readonly backups: Place['backups'];
  readonly #folder: string;
  readonly #random: Random;
  readonly #disks = new Map<number, Disk>();
  readonly #running = new Map<number, Running>();
  /** By the name of the backup. */
  readonly #contents = new Map<string, Disk>();
  #nowMs = Date.parse('2026-11-26T10:00:00Z');

  private constructor(folder: string, seed: number) {
    this.#folder = folder;
    this.#random = new Random(seed);
    ({ faults: this.faults, begin: this.begin, end: this.end, backups: this.backups } = folderPlace(join(folder, 'backups')));
  }

  static async create(folder: string, seed: number): Promise<SimulatedWorld> {
    const world = new SimulatedWorld(folder, seed);
    const member = FakeMember.alone();
    world.#createDisk(0, { member, changes: [] });
    const { clusterId } = member.identity;
    writeFileSync(join(world.#dataDir(0), 'founding'), composeBootstrapEntry(world.#coordinator(), members, 9, clusterId));
    await world.start(0);
    return world;
  }

  async start(machine: number): Promise<string | null> {
    const dataDir = this.#dataDir(machine);
    const args = [
      '--standalone',
      `--data-dir=${dataDir}`,
      `--backup-dir=${this.#folder}/backups`,
      '--http-public-url=https://a.test',
    ];
    try {
      await checkAgainstBackups(readOptions({ args, env: {}, readFile: () => '' }).values, new AbortController().signal);
    } catch (error) {
      if (error instanceof StartRefused) return error.message;
      throw error;
    }
    const disk = this.#disks.get(machine)!;
    if (existsSync(join(dataDir, 'founding'))) disk.member = disk.member.copy();
    else {
      const entry = composeRestoreEntry(readRestoredMark(dataDir)!, this.#coordinator(), members);
      writeFileSync(join(dataDir, 'founding'), entry);
      disk.member = disk.member.restoredFrom(disk.member.tables, readFirstEntry(entry).epoch);
    }
    await this.#serve(machine, disk);
    return null;
  }

  async stop(machine: number, how: 'graceful' | 'kill'): Promise<void> {
    const running = this.#running.get(machine)!;
    this.#nowMs += 5_000;
    // The kill comes before the mark, before the backup, or before the record of the backup.
    if (how === 'kill') running.filesLeft = this.#random.pick([0, 0, 1, 2]);
    await running.schedules.stop().catch(() => undefined);
    this.#running.delete(machine);
  }

  async change(machine: number, name: string): Promise<void> {
    const disk = this.#disks.get(machine)!;
    disk.changes = [...disk.changes, name];
    disk.member.settingChanges++;
    disk.member.passTime(this.#random.pick([1_000, 1_000, 20_000]));
  }

  async changesOf(machine: number): Promise<readonly string[]> {
    return this.#disks.get(machine)!.changes;
  }

  async backUp(machine: number): Promise<void> {
    this.#nowMs += this.#random.pick([60_000, 3_600_000]);
    await this.#running.get(machine)!.schedules.takeNow();
  }

  async alarmsOf(machine: number): Promise<readonly string[]> {
    return readIntegrity(this.#disks.get(machine)!.member.tables).alarms.map(({ kind }) => kind);
  }

  delivers(machine: number): boolean {
    return this.#running.get(machine)!.delivers;
  }

  async overrule(machine: number): Promise<void> {
    this.#nowMs += 5_000;
    await this.#running.get(machine)!.schedules.takeNow(true);
  }

  async clearLostAlarm(machine: number): Promise<void> {
    const body = { kind: 'clear-alarm', alarm: 'backups-lost', member: 1 } as const;
    await this.#disks.get(machine)!.member.propose(internalProposal(body, { principal: 'test' }), Infinity);
  }

  async run(machine: number, line: string): Promise<void> {
    const from = /--from (\S+)/.exec(line)?.[1];
    const { member, changes } = from === undefined ? this.#disks.get(machine)! : this.#contents.get(basename(from))!;
    const { clusterId, epoch } = member.identity;
    this.#createDisk(machine, { member, changes });
    const mark = { clusterId, epoch, backupDigest: new Uint8Array(32), members, isDrill: false };
    writeFileSync(join(this.#dataDir(machine), 'restored'), encodeRestoredMark(mark));
    await new BackupRecord(this.#dataDir(machine), []).raiseRank(epochOfRestore(epoch, (this.#nowMs += 5_000), 0));
  }

  copyDisk(machine: number): () => void {
    // Only a running member changes, and a start works on a copy.
    const disk = { ...this.#disks.get(machine)! };
    const copy = join(this.#folder, `copy-${(this.#nowMs += 1_000)}`);
    cpSync(this.#dataDir(machine), copy, { recursive: true });
    return () => {
      this.loseDisk(machine);
      cpSync(copy, this.#dataDir(machine), { recursive: true });
      this.#disks.set(machine, { ...disk });
    };
  }

  loseDisk(machine: number): void {
    rmSync(this.#dataDir(machine), { recursive: true, force: true });
    this.#disks.delete(machine);
  }

  async #serve(machine: number, disk: Disk): Promise<void> {
    const { member } = disk;
    const destination = directoryDestination(member, join(this.#folder, 'backups'));
    const store = new DirectoryStore(destination.folder);
    const checked = Promise.withResolvers<void>();
    store.add = async (name, path) => {
      if (running.filesLeft-- <= 0) throw new Error('killed');
      await destination.store.add(name, path, new AbortController().signal);
      this.#contents.set(name, { member: member.copy(), changes: disk.changes });
      if (running.filesLeft === 0) throw new Error('killed');
    };
    const schedules = new BackupSchedules(member, {
      destinations: [{ ...destination, store }],
      dataDir: this.#dataDir(machine),
      intervalMs: 3_600_000,
      changePauseMs: 60_000,
      keepCount: 2,
      keepMs: 0,
      storageBytes: () => 0,
      log: quiet,
      nowMs: () => this.#nowMs,
      every: () => () => undefined,
      // Each check ends with the timer for the next one.
      after: () => (checked.resolve(), () => undefined),
    });
    const running: Running = { schedules, delivers: false, filesLeft: Infinity };
    this.#running.set(machine, running);
    schedules.onOpen((leading) => (running.delivers = leading !== null));
    this.#nowMs += 5_000;
    member.passTime(1);
    member.reportLeadership({ term: 1 });
    await checked.promise;
  }

  #createDisk(machine: number, disk: Disk): void {
    this.loseDisk(machine);
    mkdirSync(this.#dataDir(machine));
    writeFileSync(join(this.#dataDir(machine), 'identity'), '');
    this.#disks.set(machine, disk);
  }

  #coordinator() {
    return { memberId: 1, startNonce: 1, wallMs: this.#nowMs };
  }

  #dataDir(machine: number): string {
    return join(this.#folder, `data-${machine}`);
  }
}
