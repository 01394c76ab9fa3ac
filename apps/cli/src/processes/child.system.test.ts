import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';

import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { describeWhere, linuxMissing } from '../../../../test/support/capability.ts';
import { Child } from './child.ts';
import { processesOfProc, processesOfPs } from './process-table.ts';

/** Connects to the test, and reports its id and each SIGTERM. With the argument `stubborn`, it outlives SIGTERM. */
const worker = `
  const socket = require('node:net').connect(process.env.PORT, '127.0.0.1');
  process.on('SIGTERM', () => socket.write(' TERM', () => process.argv[1] === 'stubborn' || process.exit()));
  socket.on('close', () => process.exit()).write(String(process.pid));`;

const server = createServer();
let socket: Socket;
beforeEach(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterEach(() => {
  socket?.destroy();
  server.close();
});

/** Runs a shell script in which `worker` starts the worker. */
async function start(
  script: string,
  graceMs: number,
  isRestartable = true,
): Promise<{ child: Child; isRunning: () => boolean; heard: Promise<string> }> {
  const env = { PATH: process.env['PATH'], PORT: String((server.address() as AddressInfo).port), N: process.execPath, W: worker };
  const connected = once(server, 'connection');
  const child = await Child.start(['sh', '-c', script.replace('worker', '"$N" -e "$W"')], env, { graceMs, isRestartable });
  [socket] = (await connected) as [Socket];
  const pid = Number(String((await once(socket, 'data'))[0]));
  let text = '';
  socket.on('data', (part) => (text += String(part))).on('error', () => undefined);
  const heard = new Promise<string>((resolve) => socket.on('close', () => resolve(text)));
  return { child, isRunning: () => processesOfProc().some((each) => each.pid === pid), heard };
}

describeWhere('the processes of a command', linuxMissing, () => {
  test.each([
    ['a child of a shell that forwards no signal', 'worker; :'],
    ['a process three levels down', '( (worker; :); :); :'],
    ['a child in its own session', 'setsid worker; :'],
    ['a child without the variables of the command', 'env -u ENV_CLI_RUN_ID worker; :'],
    ['a process whose parent ended earlier', '(worker &); exec sleep 600'],
  ])('a stop ends %s with one SIGTERM', async (_what, script) => {
    const { child, isRunning, heard } = await start(script, 600_000);
    await child.stop();
    expect([isRunning(), await heard]).toEqual([false, ' TERM']);
  });

  test('a stop kills a process that outlives SIGTERM, also below a parent that ignores it', async () => {
    const { child, isRunning } = await start('trap : TERM; worker stubborn; :', 200);
    await child.stop();
    expect(isRunning()).toBe(false);
  });

  test('a parent that handles SIGTERM stops its workers itself', async () => {
    const { child, heard } = await start("trap 'kill -KILL $!; wait; exit 3' TERM; worker & wait", 600_000);
    await child.stop();
    expect([await child.exited, await heard]).toEqual([3, '']);
  });

  test.each(['SIGTERM', 'SIGHUP'] as const)('a wrapper that ends by a forwarded %s leaves no process', async (signal) => {
    const { child, isRunning } = await start('worker; :', 600_000);
    child.signal(signal);
    await child.exited;
    expect(isRunning()).toBe(false);
  });

  test('without --watch, a forwarded signal reaches only the command', async () => {
    const { child, isRunning } = await start('worker; :', 200, false);
    child.signal('SIGTERM');
    expect([await child.exited, isRunning()]).toEqual([143, true]);
  });

  test('a command that ends by itself may leave a process', async () => {
    const { child, isRunning } = await start('worker &', 600_000);
    expect([await child.exited, isRunning()]).toEqual([0, true]);
  });

  test('ps, which other systems use, reports the same parent as /proc', () => {
    const own = { pid: process.pid, parentPid: process.ppid };
    for (const list of [processesOfPs(), processesOfProc()]) expect(list).toContainEqual(expect.objectContaining(own));
  });
});
