import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { describeWhere, linuxMissing } from '../support/capability.ts';
import { LocalCluster } from '../support/cluster.ts';

jest.setTimeout(120_000);

let cluster: LocalCluster;

async function set(...words: readonly string[]): Promise<void> {
  expect((await run(['set', '-e', cluster.addresses, '--create', '--secret', ...words])).exitCode).toBe(0);
}

/** Runs a shell script in which `masked` is `env-cli run --mask`. */
function start(script: string, ...args: readonly string[]) {
  const env = { PATH: process.env['PATH'], ENV_CLI_ENDPOINT: cluster.addresses, ENV_CLI_TIMEOUT: '30s' };
  const masked = `"${process.execPath}" apps/cli/bin/env-cli.js run --mask`;
  const child = spawn('sh', ['-c', script.replace('masked', masked), 'sh', ...args], { env });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].on('data', (bytes: Buffer) => (output[name] += bytes.toString('latin1')));
  return { child, output, ended: once(child, 'close').then(([code]) => ({ code: code as number, ...output })) };
}

const masked = (script: string, flags = '') => start(`exec masked ci ${flags} -- sh -c "$1"`, script);

describeWhere('run --mask', linuxMissing, () => {
  beforeAll(async () => {
    cluster = await LocalCluster.start({ memberCount: 1 });
    await set('ci', 'KEY=zebra-stripes', `STORE=${Buffer.from('\xffbinary\0key', 'latin1').toString('base64')}`);
  });
  afterAll(() => cluster?.close());

  test('both streams and secret files are masked, and other bytes and the exit code stay', async () => {
    const bytes = randomBytes(300_000);
    const script = 'echo "a $KEY" > /dev/stderr; cat "$STORE_FILE" -; printf zebra; exit 7';
    const { child, ended } = masked(script, '--secret-file STORE --decode STORE');
    child.stdin.end(bytes);
    const { code, stdout, stderr } = await ended;
    expect([code, stderr, stdout === `***${bytes.toString('latin1')}zebra`]).toEqual([7, 'a ***\n', true]);
  });

  test('the streams keep their order in one file, and a short secret is named', async () => {
    await set('short', 'PIN=123');
    const { stdout } = await start('masked short -- sh -c "$1" 2>&1', 'for n in 1 2; do echo o; echo e >&2; done').ended;
    expect(stdout).toBe('env-cli: not masked, because shorter than 4 bytes: PIN\no\ne\no\ne\n');
  });

  test('output is masked without mkfifo, and a missing command has its exit code', async () => {
    expect(await start('PATH=/none masked ci -- /bin/sh -c "$1"', 'echo $KEY; echo $KEY >&2').ended).toEqual({
      code: 0,
      stdout: '***\n',
      stderr: '***\n',
    });
    expect((await start('masked ci -- ./none').ended).code).toBe(127);
  });

  test('a closed pipe ends the command, and a full disk fails the run', async () => {
    expect((await start('masked ci -- yes | head -n 1').ended).stdout).toBe('y\n');
    expect(await start('masked ci -- echo a > /dev/full').ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('ENOSPC'),
    });
  });

  test('a signal reaches the command while the reader has stopped', async () => {
    const { child, output, ended } = masked("trap 'kill $!; echo $KEY >&2; exit 3' TERM; yes & echo ready >&2; wait");
    child.stdout.pause();
    await until(() => output.stderr === 'ready\n' && child.stdout.readableLength >= child.stdout.readableHighWaterMark);
    child.kill('SIGTERM');
    await until(() => output.stderr === 'ready\n***\n');
    child.stdout.resume();
    const { code, stdout } = await ended;
    expect([code, stdout.length < 4 * 1024 * 1024]).toEqual([3, true]);
  });

  test('a process that keeps the pipe open does not keep the run', async () => {
    const { child, ended } = masked('exec 3<&0; cat <&3 & echo $KEY');
    expect(await ended).toEqual({ code: 0, stdout: '***\n', stderr: expect.stringContaining('Its further output is lost') });
    child.stdin.destroy();
  });

  test('with --watch, old and new values are masked', async () => {
    await set('watched', 'KEY=first-value');
    const script = 'echo first-value $KEY; test $KEY != first-value || exec sleep 600';
    const { output, ended } = start('exec masked watched --watch --debounce 1ms -- sh -c "$1"', script);
    await until(() => output.stdout !== '');
    await set('watched', 'KEY=second-value');
    expect(await ended).toMatchObject({ code: 0, stdout: '*** ***\n*** ***\n' });
  });
});
