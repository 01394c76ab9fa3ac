import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

test('the program exits with its code and its output while a name lookup hangs', () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-exit-'));
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  // Opening a pipe without a writer blocks the only thread of the pool, as a name server that is down would.
  const program = `
    import { lookup } from 'node:dns';
    import { open } from 'node:fs';
    import { exit } from ${JSON.stringify(new URL('exit.ts', import.meta.url).href)};
    open(${JSON.stringify(pipe)}, () => {});
    lookup('localhost', () => {});
    process.stdout.write('done', () => exit(7));`;
  const options = { env: { UV_THREADPOOL_SIZE: '1' }, encoding: 'utf8', timeout: 25_000, killSignal: 'SIGKILL' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], options);
  rmSync(folder, { recursive: true });
  expect({ status, stdout, stderr }).toEqual({ status: 7, stdout: 'done', stderr: '' });
});
