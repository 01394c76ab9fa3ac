import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';

let cluster: Cluster;

const set = (...words: readonly string[]): Promise<unknown> => cluster.admin.run(['set', '--create', '--secret', ...words]);

/** Runs a shell script in which `masked` is `env-cli run --mask`. */
function start(script: string, ...args: readonly string[]) {
  const env = { ...cluster.admin.env, NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] };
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
    cluster = await useCluster();
    await set('ci', 'KEY=zebra-stripes', `STORE=${Buffer.from('\xffbinary\0key', 'latin1').toString('base64')}`);
  });

  test('both streams and secret files are masked, and other bytes and the exit code stay', async () => {
    const bytes = randomBytes(300_000);
    const script = 'echo "a $KEY" > /dev/stderr; cat "$STORE_FILE" -; printf zebra; exit 7';
    const { child, ended } = masked(script, '--secret-file STORE --decode STORE');
    child.stdin.end(bytes);
    const { code, stdout, stderr } = await ended;
    expect([code, stderr, stdout === `***${bytes.toString('latin1')}zebra`]).toEqual([7, 'a ***\n', true]);
  });

  test('shells, Python, Node.js, jq and curl print no secret with their escapes', async () => {
    const values = ['otter$Kq7!river', "otter's''river'", 'otter+Ab/river=', 'otter <&"\\%`> river', '#otter\t\u001bö😀river'];
    await set('escapes', ...values.map((value, index) => `PW${index}=${value}`));
    const server = createServer((request, response) => response.end(`${request.url}\n`)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const python = 'repr(v), ascii(v), v.encode(), json.dumps(json.dumps(v)), html.escape(v), shlex.quote(v), p.quote_plus(v)';
    const commands = [
      'bash --norc -c "export -p; set" | grep "PW[0-9]="',
      `LC_ALL=C bash --norc -xc 'printf "%q\\n" "$1"; echo "\${1@Q}"' - "$v" 2>&1`,
      'dash -c "export; set" | grep "PW[0-9]="',
      `python3 -c 'import html, json, shlex, sys, urllib.parse as p; v = sys.argv[1]; print(${python})' "$v"`,
      `"${process.execPath}" -p 'v = process.argv[1]; [v, escape(v), encodeURI(v), new URLSearchParams({ v }).toString()]' "$v"`,
      `jq -nr --arg v "$v" '$v | @json, @html, @uri, @sh, ([.] | @csv, @tsv)'`,
      `curl -sS --noproxy '*' -G --data-urlencode "v=$v" http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    ];
    const script = `set -e; for v in "$PW0" "$PW1" "$PW2" "$PW3" "$PW4"; do ${commands.join('; ')}; done`;
    const { code, stdout, stderr } = await start('masked escapes -- sh -c "$1"', script).ended.finally(() => server.close());
    expect([code, stderr, stdout.match(/.*(otter|river).*/g)]).toEqual([0, '', null]);
    expect(stdout.match(/^\/\?v=\*\*\*$/gm)).toHaveLength(values.length);
  });

  test('a program that parses its secrets prints no secret part, also on a terminal', async () => {
    const account = JSON.stringify({ client_id: 'shop', client_secret: 'otter-7731' }, null, 2);
    await set('parts', `ACCOUNT=${account}`, 'KEY=-----BEGIN KEY-----\\notterAAAA\\n-----END KEY-----');
    const program = 'console.log(JSON.parse(process.env.ACCOUNT), process.env.KEY.replaceAll("\\\\n", "\\n"))';
    const script = `P="$1" NO_COLOR=1 masked parts -- script -qec '"${process.execPath}" -e "$P"' /dev/null`;
    expect((await start(script, program).ended).stdout).toBe("{ client_id: 'shop', client_secret: '***' } ***\r\n");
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
