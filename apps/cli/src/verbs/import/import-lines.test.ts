import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ChangeRequests, Regions } from '@env-cli/wire';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run, type RunOptions } from '../../testing/run-program.ts';

let fakeMember: FakeMember;
let folder: string;

beforeAll(async () => {
  fakeMember = await FakeMember.start({});
  folder = await mkdtemp(join(tmpdir(), 'env-cli-lines-'));
});

beforeEach(() => {
  fakeMember.requests.length = 0;
  fakeMember.handlers['Environments.Write'] = () => ({ revision: 9n, changed: true });
});

afterAll(async () => {
  fakeMember.stop();
  await rm(folder, { recursive: true });
});

const importLines = (args: readonly string[], options: RunOptions = {}) =>
  run(['import', ...args, '-e', fakeMember.address], options);

/** The environments of each write, in the order of the requests. */
const writeCalls = () => fakeMember.calls.filter(({ method }) => method === 'Environments.Write');
const writes = () =>
  writeCalls().map(({ request }) =>
    (request as { operations: { environment: string }[] }).operations.map((operation) => operation.environment),
  );

const lineOf = (name: string) => `{"name": "${name}", "variables": {"A": "1"}}\n`;

/** One line, and then a read error. */
async function* failingInput(): AsyncGenerator<string> {
  yield await Promise.resolve(lineOf('a'));
  throw new Error('EIO: i/o error, read');
}

/** One line, and then no further data and no end. */
async function* stalledInput(): AsyncGenerator<string> {
  yield lineOf('a');
  await new Promise(() => undefined);
}

test('import writes the environment of each line, with a prefix for the names', async () => {
  const file = join(folder, 'all.jsonl');
  const marked = '{"name": "b", "variables": {"K": {"value": "x", "secret": true}}, "labels": {"t": "1"}, "description": "d"}';
  await writeFile(file, `${lineOf('a')}\n${marked}`);
  expect(await importLines([file, 'copies', '--create'])).toEqual({
    exitCode: 0,
    stdout: '',
    stderr: `Imported 2 environments from ${file} in 0 s.\n`,
  });
  const operations = writeCalls().flatMap(({ request }) => (request as { operations: object[] }).operations);
  expect(operations).toEqual([
    { environment: 'copies/a', set: { createIfAbsent: true, variables: [{ name: 'A', value: '1' }] } },
    { environment: 'copies/b', set: { createIfAbsent: true, variables: [{ name: 'K', value: 'x', secret: true }] } },
    { environment: 'copies/b', label: { set: { t: '1' } } },
    { environment: 'copies/b', describe: { description: 'd' } },
  ]);
});

test('import says that a repeated import changed nothing', async () => {
  fakeMember.handlers['Environments.Write'] = () => ({ revision: 9n, changed: false });
  const ran = await importLines(['-', '--format', 'jsonl'], { stdin: lineOf('a') });
  expect(ran.stderr).toBe('Imported 1 environment from standard input in 0 s; none of them changed.\n');
  const asData = await importLines(['-', '--format', 'jsonl', '-o', 'json'], { stdin: lineOf('a') });
  expect(JSON.parse(asData.stdout)).toEqual({ written: 1, changed: false });
});

test('if the cluster refuses an environment, import names its line and has written the lines before it', async () => {
  fakeMember.handlers['Environments.Write'] = ({ operations }) => {
    const absent = operations.some(({ environment }: { environment: string }) => environment === 'c');
    if (!absent) return { revision: 9n, changed: true };
    return new FakeRefusal('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', 'no', { environment: 'c' });
  };
  const ran = await importLines(['-', '--format', 'jsonl'], { stdin: ['a', 'b', 'c', 'd'].map(lineOf).join('') });
  expect(ran).toMatchObject({
    exitCode: 3,
    stderr: expect.stringMatching(
      /^Written: 2 environments\. They include all lines before line 3, and possibly some later lines\./,
    ),
  });
  expect(ran.stderr).toContain('env-cli: standard input, line 3: environment c does not exist. To create it, add --create.');
  expect(writes()).toEqual([['a', 'b', 'c', 'd'], ['a'], ['b'], ['c']]);
});

test('if a line is invalid, import names it and has written the lines before it', async () => {
  const ran = await importLines(['-', '--format', 'jsonl'], { stdin: `${lineOf('a')}{"name": "b"}\n${lineOf('c')}` });
  expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/^Written before the error: 1 environment\./) });
  expect(ran.stderr).toContain('env-cli: standard input, line 2: the field variables must be an object');
  expect(writes()).toEqual([['a']]);
});

test('a refused write ends an import that waits for the next line', async () => {
  fakeMember.handlers['Environments.Write'] = () =>
    new FakeRefusal('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', 'no', { environment: 'a' });
  const ran = await importLines(['-', '--format', 'jsonl'], { stdin: stalledInput() });
  expect(ran).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('line 1: environment a does not exist') });
});

test('if a line is not UTF-8, import has written the earlier lines of the same chunk', async () => {
  const stdin = Buffer.from(['a', 'b', 'ü', 'c'].map(lineOf).join(''), 'latin1');
  const ran = await importLines(['-', '--format', 'jsonl'], { stdin });
  expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('line 3: the text is not UTF-8') });
  expect(writes()).toEqual([['a', 'b']]);
});

test('an interrupted import names the last written line', async () => {
  const interruption = new AbortController();
  fakeMember.handlers['Environments.Write'] = () => {
    interruption.abort();
    return { revision: 9n, changed: true };
  };
  const file = join(folder, 'many.jsonl');
  await writeFile(file, Array.from({ length: 50_000 }, (_, i) => lineOf(`e${i}`)).join(''));
  const { exitCode, stderr } = await importLines([file], { interrupted: interruption.signal });
  expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: expect.stringContaining('interrupted after line') });
  const line = Number(/interrupted after line (\d+)\. All lines up to this one were written\./.exec(stderr)?.[1]);
  // Writes to different environments can overtake each other.
  expect(writes().flat().toSorted()).toEqual(Array.from({ length: line }, (_, i) => `e${i}`).toSorted());
});

test('a signal during the last writes does not turn a complete import into an interrupted one', async () => {
  const interruption = new AbortController();
  fakeMember.handlers['Environments.Write'] = () => {
    interruption.abort();
    return { revision: 9n, changed: true };
  };
  const ran = await importLines(['-', '--format', 'jsonl'], { stdin: lineOf('a').trim(), interrupted: interruption.signal });
  expect(ran).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/^Imported 1 environment /) });
});

test('a signal ends an import that waits for a connection', async () => {
  const interruption = new AbortController();
  // Accepts connections, and never responds.
  const sockets: Socket[] = [];
  const silent = createServer((socket) => {
    sockets.push(socket);
    interruption.abort();
  });
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const { port } = silent.address() as AddressInfo;
  const args = ['import', '-', '--format', 'jsonl', '-e', `127.0.0.1:${port}`];
  const ran = await run(args, { stdin: lineOf('a'), interrupted: interruption.signal });
  for (const socket of sockets) socket.destroy();
  silent.close();
  expect(ran).toEqual({ exitCode: 1, stdout: '', stderr: 'env-cli: the import was interrupted. Nothing was written.\n' });
});

test('a read error does not hide how many environments were written', async () => {
  const ran = await importLines(['-', '--format', 'jsonl'], { stdin: failingInput() });
  expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/^Written before the error: 1 environment\./) });
  expect(ran.stderr).toContain('env-cli: cannot read standard input: EIO: i/o error, read\n');
});

test('with --no-secret, only marked variables are secrets', async () => {
  const stdin =
    '{"name": "a", "variables": {"A": "1", "B": {"value": "2", "type": "number"}, "K": {"value": "x", "secret": true}}}';
  expect((await importLines(['-', '--format', 'jsonl', '--no-secret'], { stdin })).exitCode).toBe(0);
  const variables = [
    { name: 'A', secret: false },
    { name: 'B', secret: false },
    { name: 'K', secret: true },
  ];
  expect(writeCalls()).toMatchObject([{ request: { operations: [{ environment: 'a', set: { variables } }] } }]);
  fakeMember.requests.length = 0;
  const dotenv = await importLines(['-', 'a', '--no-secret', '--secret-names', 'K'], { stdin: 'A=1\nK=x\n' });
  expect(dotenv.exitCode).toBe(0);
  expect(fakeMember.writes).toMatchObject([{ request: { operations: [{ set: { variables: [variables[0], variables[2]] } }] } }]);
});

test.each([
  [['all.jsonl', '--secret'], '--secret cannot be used with JSON Lines, because each line marks its own secrets'],
  [['all.jsonl', '--if-revision', '3'], '--if-revision cannot be used with JSON Lines'],
  [['all.jsonl', '--secret', '--no-secret'], '--secret cannot be used with --no-secret'],
  [['.env', 'a', '--no-secret', '--secret'], '--secret cannot be used with --no-secret'],
  [
    ['.env'],
    "name the environment, or a prefix for the files of a folder: 'env-cli import .env ENVIRONMENT'. Write a dot for the environment of the present folder",
  ],
])('import %j is a usage error', async (args, message) => {
  expect(await importLines(args)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
});

test('with --replace, a line without variables needs --allow-empty', async () => {
  const stdin = '{"name": "a", "variables": {}}\n';
  const refused = await importLines(['-', '--format', 'jsonl', '--replace'], { stdin });
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('line 1: a has no variables') });
  expect((await importLines(['-', '--format', 'jsonl', '--replace', '--allow-empty'], { stdin })).exitCode).toBe(0);
});

test('import reads what list prints as JSON Lines', async () => {
  const variables = [
    { name: 'A', value: '1', valueBytes: 1n },
    { name: 'K', value: 's3cret', secret: true, valueBytes: 6n },
  ];
  fakeMember.handlers['Environments.List'] = () => ({
    environments: ['a', 'b'].map((name) => ({ name, variables })),
    listRevision: 3n,
  });
  const { stdout } = await run(['list', '--reveal', '-o', 'jsonl', '-e', fakeMember.address]);
  fakeMember.requests.length = 0;
  expect((await importLines(['-', '--format', 'jsonl'], { stdin: stdout })).exitCode).toBe(0);
  const set = {
    variables: [
      { name: 'A', value: '1' },
      { name: 'K', value: 's3cret', secret: true },
    ],
  };
  expect(writeCalls()).toMatchObject([
    {
      request: {
        operations: [
          { environment: 'a', set },
          { environment: 'b', set },
        ],
      },
    },
  ]);
});

test('an import of JSON Lines draws a progress bar on a terminal, and removes it before the summary', async () => {
  const file = join(folder, 'progress.jsonl');
  await writeFile(file, lineOf('a') + lineOf('b'));
  let seconds = 0;
  const { exitCode, stderr } = await importLines([file], { stderrIsTerminal: true, now: () => new Date(1_000 * seconds++) });
  expect(exitCode).toBe(0);
  const [lastBar, summary] = stderr.split('\r\u001B[2K').slice(-2);
  expect(lastBar).toContain(`${'█'.repeat(30)} 100 %  2 environments`);
  expect(summary).toContain('Imported 2 environments');
});

test('a large import needs far fewer lists of temporary values than it has environments', async () => {
  const member = await FakeMember.start(
    {
      'Environments.Write': () => ({ revision: 9n, changed: true }),
      'ChangeRequests.List': () => ({}),
      'Regions.List': () => ({}),
    },
    [ChangeRequests, Regions],
  );
  try {
    const stdin = Array.from({ length: 2_000 }, (_, at) => lineOf(`many/${at}`)).join('');
    expect(await run(['import', '-', '--format', 'jsonl', '-e', member.address], { stdin })).toMatchObject({ exitCode: 0 });
    const lists = member.calls.filter(({ method }) => method === 'ChangeRequests.List');
    expect(lists.length).toBeGreaterThan(0);
    expect(lists.length).toBeLessThanOrEqual(300);
  } finally {
    member.stop();
  }
});
