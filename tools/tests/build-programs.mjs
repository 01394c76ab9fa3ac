import { spawnSync } from 'node:child_process';

/** Builds the programs that the suites of the jest project `programs` start. */
export default function buildPrograms() {
  const { status } = spawnSync(process.execPath, ['tools/build/bundle.mjs'], { stdio: ['ignore', 2, 2] });
  if (status !== 0) throw new Error('The programs could not be built; the messages of the build are above.');
}
