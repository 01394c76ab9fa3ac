import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { Disk, writeImage } from './image.ts';
import { findLogProblem } from './log-check.ts';
import { logScenario } from './log-scenario.ts';
import { Random } from './random.ts';
import { buildRecorder, describeRecorded, recorded } from './recorder.ts';
import { Scratch } from './scratch.ts';
import { readTrace, type TraceRecord } from './trace.ts';

const requestsEach = 400;
const imagesEach = 60;

describeRecorded('after a power loss at any moment, the log contains all acknowledged entries and no unknown ones', () => {
  const scratch = new Scratch();
  let library: string;
  beforeAll(() => {
    library = buildRecorder(scratch.inside('recorder'));
  });
  afterAll(() => scratch[Symbol.dispose]());

  test.each([1, 2, 3, 4, 5])('the log survives a power loss at any moment, seed %i', async (seed) => {
    expect(await wrongImages(seed, record(seed))).toEqual([]);
  });

  test('the crash test detects a disk that loses synced data (bug 26)', async () => {
    const trace = record(6);
    const directories = new Set(trace.map((one) => (one.kind === 'open' && one.directory ? one.inode : 0)));
    const opened = trace.findIndex(({ kind }) => kind === 'mark');
    const without = (forgotten: (inode: number) => boolean) =>
      trace.filter((one, at) => at < opened || one.kind !== 'syncEnd' || !forgotten(one.inode));
    expect(
      await wrongImages(
        6,
        without((inode) => !directories.has(inode)),
      ),
    ).not.toEqual([]);
    expect(
      await wrongImages(
        6,
        without((inode) => directories.has(inode)),
      ),
    ).not.toEqual([]);
  });

  /** Runs the child process and returns its trace. */
  function record(seed: number): TraceRecord[] {
    const root = scratch.inside(`root-${seed}`);
    mkdirSync(root);
    const recording = { root, trace: scratch.inside(`${seed}.trace`), marks: scratch.inside(`${seed}.marks`), syncMicros: 200 };
    const child = join(import.meta.dirname, 'log-child.ts');
    const args = ['--conditions=@env-cli/source', child, root, recording.marks, String(seed), String(requestsEach)];
    const { status, stderr } = spawnSync(process.execPath, args, {
      env: recorded(library, recording),
      encoding: 'utf8',
      timeout: 60_000,
    });
    if (status !== 0) throw new Error(`the child process exited with ${status}: ${stderr}`);
    return readTrace(recording.trace, root);
  }

  /** Opens the logs of crashes at random points of a trace. Returns the problems. */
  async function wrongImages(seed: number, trace: readonly TraceRecord[]): Promise<string[]> {
    const { models } = logScenario(seed, requestsEach);
    const random = new Random(seed);
    const opened = trace.findIndex(({ kind }) => kind === 'mark');
    const points = new Set(Array.from({ length: imagesEach }, () => opened + random.below(trace.length - opened)));
    const disk = new Disk();
    let requested = 0;
    let stored = 0;
    const wrong: string[] = [];
    for (const [at, one] of trace.entries()) {
      disk.play(one);
      if (one.kind === 'mark') {
        const [what, number] = one.text.split(' ');
        if (what === 'asked') requested = Number(number);
        if (what === 'stored') stored = Number(number);
      }
      if (!points.has(at)) continue;
      const image = scratch.inside(`image-${seed}`);
      writeImage(disk.crash(random), image);
      const found = await findLogProblem(image, models, { stored, requested });
      if (found !== null) wrong.push(`crash after record ${at}, ${stored} of ${requested} requests stored: ${found}`);
      rmSync(image, { recursive: true });
    }
    return wrong;
  }
});
