import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { describeWhere } from '../support/capability.ts';
import { cliProgram, GuardedCluster, waitMs, type Consumer, type Started } from './guarded-cluster.ts';

jest.setTimeout(3 * waitMs);
const world = new GuardedCluster();
const cli = ({ env }: Consumer, ...args: readonly string[]): Started => world.spawn([process.execPath, cliProgram, ...args], env);
const count = (text: string, part: string): number => text.split(part).length - 1;
/** Prints LEVEL, and runs until it is stopped or its `env-cli` has ended. It outlives SIGHUP. */
const reporter = ['sh', '-c', 'trap "echo reloaded" HUP; echo "level $LEVEL"; while kill -0 $PPID 2>&-; do sleep 0.1; done'];

beforeAll(() => world.start());
afterEach(() => world.killClients());
afterAll(() => world.close());

test('run --watch ends the server of npm start before the restart, and after SIGTERM', async () => {
  const consumer = await world.consumerOf('npm');
  const [port] = await freePorts(1);
  await world.admin.environments.set('npm', { PORT: String(port) });
  writeFileSync(join(world.folder, 'package.json'), '{"scripts": {"start": "node server.js; true"}}');
  writeFileSync(
    join(world.folder, 'server.js'),
    "require('node:http').createServer((_, response) => response.end(process.env.LEVEL)).listen(process.env.PORT, '127.0.0.1')",
  );
  const level = (): Promise<string | null> =>
    fetch(`http://127.0.0.1:${port}`).then(
      (response) => response.text(),
      () => null,
    );
  const ran = cli(consumer, 'run', 'npm', '--watch', '--', 'npm', 'start', '--no-update-notifier');
  await world.until(async () => (await level()) === 'info');
  await world.admin.environments.set('npm', { LEVEL: 'debug' });
  await world.until(async () => (await level()) === 'debug');
  ran.process.kill('SIGTERM');
  await ran.exited;
  expect(await level()).toBeNull();
});

const hasScript = process.platform === 'linux' && spawnSync('script', ['--version']).status === 0;
describeWhere('a terminal', hasScript ? null : 'it needs script of util-linux', () => {
  test('after a restart, the command has the first settings of the terminal, and Ctrl-Z, fg and Ctrl-C reach it', async () => {
    const { env } = await world.consumerOf('tty');
    writeFileSync(
      join(world.folder, 'ask.sh'),
      '[ $LEVEL = info ] && stty raw -echo; echo "level $LEVEL"; while read -r line </dev/tty; do echo "$LEVEL:$line"; done',
    );
    const shell = spawn('script', ['-qec', 'bash --norc -i', '/dev/null'], {
      cwd: world.folder,
      env: { ...env, PATH: process.env['PATH'], NODE: process.execPath, CLI: cliProgram, PS1: 'prompt>' },
    });
    let screen = '';
    shell.stdout.on('data', (part) => (screen += String(part)));
    const type = async (keys: string, expected: string): Promise<void> => {
      screen = '';
      shell.stdin.write(keys);
      await world.until(() => screen.includes(expected));
    };
    try {
      await type(`"$NODE" "$CLI" run tty --watch -- sh -c 'sh ask.sh; :'\n`, 'level info');
      await world.admin.environments.set('tty', { LEVEL: 'debug' });
      await world.until(() => screen.includes('level debug'));
      await type('one\n', 'one\r\ndebug:one');
      await type('\u001A', 'Stopped');
      await type('fg\n', 'ask.sh');
      await type('two\n', 'debug:two');
      // In the background, the read suspends the job.
      await type('\u001A', 'Stopped');
      await type('bg; wait %1; echo "job $?"\n', `job ${128 + constants.signals.SIGTTIN}`);
      await type('fg\n', 'ask.sh');
      await type('three\n', 'debug:three');
      await type('\u0003', 'prompt>');
      await type('echo "code $?"\n', 'code 130');
      expect(screen).toContain('code 130');
    } finally {
      shell.kill('SIGKILL');
      await once(shell, 'exit');
    }
  });
});

test('run, export and the agent name a variable that loads code, and refuse or allow it on request', async () => {
  const consumer = await world.consumerOf('code');
  await world.admin.environments.set('code', { NODE_OPTIONS: '--import=data:text/javascript,console.log(6*7)' });
  const result = async (...args: readonly string[]): Promise<[number | null, string]> => {
    const ran = cli(consumer, ...args);
    return [await ran.exited, ran.output()];
  };
  const node = ['--', process.execPath, '-e', '0'];
  const refusal = [1, expect.stringMatching(/^env-cli: refused: code sets NODE_OPTIONS, .*\n$/)];
  expect(
    await Promise.all([
      result('run', 'code', ...node),
      result('run', 'code', '--refuse-code-variables', '--allow-code-variables=NODE_OPTIONS', ...node),
      result('run', 'code', '--refuse-code-variables', ...node),
      result('export', 'code', '--reveal', '-o', 'shell', '--refuse-code-variables'),
      result('agent', 'code', '--once', '--file=code.env', '--refuse-code-variables'),
    ]),
  ).toEqual([[0, expect.stringMatching(/^env-cli: code sets NODE_OPTIONS, .*\n42\n$/)], [0, '42\n'], refusal, refusal, refusal]);
});

test('run --watch names or refuses a variable that loads code when it appears, and restarts after a forwarded SIGHUP', async () => {
  const consumer = await world.consumerOf('later');
  const warning = cli(consumer, 'run', 'later', '--watch', '--grace=1s', '--', ...reporter);
  const refusing = cli(consumer, 'run', 'later', '--watch', '--refuse-code-variables', '--', ...reporter);
  await world.until(() => [warning, refusing].every(({ output }) => output().includes('level info')));
  warning.process.kill('SIGHUP');
  await world.until(() => warning.output().includes('reloaded'));
  await world.admin.environments.set('later', { LEVEL: 'unsafe', RUBYOPT: '-rx' });
  await world.until(() => warning.output().includes('level unsafe') && refusing.output().includes('not restarted'));
  expect([warning.output(), refusing.output()]).toEqual(Array(2).fill(expect.stringContaining('later sets RUBYOPT')));
  await world.admin.environments.unset('later', ['RUBYOPT']);
  await world.until(() => refusing.output().includes('level unsafe'));
  expect(count(refusing.output(), 'restarting the command')).toBe(1);
});

test('run --watch prints one line when it loses its right, and one when it gets it again', async () => {
  const consumer = await world.consumerOf('right');
  const ran = cli(consumer, 'run', 'right', '--watch', '--', ...reporter);
  await world.until(() => ran.output().includes('level info'));
  await world.admin.access.change([{ revoke: consumer.grant }]);
  await world.until(() => ran.output().includes('updates have stopped'));
  await world.admin.access.change([{ give: consumer.grant }]);
  await world.until(() => ran.output().includes('updates have resumed'));
  expect(ran.output()).toMatch(/^level info\nenv-cli: updates have stopped: .*right.*\nenv-cli: updates have resumed\n$/);
});

test('run --watch, watch and the agent print one line when the cluster stops, and one when it returns', async () => {
  const consumer = await world.consumerOf('outage');
  const all = [
    cli(consumer, 'run', 'outage', '--watch', '--', ...reporter),
    cli(consumer, 'watch', 'outage', '--from-revision=1'),
    cli(consumer, 'agent', 'outage', '--listen=127.0.0.1:0'),
  ];
  const untilAll = (pattern: RegExp): Promise<void> => world.until(() => all.every(({ output }) => pattern.test(output())));
  await untilAll(/level info|created|serving/);
  await world.cluster.end(1);
  await untilAll(/updates have stopped: /);
  world.cluster.startMember(1);
  await untilAll(/updates have resumed\n/);
  expect(all.map(({ output }) => count(output(), 'updates have'))).toEqual([2, 2, 2]);
});
