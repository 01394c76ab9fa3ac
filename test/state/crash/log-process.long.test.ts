import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { LogFile, type LogFileError } from '@env-cli/log-file';
import { afterAll, describe, expect, test } from '@jest/globals';
import { describeWhere } from '../../support/capability.ts';
import { findLogProblem } from './log-check.ts';
import { logOptions } from './log-options.ts';
import { logScenario } from './log-scenario.ts';
import { entriesOf } from './member-under-test.ts';
import { buildRecorder, describeRecorded, recorded } from './recorder.ts';
import { Scratch } from './scratch.ts';

const requests = 3000;
const child = ['--conditions=@env-cli/source', join(import.meta.dirname, 'log-child.ts')];

/** Returns the last request and the last acknowledgement in the output of the process. */
function lastReported(marks: string): { readonly requested: number; readonly stored: number } {
  const last = (what: string) =>
    Math.max(0, ...marks.split('\n').flatMap((line) => (line.startsWith(`${what} `) ? [Number(line.slice(what.length))] : [])));
  return { requested: last('asked'), stored: last('stored') };
}

describe('the log of a real process', () => {
  const scratch = new Scratch();
  afterAll(() => scratch[Symbol.dispose]());

  test.each([1, 40, 333, 1200])(
    'the log contains all acknowledged entries when its process is killed after %i acknowledgements (bug 25)',
    async (count) => {
      const root = scratch.inside(`killed-${count}`);
      mkdirSync(root);
      // The process writes directly to the pipe, so that a kill does not lose its output.
      const writer = spawn(process.execPath, [...child, root, '-', String(count), String(requests)], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      let marks = '';
      let acknowledged = 0;
      for await (const line of createInterface({ input: writer.stdout })) {
        marks += `${line}\n`;
        if (line.startsWith('stored ') && ++acknowledged === count) writer.kill('SIGKILL');
      }
      if (writer.signalCode === null) await once(writer, 'exit');
      expect(writer.signalCode).toBe('SIGKILL');
      expect(lastReported(marks).stored).toBeGreaterThanOrEqual(count);
      expect(await findLogProblem(root, logScenario(count, requests).models, lastReported(marks))).toBeNull();
    },
  );
});

describeRecorded('the log after a failed sync', () => {
  const scratch = new Scratch();
  afterAll(() => scratch[Symbol.dispose]());

  test.each([12, 30, 170])(
    'after sync %i has failed, the log neither syncs nor acknowledges further entries (bug 26)',
    async (failSync) => {
      const root = scratch.inside(`failed-${failSync}`);
      mkdirSync(root);
      const recording = { root, trace: `${root}.trace`, marks: `${root}.marks`, failSync };
      const env = recorded(buildRecorder(scratch.inside('recorder')), recording);
      const { status, stderr } = spawnSync(process.execPath, [...child, root, recording.marks, '5', String(requests)], {
        env,
        encoding: 'utf8',
        timeout: 30_000,
      });
      expect(status).toBe(1);
      expect(stderr).toMatch(
        /LogFileError: .* failed \(EIO: i\/o error, f(data)?sync\)\. The member stops and acknowledges no further writes\. Check the disk/,
      );
      const marks = readFileSync(recording.marks, 'utf8');
      expect(await findLogProblem(root, logScenario(5, requests).models, lastReported(marks))).toBeNull();
    },
  );
});

/** The reason why small disks are not available on this machine, or null. */
function mountMissing(): string | null {
  if (process.platform !== 'linux') return `a tmpfs needs Linux, and this machine runs ${process.platform}`;
  if (process.getuid?.() !== 0) return 'only root can mount a file system';
  const scratch = new Scratch();
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', scratch.path]);
  if (status === 0) spawnSync('umount', [scratch.path]);
  scratch[Symbol.dispose]();
  return status === 0 ? null : 'root has no permission to mount a file system';
}

describeWhere('the log on a full disk', mountMissing(), () => {
  const scratch = new Scratch();
  afterAll(() => scratch[Symbol.dispose]());

  test.each([
    ['no space for the next segment', 3000, /allocating 65536 bytes for the log failed \(ENOSPC/],
    ['no space for a write larger than a segment', 3_000_000, /writing \d+ bytes at offset \d+ failed \(ENOSPC/],
  ])('full disk, %s: the member stops, and its log is complete when the disk has space again', async (_why, bytes, message) => {
    const disk = scratch.inside(`disk-${bytes}`);
    mkdirSync(disk);
    mount(['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', disk]);
    let unmounted: number | null = null;
    try {
      const { acknowledged, failure } = await fill(disk, bytes);
      expect(failure).toMatchObject({ code: 'disk-full', message: expect.stringMatching(message) });
      expect(failure.message).toMatch(/Free space on this disk, then start the member again/);
      mount(['-o', 'remount,size=8m', disk]);
      const log = await LogFile.open({ ...logOptions(disk), createIfEmpty: false, onFailure: rethrow });
      expect(log.contents.lastIndex).toBeGreaterThanOrEqual(acknowledged);
      await log.close();
    } finally {
      // `umount` fails if a file is still open.
      unmounted = spawnSync('umount', [disk]).status;
      if (unmounted !== 0) spawnSync('umount', ['--lazy', disk]);
    }
    expect(unmounted).toBe(0);
  });
});

function mount(args: readonly string[]): void {
  const { status, stderr } = spawnSync('mount', args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr);
}

function rethrow(failure: Error): never {
  throw failure;
}

/** Writes ten small entries, then entries of `bytes` bytes until the log fails. */
async function fill(disk: string, bytes: number): Promise<{ readonly acknowledged: number; readonly failure: LogFileError }> {
  const { promise: failed, resolve: onFailure } = Promise.withResolvers<LogFileError>();
  const log = await LogFile.open({ ...logOptions(disk), onFailure });
  let acknowledged = 0;
  let failure: LogFileError | null = null;
  for (let index = 1; failure === null; index++) {
    const written = new Promise<null>((resolve) => {
      log.append({ hardState: null, entries: entriesOf(index, index, 1, index < 10 ? 100 : bytes) }, () => resolve(null));
    });
    failure = await Promise.race([written, failed]);
    if (failure === null) acknowledged = index;
  }
  await log.close();
  return { acknowledged, failure };
}
