import { closeSync, mkdirSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { readSeenDisks } from '@env-cli/store-lmdb';
import { hexOf } from '@env-cli/support';
import { until } from '@env-cli/support/testing';

import { copyDirectory } from '../../../apps/server/src/testing/copy-directory.ts';
import { failpoints } from './failpoints.ts';
import { atFailpoint, type sides } from './faults.ts';
import { LogFiller } from './log-filler.ts';
import type { SmallDisk } from './small-disk.ts';
import { recoveryMsMax, type Trial } from './trial.ts';

/** Size in MiB to which the small disk grows. */
const largeMiB = 1024;

/** The exit code of a member that refuses its data directory. See docs/reference/configuration.md, "Exit codes of env-cli-server". */
const exitOfRefusedData = 4;

/** Returns whether members are killed before or after a failpoint, or both. An empty list skips the failpoint. */
export type SidesOf = (failpoint: string) => readonly (typeof sides)[number][];

/** Kills members at all failpoints that do not need a snapshot. After each one, the member is started again. */
export async function passFailpoints(trial: Trial, sidesOf: SidesOf, report: (line: string) => void): Promise<void> {
  const filler = new LogFiller(trial.admin);
  for (const { name, needs } of failpoints) {
    if (needs === 'outgrown log') continue;
    for (const side of sidesOf(name)) {
      const memberId = await trial.followerId();
      const much = { memberId, provoke: () => filler.fillUntilExit(trial, memberId) };
      report(await atFailpoint(trial, name, side, needs === 'much log' ? much : {}));
      await trial.repair();
    }
  }
}

/**
 * A follower that is behind the start of the log receives a snapshot. The members are killed while they send, receive, build or
 * install it, and the next attempt continues with the remaining files. Finally, a member is killed while it truncates the log.
 */
export async function passSnapshot(trial: Trial, sidesOf: SidesOf, report: (line: string) => void): Promise<void> {
  const laggingId = await trial.followerId();
  const { lastLogIndex } = await trial.viewOf(laggingId);
  await trial.cluster.end(laggingId, 'SIGKILL');
  const leader = await trial.leaderId();
  // This member is not restarted in between, because a member that opens its log again keeps the complete tail.
  const other = trial.running.find((id) => id !== leader)!;
  const filler = new LogFiller(trial.admin);
  await filler.outgrow(trial, lastLogIndex);
  const points = failpoints.filter(({ needs }) => needs === 'outgrown log');
  for (const { name, role } of points.filter((point) => point.role !== null)) {
    for (const side of sidesOf(name)) {
      const memberId = role === 'leader' ? await trial.leaderId() : laggingId;
      const start = async (): Promise<void> => void trial.cluster.startMember(laggingId);
      report(await atFailpoint(trial, name, side, { memberId, provoke: start }));
      await trial.cluster.end(laggingId, 'SIGKILL');
      await trial.repair(laggingId);
    }
  }
  await trial.repair();
  for (const { name } of points.filter(({ role }) => role === null)) {
    for (const side of sidesOf(name)) {
      report(await atFailpoint(trial, name, side, { memberId: other, provoke: () => filler.fillUntilExit(trial, other) }));
      await trial.repair();
    }
  }
}

/** How the disk becomes full: through the log of the member, or through a file of another program. */
export const fillings = ['another file', 'its log'] as const;

/**
 * A member with a full disk stops and logs the reason. It catches up once the disk has free space again: the file is deleted, or
 * the disk is larger. In both cases, either the log or the state can be the first that finds no space.
 */
export async function fillDisk(trial: Trial, id: number, disk: SmallDisk, by: (typeof fillings)[number]): Promise<void> {
  const full = by === 'its log' ? new LogFiller(trial.admin).fillUntilExit(trial, id) : filledUp(trial, id);
  // Free the space first, so that a wrong log message does not affect the following tests.
  await full.finally(() => (by === 'its log' ? disk.grow(largeMiB) : rmSync(ballastOf(trial, id), { force: true })));
  assertLogged(trial, id, /(ENOSPC|the disk is full).*Free space on this disk, then start the member again/);
  await trial.repair();
}

/** Fills the disk of a member and waits until the member exits. */
async function filledUp(trial: Trial, id: number): Promise<void> {
  const file = openSync(ballastOf(trial, id), 'wx');
  const bytes = Buffer.alloc(64 * 1024);
  try {
    for (;;) writeSync(file, bytes);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  } finally {
    closeSync(file);
  }
  await trial.cluster.exited(id, recoveryMsMax);
}

function ballastOf(trial: Trial, id: number): string {
  return join(trial.cluster.member(id).dataDir, 'ballast');
}

/** The repair after a refused data directory: restore the correct directory, or replace the member. */
export const repairs = ['put back', 'replaced'] as const;

/** A member refuses an empty data directory and accepts the restored one. */
export async function wipe(trial: Trial, repair: (typeof repairs)[number]): Promise<void> {
  const id = await trial.followerId();
  const { dataDir } = trial.cluster.member(id);
  await trial.cluster.end(id, 'SIGKILL');
  move(dataDir, `${dataDir}-kept`);
  await assertRefused(trial, id, /If the old directory still exists|Start the member with the old directory/);
  await repairAndCheck(trial, id, repair);
}

/**
 * A member refuses an older copy of its data directory once the other members have recorded that it had more entries. It accepts
 * the newer one.
 */
export async function restoreOlderCopy(trial: Trial, repair: (typeof repairs)[number]): Promise<void> {
  const id = await trial.followerId();
  const { dataDir, memberId } = trial.cluster.member(id);
  await trial.cluster.end(id, 'SIGTERM');
  copyDirectory(dataDir, `${dataDir}-copy`);
  await trial.repair();
  const { commitIndex } = await trial.admin.cluster.status();
  await until(() => isRemembered(trial, id, commitIndex), recoveryMsMax);
  await trial.cluster.end(id, 'SIGTERM');
  move(dataDir, `${dataDir}-kept`);
  move(`${dataDir}-copy`, dataDir);
  await assertRefused(trial, id, new RegExp(`member ${memberId} has an older copy of its own disk`));
  await repairAndCheck(trial, id, repair);
}

/** `put back` restores the files from `…-kept`. */
async function repairAndCheck(trial: Trial, id: number, repair: (typeof repairs)[number]): Promise<void> {
  const { dataDir } = trial.cluster.member(id);
  if (repair === 'replaced') await trial.replace(id);
  else move(`${dataDir}-kept`, dataDir);
  await trial.repair();
}

async function assertRefused(trial: Trial, id: number, message: RegExp): Promise<void> {
  trial.cluster.startMember(id);
  const code = await trial.cluster.exited(id, recoveryMsMax);
  if (code !== exitOfRefusedData) throw new Error(`member ${id} exited with ${code} instead of ${exitOfRefusedData}`);
  assertLogged(trial, id, message);
}

function assertLogged(trial: Trial, id: number, message: RegExp): void {
  const { log } = trial.cluster.member(id);
  if (!message.test(log)) throw new Error(`member ${id} did not log ${String(message)}. Its log ends with:\n${log.slice(-2000)}`);
}

/** Replaces the files of one directory with those of another. The directories remain, because a disk can be mounted there. */
function move(from: string, to: string): void {
  mkdirSync(to, { recursive: true, mode: 0o700 });
  for (const name of readdirSync(to)) rmSync(join(to, name), { recursive: true });
  copyDirectory(from, to);
  for (const name of readdirSync(from)) rmSync(join(from, name), { recursive: true });
}

/** True if all other members have recorded that the disk of a member has this entry. */
function isRemembered(trial: Trial, id: number, index: number): boolean {
  const seen = trial.cluster.members.filter((member) => member.id !== id).map(({ dataDir }) => readSeenDisks(dataDir).disks);
  // The disk that all other members have recorded belongs to this member, because no member records its own disk.
  const common = (seen[0] ?? []).filter(({ diskId }) =>
    seen.every((disks) => disks.some((disk) => hexOf(disk.diskId) === hexOf(diskId))),
  );
  return seen.every((disks) =>
    disks.some(
      (disk) =>
        common.some(({ diskId }) => hexOf(disk.diskId) === hexOf(diskId)) &&
        (disk.incarnations.at(-1)?.claimed.entryIndex ?? 0) >= index,
    ),
  );
}
