import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';

import { afterAll, beforeAll } from '@jest/globals';

import { AcknowledgedState, type Guarantees } from './guarantees.ts';
import { Disk, readImage, writeImage } from './image.ts';
import { Random } from './random.ts';
import { buildRecorder, recorded } from './recorder.ts';
import { Scratch } from './scratch.ts';
import { Starter } from './starter.ts';
import type { SyncMode } from './state-under-test.ts';
import { readTrace, type TraceRecord } from './trace.ts';

/** A member after a power loss at one point, and its guarantees at that time. */
interface Crash {
  readonly name: string;
  readonly path: string;
  readonly guarantees: Guarantees;
}

interface Load {
  readonly mode: SyncMode;
  readonly seed: number;
  readonly images: number;
  /** Number of images whose start is recorded and interrupted again. */
  readonly again: number;
}

const writesEach = 300;

/** The test stops after this number of problems, because a damaged state can take long to check. */
const wrongMax = 8;

let scratch: Scratch;
let library: string;

/** Prepares the suite for {@link crashAndRestart}. */
export function useRecorder(): void {
  beforeAll(() => {
    scratch = new Scratch();
    library = buildRecorder(scratch.inside('recorder'));
  });
  afterAll(() => scratch[Symbol.dispose]());
}

/** Runs a member under load, creates images of power losses at random points, and starts a member from each of them. */
export async function crashAndRestart({
  mode,
  seed,
  images,
  again,
}: Load): Promise<{ problems: string[]; first: number; second: number }> {
  const { root, trace } = recordLoad(mode, seed);
  const random = new Random(seed);
  const from = mode === 'checkpoint' ? 0 : trace.findIndex((one) => one.kind === 'mark' && one.text === 'ready');
  const points = Array.from({ length: images }, () => from + random.below(trace.length - from));
  const twice = new Set(Array.from({ length: again }, (_, i) => Math.floor((i * images) / again)));
  const onceMore: Crash[] = [];
  await using starts = new Starts(mode);
  let first = 0;
  const acknowledged = new AcknowledgedState();
  for (const { disk, at } of stops(new Disk(), trace, points, (mark) => acknowledged.take(mark))) {
    const path = join(`${root}.${twice.has(first) ? 'again' : 'once'}`, String(first));
    const crash: Crash = { name: `power loss at record ${at}`, path, guarantees: acknowledged.now };
    writeImage(disk.crash(random), path);
    if (twice.has(first)) onceMore.push(crash);
    else await starts.begin(crash);
    first++;
    if (starts.problems.length >= wrongMax) break;
  }
  const second =
    starts.problems.length > 0 || onceMore.length === 0 ? 0 : await crashDuringRestart(`${root}.again`, onceMore, random, starts);
  await starts.settle();
  return { problems: starts.problems, first, second };
}

/** Records the start from each image, creates another power loss during that start, and starts a member from the result. */
async function crashDuringRestart(root: string, crashes: readonly Crash[], random: Random, starts: Starts): Promise<number> {
  const before = readImage(root);
  const recording = { root, trace: `${root}.trace`, marks: `${root}.marks`, syncMicros: 300 };
  {
    await using recordedStarts = new Starts('checkpoint', { library, recording });
    for (const crash of crashes) await recordedStarts.begin(crash);
    await recordedStarts.settle();
    starts.problems.push(...recordedStarts.problems);
  }

  const trace = readTrace(recording.trace, root);
  const begins = trace.flatMap((one, at) => (one.kind === 'mark' && one.text.startsWith('image ') ? [at] : []));
  // Most power losses happen early, while the start still recovers from the first one.
  const points = begins.map((begin, i) => begin + Math.floor(random.next() ** 2 * ((begins[i + 1] ?? trace.length) - begin)));
  let acknowledged = new AcknowledgedState();
  let second = 0;
  const onMark = (mark: string): void => {
    const begun = crashes.find(({ path }) => mark === `image ${path}`);
    if (begun === undefined) acknowledged.take(mark);
    else acknowledged = new AcknowledgedState(begun.guarantees);
  };
  for (const { disk, at } of stops(new Disk(before), trace, points, onMark)) {
    const { name, path } = crashes[second]!;
    const left = `${root}.second/${second}`;
    writeImage(disk.crash(random, relative(root, path)), left);
    await starts.begin({ name: `${name}, then during the restart at record ${at}`, path: left, guarantees: acknowledged.now });
    second++;
  }
  return second;
}

function recordLoad(mode: SyncMode, seed: number): { readonly root: string; readonly trace: TraceRecord[] } {
  const root = scratch.inside(`root-${mode}-${seed}`);
  mkdirSync(root, { mode: 0o700 });
  const recording = { root, trace: `${root}.trace`, marks: `${root}.marks`, syncMicros: 300 };
  const program = join(import.meta.dirname, 'member-child.ts');
  const args = [
    '--conditions=@env-cli/source',
    program,
    mode,
    root,
    recording.marks,
    String(seed),
    String(writesEach),
    `${root}.donor`,
  ];
  const { status, stderr } = spawnSync(process.execPath, args, {
    env: recorded(library, recording),
    encoding: 'utf8',
    timeout: 60_000,
  });
  if (status !== 0) throw new Error(`the member under load exited with ${status}: ${stderr}`);
  return { root, trace: readTrace(recording.trace, root) };
}

/**
 * Starts members from images, in two processes at a time. Deletes each image after its start, except if the starts are recorded.
 */
class Starts {
  readonly #mode: SyncMode;
  readonly #starters: Starter[];
  readonly #keepsImages: boolean;
  /** One line for each problem, with the crash that caused it. */
  readonly problems: string[] = [];
  readonly #busy = new Map<Starter, Promise<void>>();

  constructor(mode: SyncMode, recording: ConstructorParameters<typeof Starter>[0] = null) {
    this.#mode = mode;
    this.#keepsImages = recording !== null;
    // Recorded starts must run one after the other.
    this.#starters = recording === null ? [new Starter(), new Starter()] : [new Starter(recording)];
  }

  /** Resolves once a process is free and has started with this image. */
  async begin(crash: Crash): Promise<void> {
    const free = () => this.#starters.find((one) => !this.#busy.has(one));
    if (free() === undefined) await Promise.race(this.#busy.values());
    const starter = free()!;
    this.#busy.set(starter, this.#start(starter, crash));
  }

  /** Resolves when all images were checked. */
  async settle(): Promise<void> {
    await Promise.all(this.#busy.values());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.settle();
    for (const starter of this.#starters) await starter.close();
  }

  async #start(starter: Starter, { name, path, guarantees }: Crash): Promise<void> {
    const found = await starter.findProblem({ mode: this.#mode, path, guarantees });
    if (found !== null) this.problems.push(`${name}: ${found}`);
    if (!this.#keepsImages) rmSync(path, { recursive: true });
    this.#busy.delete(starter);
  }
}

/** Replays a trace and stops after each of the given records. */
function* stops(
  disk: Disk,
  trace: readonly TraceRecord[],
  points: readonly number[],
  onMark: (mark: string) => void,
): Generator<{ readonly disk: Disk; readonly at: number }> {
  const ascending = points.toSorted((a, b) => a - b);
  let next = 0;
  for (const [at, one] of trace.entries()) {
    disk.play(one);
    if (one.kind === 'mark') onMark(one.text);
    for (; ascending[next] === at; next++) yield { disk, at };
  }
}
