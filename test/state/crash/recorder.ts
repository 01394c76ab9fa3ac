import { spawnSync } from 'node:child_process';
import { mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';

import { describeWhere } from '../../support/capability.ts';

/**
 * The options of a recording of all changes under `root`. See recorder.c. All paths are absolute. `root` must exist, and the
 * other paths must be outside it.
 */
export interface Recording {
  readonly root: string;
  readonly trace: string;
  /** Each line that the process writes to this file becomes a mark in the trace. */
  readonly marks: string;
  /** Additional duration of every sync, so that more writes happen during a sync. Defaults to 0. */
  readonly syncMicros?: number;
  /** From this sync on (counted from 1), all syncs fail with EIO. Defaults to none. */
  readonly failSync?: number;
}

/** The reason why processes cannot be recorded on this machine, or null. */
function recorderMissing(): string | null {
  if (process.platform !== 'linux') return `the recorder needs Linux, and this machine runs ${process.platform}`;
  if (spawnSync('cc', ['--version']).status !== 0) return 'no C compiler is installed under the name cc';
  return null;
}

/** `describe` for tests that record a process. */
export function describeRecorded(title: string, tests: () => void): void {
  describeWhere(title, recorderMissing(), tests);
}

/** Builds the recorder into `directory` and returns its path. */
export function buildRecorder(directory: string): string {
  mkdirSync(directory, { recursive: true });
  const library = join(directory, 'recorder.so');
  const source = join(import.meta.dirname, 'recorder.c');
  const built = spawnSync(
    'cc',
    ['-O2', '-Wall', '-Wextra', '-Werror', '-Wno-unused-parameter', '-shared', '-fPIC', '-o', library, source, '-lpthread'],
    {
      encoding: 'utf8',
    },
  );
  if (built.status !== 0) throw new Error(`cc could not build ${source}:\n${built.stderr}`);
  return library;
}

/** The environment variables of a recorded process. */
export function recorded(library: string, recording: Recording): NodeJS.ProcessEnv {
  return {
    ...process.env,
    LD_PRELOAD: library,
    // With io_uring, libuv would write without the C library, and the recorder would not see these writes.
    UV_USE_IO_URING: '0',
    CRASH_ROOT: realpathSync(recording.root),
    CRASH_TRACE: recording.trace,
    CRASH_MARKS: recording.marks,
    CRASH_SYNC_US: String(recording.syncMicros ?? 0),
    CRASH_FAIL_SYNC: String(recording.failSync ?? 0),
  };
}
