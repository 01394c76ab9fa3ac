import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { parseEnv } from 'node:util';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { DeliveryState, Environments, Health, Mirrors, PlanAction } from '@env-cli/wire';

import { useFolder } from '../../../test/kit/folder.ts';
import { freePorts } from './testing/free-ports.ts';
import { setOperation } from './testing/operations.ts';
import { Program } from './testing/program.ts';
import { TestClient } from './testing/test-server.ts';

const folder = useFolder();
let ports: number[];

beforeAll(async () => {
  ports = await freePorts(3);
});

/** Flags of a member of its own cluster. */
function alone(name: string, [api, peers, metrics] = ports): string[] {
  return [
    `--data-dir=${join(folder, name)}`,
    '--plain-secrets',
    '--insecure',
    `--listen=127.0.0.1:${api}`,
    `--peer-listen=127.0.0.1:${peers}`,
    `--metrics-port=${metrics}`,
    '--bootstrap',
  ];
}

async function outcome(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<[number | null, string]> {
  const program = new Program(args, env);
  return [await program.exited, program.output];
}

describe('a member that cannot start prints the problem, the place and the next step, and has an exit code for the cause', () => {
  let taken: Server;
  let takenPort: number;
  beforeAll(async () => {
    taken = createServer().listen(0, '127.0.0.1');
    await once(taken, 'listening');
    takenPort = (taken.address() as { port: number }).port;
    writeFileSync(join(folder, 'member.toml'), '[server]\nlisten = "127.0.0.1:1"\n\n[storage]\nmap_sise = "1GiB"\n');
    writeFileSync(join(folder, 'file'), '');
  });
  afterAll(() => new Promise((resolve) => taken.close(resolve)));

  const cases: readonly (readonly [string, () => readonly string[], number, readonly string[]])[] = [
    [
      'a mirror into its own data directory',
      () => [...alone('own-mirror'), `--default-mirror=${join(folder, 'own-mirror', 'envs')}`],
      2,
      ['mirrors.default_directory', 'is inside the data directory of this member', 'a separate directory'],
    ],
    ['an unknown flag', () => ['--lisen=a:1'], 2, ['--lisen', 'did you mean --listen?', '--help']],
    [
      'an unknown key',
      () => [`--config=${join(folder, 'member.toml')}`],
      2,
      ['member.toml, line 5', 'storage.map_sise', 'did you mean storage.map_size?'],
    ],
    [
      'an incomplete set of TLS files',
      () => [...alone('a'), '--tls-cert=/none.pem'],
      2,
      ['security.tls_ca_file', 'security.tls_key_file', 'all three'],
    ],
    [
      'missing certificates',
      () => [...alone('a'), '--tls-ca=/none/ca.pem', '--tls-cert=/none/c.pem', '--tls-key=/none/k.pem'],
      5,
      ['/none/ca.pem, does not exist', 'env-cli certs create'],
    ],
    ['two sources of the master key', () => [...alone('a'), '--master-key-file=/none'], 2, ['exclude each other']],
    [
      'a missing master key',
      () => [...alone('a').filter((flag) => flag !== '--plain-secrets'), '--master-key-file=/none'],
      5,
      ['/none does not exist', 'head -c 32 /dev/urandom'],
    ],
    ['an address that clients cannot use', () => [...alone('a'), '--listen=0.0.0.0:1'], 2, ['--advertise']],
    ['a list of members without this one', () => [...alone('a'), '--members=2=127.0.0.1:1'], 2, ['does not contain member 1']],
    [
      'the API’s port in use',
      () => [...alone('a'), `--listen=127.0.0.1:${takenPort}`],
      3,
      ['(server.listen) is in use by another process', '--listen'],
    ],
    [
      'the peers’ port in use',
      () => [...alone('a'), `--peer-listen=127.0.0.1:${takenPort}`],
      3,
      ['(server.peer_listen) is in use by another process', '--peer-listen'],
    ],
    [
      'the port for metrics in use',
      () => [...alone('a'), `--metrics-port=${takenPort}`],
      3,
      ['(observability.metrics_port) is in use', '--metrics-port'],
    ],
    [
      'an address of another machine',
      () => [...alone('a'), '--listen=192.0.2.1:7371'],
      3,
      ['192.0.2.1:7371', 'is not an address of this machine'],
    ],
    [
      'a directory that cannot be created',
      () => [...alone('a'), `--data-dir=${join(folder, 'file', 'member')}`],
      4,
      [join('file', 'member')],
    ],
    [
      'an empty directory without the flag for a first start',
      () => alone('gone').filter((flag) => flag !== '--bootstrap'),
      4,
      [
        'env-cli-server: [directory-wiped] ',
        'gone: it is empty',
        'first start of a new cluster',
        '--bootstrap',
        '--members=1=HOST:PORT',
        'its disk is lost',
      ],
    ],
  ];
  test.each(cases)('the start fails with the cause and an exit code: %s', async (_why, args, code, words) => {
    const [exitCode, output] = await outcome(args());
    expect([exitCode, output]).toEqual([code, expect.stringContaining('env-cli-server: ')]);
    for (const word of words) expect(output).toContain(word);
    expect(output).not.toContain('    at ');
  });

  test('a member refuses a data directory that another process uses', async () => {
    const first = new Program(alone('busy'));
    await first.ready();
    const others = await freePorts(3);
    const [exitCode, output] = await outcome(alone('busy', others));
    expect([exitCode, output]).toEqual([4, expect.stringContaining('another process uses it')]);
    expect(await first.stop()).toBe(0);
  });
});

describe('options that print and exit', () => {
  test('the program prints its help, its version, and the configuration with the origin of each value', async () => {
    expect(await outcome(['--help'])).toEqual([0, expect.stringContaining('--data-dir VALUE')]);
    expect(await outcome(['--version'])).toEqual([0, expect.stringMatching(/^env-cli-server \d+\.\d+\.\d+\n$/)]);
    const [code, output] = await outcome(['--print-config', '--member-id=7'], { ENV_CLI_SERVER_DATA_DIR: '/somewhere' });
    expect(code).toBe(0);
    expect(output).toContain('member_id = 7 # flag --member-id');
    expect(output).toContain('data_dir = "/somewhere" # variable ENV_CLI_SERVER_DATA_DIR');
  });

  test('--check-config checks a configuration like a start, but creates no file and opens no port', async () => {
    const directory = join(folder, 'only-checked');
    // The check would fail if it tried to open one of these ports.
    const taken = await freePorts(3);
    await using servers = new AsyncDisposableStack();
    for (const port of taken) await once(servers.use(createServer()).listen(port, '127.0.0.1'), 'listening');
    expect(await outcome(['--check-config', ...alone('only-checked', taken)])).toEqual([0, 'The configuration is accepted.\n']);
    expect(existsSync(directory)).toBe(false);
    for (const [flag, word] of [
      ['--listen=0.0.0.0:1', '--insecure'],
      ['--election-ticks=1', 'election_ticks must be'],
    ] as const)
      expect(await outcome(['--check-config', flag])).toEqual([2, expect.stringContaining(word)]);
    expect(await outcome(['--check-config', '--insecure', '--bootstrap', '--members=2=127.0.0.1:1'])).toEqual([
      2,
      expect.stringContaining('does not contain member 1'),
    ]);
  });
});

let program: Program;
let client: TestClient;

async function http(path: string, method = 'GET'): Promise<[number, string]> {
  const response = await fetch(`http://127.0.0.1:${ports[2]}${path}`, { method });
  return [response.status, await response.text()];
}

function set(value: string) {
  return client.call(Environments, 'write', { operations: [setOperation('a', { KEY: value }, true)] });
}

describe('a running member', () => {
  beforeAll(async () => {
    program = new Program([
      ...alone('runs'),
      '--log-level=trace',
      '--log-format=json',
      `--default-mirror=${join(folder, 'mirror')}`,
    ]);
    await program.ready();
    client = new TestClient(`127.0.0.1:${ports[0]}`);
  });
  afterAll(async () => {
    client.close();
    await program.stop('SIGKILL');
  });

  test('a running member reports that it is alive, ready and serving', async () => {
    expect(await http('/livez')).toEqual([200, 'alive\n']);
    expect(await http('/readyz')).toEqual([200, 'ready\n']);
    expect((await http('/nothing'))[0]).toBe(404);
    expect((await http('/metrics', 'POST'))[0]).toBe(405);
    expect(await client.call(Health, 'check', { service: 'envcli.v1.Environments' })).toMatchObject({ status: 1 });
  });

  test('/metrics shows metrics with their documented names', async () => {
    await set('first');
    const [, text] = await http('/metrics');
    for (const series of [
      'env_cli_api_requests_total{method="Environments/Write",code="OK"} 1',
      'env_cli_raft_is_leader 1',
      'env_cli_revision 1',
      'env_cli_watches 0',
      'env_cli_outbox_due_rows',
      'env_cli_storage_usage_bytes',
      'env_cli_event_loop_delay_seconds{thread="consensus",quantile="0.99"}',
      'env_cli_event_loop_delay_seconds{thread="apply",quantile="0.99"}',
      'env_cli_event_loop_delay_seconds{thread="api",quantile="0.99"}',
    ]) {
      expect(text).toContain(series);
    }
    const names = text.match(/^# TYPE \S+/gm);
    expect(new Set(names).size).toBe(names?.length);
  });

  test('a new cluster has a default mirror that writes all committed changes to a directory', async () => {
    await client.call(Environments, 'write', { operations: [setOperation('payments/prod', { GREETING: 'hello' })] });
    expect((await client.call(Mirrors, 'wait', { names: ['files'] })).behind).toEqual([]);
    expect(parseEnv(readFileSync(join(folder, 'mirror', 'payments', 'prod.env'), 'utf8'))).toEqual({ GREETING: 'hello' });
    const { environments } = await client.call(Mirrors, 'status', { name: 'files' });
    expect(environments.map(({ environment, state }) => [environment, state])).toContainEqual([
      'payments/prod',
      DeliveryState.SYNCED,
    ]);
    const { items } = await client.call(Mirrors, 'plan', { name: 'files', environment: 'payments/prod' });
    expect(items.map(({ key, action }) => [key, action])).toEqual([['payments/prod.env', PlanAction.UNCHANGED]]);
    // A hook of a module creates it, and must run only once.
    expect(program.output.match(/the default mirror (writes|could not)/g)).toEqual(['the default mirror writes']);
  });

  test('a member survives random bytes on every port', async () => {
    for (const port of ports) {
      for (let round = 0; round < 10; round++) {
        const socket = connect(port, '127.0.0.1');
        socket.on('error', () => undefined);
        socket.write(
          round % 2 === 0
            ? randomBytes(1_000)
            : Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), randomBytes(1_000)]),
        );
        socket.end();
        socket.resume();
        await once(socket, 'close');
      }
    }
    expect((await set('second')).changed).toBe(true);
  });

  test('the log contains no values of variables at any level', async () => {
    await set('hunter2');
    await client.call(Environments, 'get', { name: 'a', options: { view: 2 } });
    await client
      .call(Environments, 'write', { operations: [{ environment: 'a', action: { case: 'create', value: {} } }] })
      .catch(() => null);
    expect(program.output).not.toMatch(/hunter2|first|second/);
    for (const line of program.output.trim().split('\n'))
      expect(JSON.parse(line)).toMatchObject({ member: 1, level: expect.any(String) });
  });

  test('a member that receives a stop signal finishes running calls, ends its streams and has all data after the next start', async () => {
    const watch = client.stream(Environments, 'watch');
    watch.send({ watchId: 1n, action: { case: 'start', value: { scope: { case: 'prefix', value: '' } } } });
    await watch.next();
    const writes = Array.from({ length: 50 }, (_, at) => set(`last ${at}`));
    await writes[0];
    program.child.kill('SIGTERM');
    const settled = await Promise.allSettled(writes);
    await expect(watch.next().then(async (message) => (message === null ? null : watch.find(() => false)))).rejects.toMatchObject(
      { code: 'UNAVAILABLE' },
    );
    expect(await program.exited).toBe(0);
    // The client knows for each write whether it was committed.
    const refused = settled
      .filter((result) => result.status === 'rejected')
      .map(({ reason }) => (reason as { code: string }).code);
    expect(refused.every((code) => code === 'UNAVAILABLE')).toBe(true);
    const acknowledged = settled.length - refused.length;

    program = new Program(alone('runs').filter((flag) => flag !== '--bootstrap'));
    await program.ready();
    const { changes } = await client.call(Environments, 'history', { name: 'a', pageSize: 1_000 });
    expect(changes.length).toBe(3 + acknowledged);
    expect(await program.stop('SIGINT')).toBe(0);
  });
});

test('a member whose last checkpoint fails ends with exit code 1 and reports that no acknowledged write is lost', async () => {
  const member = new Program(alone('no-last-checkpoint', await freePorts(3)));
  await member.ready();
  // Without its state directory, the last checkpoint fails as on a defective disk.
  const directory = join(folder, 'no-last-checkpoint');
  for (const name of readdirSync(directory).filter((found) => found.startsWith('state-'))) {
    rmSync(join(directory, name), { recursive: true });
  }
  expect(await member.stop()).toBe(1);
  expect(member.output).toMatch(/the member did not stop gracefully: A checkpoint failed at .*No acknowledged write is lost/);
});
