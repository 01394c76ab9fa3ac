import { spawnSync } from 'node:child_process';

/** Builds the programs that the suites of the jest project `programs` start. Without changes this takes about two seconds. */
export default function buildPrograms() {
  const { status } = spawnSync('npm', ['run', '--silent', 'build'], {
    stdio: ['ignore', 2, 2],
    shell: process.platform === 'win32',
  });
  if (status !== 0) throw new Error('The programs could not be built; the messages of the build are above.');
}
