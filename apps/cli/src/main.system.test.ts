import { fork, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { ChangeKind } from '@env-cli/wire';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../test/kit/folder.ts';
import { describeWhere, linuxMissing } from '../../../test/support/capability.ts';
import { FakeMember, FakeRefusal } from './testing/fake-member.ts';

const main = fileURLToPath(new URL('./main.ts', import.meta.url));
const variables = [
  { name: 'DB_URL', value: 'postgres://db' },
  { name: 'KEY', value: 's3cret', secret: true },
  { name: 'PATH_PREFIX', value: 'a\nb' },
];
const children: ChildProcess[] = [];
let fakeMember: FakeMember;

beforeAll(async () => {
  const many = Array.from({ length: 1000 }, (_, i) => ({ name: `payments/${String(i).padStart(100, '0')}` }));
  fakeMember = await FakeMember.start({
    'Environments.Get': ({ options }) => ({
      environment: { name: 'e', variables: options.view === 2 ? variables : [{ name: 'KEY', secret: true, valueBytes: 6n }] },
    }),
    // The list has no end. Only the reader can end it by closing the pipe.
    'Environments.List': () => ({ environments: many, nextPageToken: 'next', listRevision: 1n }),
  });
});
afterAll(() => fakeMember.stop());
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
});

/** Starts the program from its sources, in a separate process group. */
function start(...args: string[]): ChildProcess & { stdout: NodeJS.ReadableStream; stderr: NodeJS.ReadableStream } {
  const child = spawn(process.execPath, ['--conditions=@env-cli/source', main, ...args], {
    env: { ...process.env, ENV_CLI_ENDPOINT: fakeMember.address, DB_URL: 'the parent’s', INHERITED: 'yes' },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  children.push(child);
  return child;
}

function startWithChannel(...args: string[]): { ran: ChildProcess; messages: unknown[] } {
  const env = { ...process.env, ENV_CLI_ENDPOINT: fakeMember.address };
  const ran = fork(main, args, { env, execArgv: ['--conditions=@env-cli/source'], silent: true });
  const messages: unknown[] = [];
  children.push(ran.on('message', (message) => messages.push(message)));
  return { ran, messages };
}

async function read(stream: NodeJS.ReadableStream): Promise<string> {
  let text = '';
  for await (const part of stream) text += String(part);
  return text;
}

async function ended(child: ReturnType<typeof start>): Promise<{ code: number | null; stdout: string; stderr: string }> {
  const [stdout, stderr, [code]] = await Promise.all([read(child.stdout), read(child.stderr), once(child, 'close')]);
  return { code: code as number | null, stdout, stderr };
}

/** A command that prints its process ID and the value of V, then runs `script`. */
const reportingCommand = (script: string): readonly string[] => [
  '--',
  process.execPath,
  '-e',
  // The output shows that the signal handlers are ready.
  `${script}; console.log(process.pid, process.env.V); setInterval(() => {}, 1000)`,
];

/** Returns a function that reads the next output line. */
function linesOf(child: ReturnType<typeof start>, input = child.stdout): () => Promise<string> {
  const lines = createInterface({ input })[Symbol.asyncIterator]();
  return async () => (await lines.next()).value as string;
}

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

describe('run', () => {
  const show =
    'console.log(JSON.stringify([process.env.DB_URL, process.env.KEY, process.env.PATH_PREFIX, process.env.INHERITED, ...process.argv.slice(1)])); process.exit(7)';

  test('run passes the variables and all arguments to the command, and returns its exit code', async () => {
    const ran = await ended(start('run', 'e', '--', process.execPath, '-e', show, '--', '--reveal', '-x', 'two words'));
    expect(ran).toEqual({
      code: 7,
      stdout: '["postgres://db","s3cret","a\\nb","yes","--reveal","-x","two words"]\n',
      stderr: '',
    });
  });

  test('run forwards a signal, and returns 128 plus the signal number if the signal ends the command', async () => {
    const graceful = start(
      'run',
      'e',
      '--',
      process.execPath,
      '-e',
      "process.on('SIGTERM', () => process.exit(9)); console.log('up'); setInterval(() => {}, 1000)",
    );
    await once(graceful.stdout, 'data');
    graceful.kill('SIGTERM');
    expect(await ended(graceful)).toMatchObject({ code: 9 });
    const killed = start('run', 'e', '--', process.execPath, '-e', "console.log('up'); setInterval(() => {}, 1000)");
    await once(killed.stdout, 'data');
    killed.kill('SIGINT');
    expect(await ended(killed)).toMatchObject({ code: 130 });
  });

  test.each([
    ['the process group of env-cli, as Ctrl-C does', (pid: number) => -pid],
    ['env-cli alone', (pid: number) => pid],
  ])('the command of env-cli run receives a signal only once if the signal is sent to %s', async (_to, target) => {
    const script = `
      let signals = 0;
      process.on('SIGINT', () => console.log('SIGINT', ++signals));
      process.on('SIGTERM', () => process.exit(signals));
      console.log('ready'); setInterval(() => {}, 1000)`;
    const ran = start('run', 'e', '--', process.execPath, '-e', script);
    const next = linesOf(ran);
    expect(await next()).toBe('ready');
    process.kill(target(ran.pid!), 'SIGINT');
    expect(await next()).toBe('SIGINT 1');
    // Signals are forwarded in order, so a second SIGINT would arrive before this signal.
    ran.kill('SIGTERM');
    expect((await once(ran, 'exit'))[0]).toBe(1);
  });

  test.each([
    ['the process group of env-cli', (pid: number) => -pid],
    ['env-cli alone', (pid: number) => pid],
  ])('the command of env-cli run receives each signal that servers use once, if it is sent to %s', async (_to, target) => {
    const signals = ['SIGWINCH', 'SIGTTIN', 'SIGTTOU', 'SIGTSTP', 'SIGCONT', 'SIGALRM', 'SIGABRT', 'SIGUSR1', 'SIGTERM'];
    const script = `for (const name of ${JSON.stringify([...signals, 'SIGUSR2'])}) process.on(name, () => console.log(name))`;
    const ran = start('run', 'e', ...reportingCommand(script));
    const next = linesOf(ran);
    const pid = Number.parseInt(await next());
    try {
      for (const signal of signals) {
        process.kill(target(ran.pid!), signal);
        expect(await next()).toBe(signal);
        // Signals are forwarded in order, so a second one would arrive before this one.
        // It must differ from all of them, because the kernel merges equal signals that are pending.
        ran.kill('SIGUSR2');
        expect(await next()).toBe('SIGUSR2');
      }
    } finally {
      process.kill(pid, 'SIGKILL');
    }
  });

  test.each([[[]], [['--mask']]])(
    'run passes messages between its parent and the command, up to the last one (%j)',
    async (flags) => {
      const script = "process.once('message', (got) => process.send({ got }, () => process.exit(3))); process.send('ready')";
      const { ran, messages } = startWithChannel('run', 'e', ...flags, '--', process.execPath, '-e', script);
      ran.send('early');
      expect([(await once(ran, 'close'))[0], messages]).toEqual([3, ['ready', { got: 'early' }]]);
    },
  );

  test('run keeps the channel of its parent from a command that is not Node.js, and says so', async () => {
    const script = '(echo text >&3) 2>/dev/null; echo "channel ${NODE_CHANNEL_FD:-none}"';
    const { ran } = startWithChannel('run', 'e', '--', 'sh', '-c', script);
    expect(await ended(ran as ReturnType<typeof start>)).toEqual({
      code: 0,
      stdout: 'channel none\n',
      stderr: expect.stringMatching(/^env-cli: the IPC channel .* 'sh' is not Node\.js\. .*env-cli-run\n$/),
    });
  });

  test('run gives the channel of its parent to a script whose first line names Node.js', async () => {
    const folder = useFolder();
    writeFileSync(join(folder, 'serve'), "#!/usr/bin/env node\nprocess.send('ready')", { mode: 0o700 });
    const { ran, messages } = startWithChannel('run', 'e', '--', join(folder, 'serve'));
    expect([await ended(ran as ReturnType<typeof start>), messages]).toEqual([{ code: 0, stdout: '', stderr: '' }, ['ready']]);
  });

  test('the command of run notices when the parent closes its channel', async () => {
    const script = "process.on('disconnect', () => process.exit(4)); process.send('ready')";
    const { ran } = startWithChannel('run', 'e', '--', process.execPath, '-e', script);
    ran.once('message', () => ran.disconnect());
    expect((await once(ran, 'exit'))[0]).toBe(4);
  });

  test.each([
    ['the command does not exist', 127, './no-such-command'],
    ['the file is not executable for you', 126, '/'],
    ['not a directory', 126, `${main}/x`],
    ['the command is empty', 2, ''],
  ])("run prints '%s' with exit code %i", async (text, code, command) => {
    const ran = await ended(start('run', 'e', '--', command));
    expect(ran).toMatchObject({ code, stdout: '', stderr: expect.stringContaining(text) });
  });
});

/** Longer than the limit of Linux for one variable. */
const tooLong = 'x'.repeat(150_000);
const tooLongMessage = 'V (150002 bytes) is too long. The limit is 131071 bytes for each variable, including its name.';

describe('run --watch', () => {
  /** The value of V, and a function that sends an event to the watch. */
  let value: string;
  let revision: bigint;
  let notifyWatch: (response: object) => void;
  let watchStarted: Promise<void>;

  beforeEach(() => {
    [value, revision] = ['1', 8n];
    const begun = Promise.withResolvers<void>();
    watchStarted = begun.promise;
    Object.assign(fakeMember.handlers, {
      'Environments.Get': () => ({
        environment: { name: 'e', variables: [{ name: 'V', value }], modifyRevision: revision, version: revision },
      }),
      'Environments.Watch': () => ({
        responses: [{ event: { case: 'started', value: { startRevision: 9n } }, revision: 8n, resumeToken: 'r' }],
        begun: (more: typeof notifyWatch) => {
          notifyWatch = more;
          begun.resolve();
        },
      }),
    });
  });
  let before: typeof fakeMember.handlers;
  beforeAll(() => {
    before = { ...fakeMember.handlers };
  });
  afterAll(() => {
    Object.assign(fakeMember.handlers, before);
  });

  function change(to: string, kind: ChangeKind = ChangeKind.UPDATED): void {
    value = to;
    revision += 1n;
    const changes = [
      { revision, environment: 'e', kind, version: revision, variables: [{ name: 'V', after: { name: 'V', value } }] },
    ];
    notifyWatch({ event: { case: 'changes', value: { changes } }, revision, resumeToken: `r${revision}` });
  }

  test('run --watch restarts the command after a change, and returns the exit code of the last command', async () => {
    const ran = start('run', 'e', '--watch', ...reportingCommand("process.on('SIGTERM', () => process.exit(5))"));
    const stderr = read(ran.stderr);
    const next = linesOf(ran);
    const [pid, first] = (await next()).split(' ');
    await watchStarted;
    // This event does not change the variables of the command, so the command keeps running.
    change('1');
    change('2');
    const [, second] = (await next()).split(' ');
    expect([first, second, isAlive(Number(pid))]).toEqual(['1', '2', false]);
    ran.kill('SIGTERM');
    expect((await once(ran, 'exit'))[0]).toBe(5);
    expect(await stderr).toBe('env-cli: e has changed (revision 10): restarting the command\n');
  });

  test('run --watch gives each restarted command the channel of its parent', async () => {
    const script = "process.on('message', (code) => process.exit(code)); process.send(process.env.V)";
    const { ran, messages } = startWithChannel('run', 'e', '--watch', '--', process.execPath, '-e', script);
    await Promise.all([once(ran, 'message'), watchStarted]);
    change('2');
    await once(ran, 'message');
    ran.send(6);
    expect([(await once(ran, 'exit'))[0], messages]).toEqual([6, ['1', '2']]);
  });

  test('run --watch says only once that a command gets no channel', async () => {
    const { ran } = startWithChannel('run', 'e', '--watch', '--', 'sh', '-c', 'echo $V; [ $V = 2 ] || exec sleep 600');
    const stderr = read(ran.stderr!);
    await Promise.all([once(ran.stdout!, 'data'), watchStarted]);
    change('2');
    expect((await stderr).match(/IPC channel|restarting/g)).toEqual(['IPC channel', 'restarting']);
  });

  test('run without --watch makes one call', async () => {
    const earlier = fakeMember.requests.length;
    expect((await ended(start('run', 'e', '--', process.execPath, '--version'))).code).toBe(0);
    expect(fakeMember.requests.slice(earlier)).toMatchObject([{ method: 'Environments.Get' }]);
  });

  test('run --watch kills a command that does not end within the grace period', async () => {
    const ran = start('run', 'e', '--watch', '--grace', '200ms', ...reportingCommand("process.on('SIGTERM', () => undefined)"));
    const next = linesOf(ran);
    const [pid] = (await next()).split(' ');
    await watchStarted;
    change('2');
    const [last, second] = (await next()).split(' ');
    expect([second, isAlive(Number(pid))]).toEqual(['2', false]);
    process.kill(Number(last), 'SIGKILL');
    expect((await once(ran, 'exit'))[0]).toBe(137);
  });

  describeWhere('variables that are too long for a process', linuxMissing, () => {
    test('run --watch keeps the running command if the new variables are too long for a process', async () => {
      const ran = start('run', 'e', '--watch', ...reportingCommand("process.on('SIGTERM', () => process.exit(5))"));
      const [next, nextError] = [linesOf(ran), linesOf(ran, ran.stderr)];
      const [pid] = (await next()).split(' ');
      await watchStarted;
      change(tooLong);
      expect(await nextError()).toContain(
        `but the command was not restarted: cannot start '${process.execPath}': ${tooLongMessage}`,
      );
      expect(isAlive(Number(pid))).toBe(true);
      change('3');
      expect((await next()).split(' ')[1]).toBe('3');
      ran.kill('SIGTERM');
      expect((await once(ran, 'exit'))[0]).toBe(5);
    });

    test('run names a variable that is too long for a process, and returns exit code 126', async () => {
      value = tooLong;
      const ran = await ended(start('run', 'e', '--', process.execPath, '--version'));
      expect(ran).toMatchObject({ code: 126, stdout: '', stderr: expect.stringContaining(tooLongMessage) });
      expect(ran.stderr.trimEnd().split('\n')).toHaveLength(1);
    });
  });

  test('run --watch --on-change signal sends the signal, and ends with the command', async () => {
    const script = "process.on('SIGHUP', () => { console.log('told'); process.exit(3) })";
    const ran = start('run', 'e', '--watch', '--on-change', 'signal=HUP', ...reportingCommand(script));
    const next = linesOf(ran);
    await next();
    await watchStarted;
    change('2');
    expect(await next()).toBe('told');
    expect((await once(ran, 'exit'))[0]).toBe(3);
  });

  test('run --watch keeps the command running when the environment is deleted', async () => {
    const ran = start('run', 'e', '--watch', ...reportingCommand("process.on('SIGUSR2', () => process.exit(4))"));
    await linesOf(ran)();
    await watchStarted;
    fakeMember.handlers['Environments.Get'] = () =>
      new FakeRefusal('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', 'there is no environment e', { environment: 'e' });
    change('', ChangeKind.DELETED);
    let output = '';
    for await (const part of ran.stderr) {
      output += String(part);
      if (output.endsWith('\n')) break;
    }
    expect(output).toBe('env-cli: e was deleted. The command keeps running with its current variables\n');
    ran.kill('SIGUSR2');
    expect((await once(ran, 'exit'))[0]).toBe(4);
  });
});

test('a closed pipe ends the program without an error', async () => {
  const list = start('list');
  await once(list.stdout, 'data');
  (list.stdout as NodeJS.ReadableStream & { destroy(): void }).destroy();
  const stderr = await read(list.stderr);
  if (list.exitCode === null) await once(list, 'exit');
  expect({ code: list.exitCode, stderr }).toEqual({ code: 0, stderr: '' });
});
