import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { Disk, type Image, readImage } from './image.ts';
import { buildRecorder, describeRecorded, recorded } from './recorder.ts';
import { readTrace, type TraceRecord } from './trace.ts';

/** Lists the names with a hash of each file, so that differences are short enough to read. */
function sortedEntries({ directories, files }: Image): string[] {
  const digests = [...files].map(([path, bytes]) => `${path} ${createHash('sha256').update(bytes).digest('hex')}`);
  return [...directories, ...digests].toSorted();
}

describeRecorded('the recorder captures all file operations of a process', () => {
  const scratch = realpathSync(mkdtempSync(join(tmpdir(), 'recorder-')));
  afterAll(() => rmSync(scratch, { recursive: true }));

  function record(
    name: string,
    failSync = 0,
  ): { readonly status: number | null; readonly root: string; readonly trace: TraceRecord[] } {
    const root = join(scratch, name);
    mkdirSync(root);
    const recording = { root, trace: join(scratch, `${name}.trace`), marks: join(scratch, `${name}.marks`), failSync };
    const child = join(import.meta.dirname, 'busy-child.ts');
    const env = recorded(buildRecorder(scratch), recording);
    const { status, stderr } = spawnSync(process.execPath, [child, root, recording.marks], {
      env,
      encoding: 'utf8',
      timeout: 30_000,
    });
    if (status !== 0 && failSync === 0) throw new Error(stderr);
    return { status, root, trace: readTrace(recording.trace, root) };
  }

  test('the replay of a recorded trace creates the same files as the process', () => {
    const { root, trace } = record('whole');
    const disk = new Disk();
    for (const entry of trace) disk.play(entry);
    const [played, real] = [disk.current(), readImage(root)];
    // LMDB changes its lock file through a memory map, which is not recorded. It creates the file again after a crash.
    for (const files of [played.files, real.files]) files.delete('state/lock.mdb');
    expect(sortedEntries(played)).toEqual(sortedEntries(real));
    expect(trace.filter(({ kind }) => kind === 'mapped')).toHaveLength(1);
    expect(trace.filter(({ kind }) => kind === 'settle')).toHaveLength(1);
    expect(trace.filter((entry) => entry.kind === 'mark')).toEqual([{ kind: 'mark', text: 'halfway' }]);
  });

  test('the recorder can make a sync fail', () => {
    const { status, trace } = record('failing', 2);
    expect(status).not.toBe(0);
    expect(trace.filter(({ kind }) => kind === 'syncEnd')).toMatchObject([{ failed: false }, { failed: true }]);
  });
});
