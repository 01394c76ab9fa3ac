import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The progress of a long run. */
export interface Progress {
  /** A hash of the sources. With other sources, a seed produces a different run. */
  readonly sources: string;
  readonly firstSeed: number;
  readonly nextSeed: number;
  readonly runs: number;
  readonly events: number;
  readonly virtualMs: number;
  readonly seconds: number;
}

const libs = fileURLToPath(new URL('../../../', import.meta.url));
const ranIn = [
  'shared/support',
  'consensus/raft',
  'state/keyspace',
  'mirrors/mirroring',
  'state/environments',
  'consensus/replica',
  'consensus/simulation',
];

/** A hash of all sources that take part in a run. */
export function sourcesDigest(): string {
  const hash = createHash('sha256');
  for (const lib of ranIn) {
    const folder = join(libs, lib, 'src');
    for (const file of readdirSync(folder, { encoding: 'utf8', recursive: true }).toSorted())
      if (file.endsWith('.ts') && !file.endsWith('.test.ts'))
        hash.update(`${lib}/${file}\0`).update(readFileSync(join(folder, file)));
  }
  return hash.digest('hex').slice(0, 16);
}

/** Reads the saved progress. Null if there is none for these sources. */
export function readProgress(file: string, sources: string, firstSeed: number): Progress | null {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
  const progress = JSON.parse(text) as Progress;
  return progress.sources === sources && progress.firstSeed === firstSeed ? progress : null;
}

/** Replaces the file atomically. */
export function writeProgress(file: string, progress: Progress): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.new`, `${JSON.stringify(progress)}\n`);
  renameSync(`${file}.new`, file);
}
