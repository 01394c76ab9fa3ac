import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { Environments, Mirrors } from '@env-cli/wire';

import { sendPlain } from '../../../test/api/proxy/raw-callers.ts';
import { freePorts } from '../../server/src/testing/free-ports.ts';
import { setOperation } from '../../server/src/testing/operations.ts';
import { Program } from '../../server/src/testing/program.ts';
import { TestClient } from '../../server/src/testing/test-server.ts';

let folder: string;
/** The first port of four groups of three consecutive ports. */
let bases: number[];

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-cluster-'));
  const ports = await freePorts(12);
  bases = [0, 3, 6, 9].map((at) => ports[at]!);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function start(dataDir = folder, ...flags: string[]): Program {
  const [api, peers, metrics, http] = bases;
  return new Program(
    [
      `--data-dir=${dataDir}`,
      `--api-port=${api}`,
      `--peer-port=${peers}`,
      `--metrics-port=${metrics}`,
      `--http-port=${http}`,
      ...flags,
    ],
    {},
    'cluster',
  );
}

test('npm start runs three members, prints their addresses and stops them on Ctrl-C, and the data stays', async () => {
  const first = start();
  await first.waitForOutput('Ctrl-C stops the cluster');
  expect(first.output).toContain(`API      127.0.0.1:${bases[0]}, 127.0.0.1:${bases[0]! + 1}, 127.0.0.1:${bases[0]! + 2}`);
  const client = new TestClient(`127.0.0.1:${bases[0]! + 1}`);
  await client.call(Environments, 'write', { operations: [setOperation('a', { A: '1' })] });
  expect(await first.stop('SIGINT')).toBe(0);

  const second = start();
  await second.waitForOutput('Ctrl-C stops the cluster');
  expect((await client.call(Environments, 'get', { name: 'a' })).environment?.variables[0]?.value).toBe('1');
  client.close();
  expect(await second.stop('SIGTERM')).toBe(0);
});

async function statusOf(headers: Record<string, string>): Promise<number> {
  return (await sendPlain(`http://127.0.0.1:${bases[3]}/envcli.v1.Environments/List`, headers, { body: '{}' })).status;
}

test('the trial says that it is open, and refuses a foreign host and the headers of a proxy', async () => {
  const program = start(join(folder, 'guards'));
  try {
    await program.waitForOutput('every user of this machine can read and change everything');
    expect(await statusOf({})).toBe(200);
    expect(await statusOf({ host: 'env.example.com' })).toBe(403);
    expect(await statusOf({ 'x-forwarded-for': '203.0.113.7' })).toBe(400);
  } finally {
    await program.stop();
  }
});

test('npm start --example serves and mirrors the examples, and does not bring back a deleted one', async () => {
  const dataDir = join(folder, 'example');
  const get = (path: string) =>
    fetch(`http://127.0.0.1:${bases[3]! + 2}/v1/environments/${path}`, { headers: { 'x-env-cli': 'true' } });
  let program = start(dataDir, '--example');
  const client = new TestClient(`127.0.0.1:${bases[0]}`);
  try {
    await program.waitForOutput(`Open the console: http://127.0.0.1:${bases[3]}/ui/`);
    expect(await (await get('payments/prod')).json()).toMatchObject({ DB_POOL_SIZE: '64' });
    expect((await client.call(Mirrors, 'wait', {})).behind).toEqual([]);
    expect(existsSync(join(dataDir, 'example-mirror/payments/prod.json'))).toBe(true);
    await until(async () => (await client.call(Mirrors, 'status', { name: 'prod-json' })).monthlyCostUsd === 0);
    await client.call(Environments, 'write', { operations: [{ environment: 'web/dev', action: { case: 'delete', value: {} } }] });
    await program.stop();
    program = start(dataDir, '--example');
    await program.waitForOutput('Ctrl-C stops the cluster');
    expect((await get('web/dev')).status).toBe(404);
  } finally {
    client.close();
    await program.stop();
  }
});

test('npm start logs no warning while its members start, and none if it is stopped during deliveries', async () => {
  const dataDir = join(folder, 'deliveries');
  const program = start(dataDir);
  await program.waitForOutput('Ctrl-C stops the cluster');
  const client = new TestClient(`127.0.0.1:${bases[0]}`);
  const names = Array.from({ length: 2_000 }, (_, at) => `delivered-${at}`);
  const write = (name: string) => client.call(Environments, 'write', { operations: [setOperation(name, { A: '1' })] });
  await Promise.all(names.map(write));
  const mirror = join(dataDir, 'mirror');
  // The first delivery creates the directory.
  const deliveries = () => (existsSync(mirror) ? readdirSync(mirror).filter((name) => name.startsWith('delivered-')).length : 0);
  while (deliveries() < 100) await write(names[0]!);
  client.close();
  expect(await program.stop('SIGINT')).toBe(0);
  expect(deliveries()).toBeLessThan(names.length);
  expect(program.output).not.toMatch(/^member \d \|/m);
});

/** Reads the process ids of the members from the welcome message. */
function pidsOf(program: Program): number[] {
  return /process +(\d+), (\d+), (\d+)/.exec(program.output)!.slice(1).map(Number);
}

/** Deletes a member's state, so that its next checkpoint fails as on a defective disk. */
function loseState(memberId: number): void {
  const directory = join(folder, `member-${memberId}`);
  for (const name of readdirSync(directory).filter((found) => found.startsWith('state-'))) {
    rmSync(join(directory, name), { recursive: true });
  }
}

test('npm start continues without one of its members, reports which one ended and why, and ends when it has no majority', async () => {
  const program = start();
  await program.waitForOutput('Ctrl-C stops the cluster');
  const clients = [0, 1].map((at) => new TestClient(`127.0.0.1:${bases[0]! + at}`));
  const written = (name: string) =>
    Promise.any(clients.map((client) => client.call(Environments, 'write', { operations: [setOperation(name, { A: '1' })] })));

  process.kill(pidsOf(program)[1]!, 'SIGKILL');
  await program.waitForOutput(
    'env-cli: member 2 has ended (killed by SIGKILL). It will be restarted in 2 s; the other members continue',
  );
  await written('killed');
  await program.waitForOutput('env-cli: member 2 is back');

  loseState(3);
  await written('lost');
  await program.waitForOutput('env-cli: member 3 has ended (exit code 1). Its last message: ');
  await program.waitForOutput('The other members accept writes.');
  expect(program.output).toMatch(/member 3 has ended \(exit code 1\)\. Its last message: .*CHECKPOINT/);
  await written('two');

  loseState(2);
  // The write may stay without a response, because the member can end before it confirms it.
  await Promise.allSettled([written('last')]);
  expect(await program.exited).toBe(1);
  expect(program.output).toMatch(/member 2 has ended \(exit code 1\)\. .*CHECKPOINT.*\n.*not a majority/);
  for (const client of clients) client.close();
  rmSync(folder, { recursive: true });
});

test('npm start names a port that is in use and leaves no process behind', async () => {
  const taken: Server = createServer().listen(bases[0]! + 2, '127.0.0.1');
  await once(taken, 'listening');
  const program = start();
  expect(await program.exited).toBe(3);
  expect(program.output).toContain(
    `member 3 | env-cli-server: 127.0.0.1:${bases[0]! + 2} (server.listen) is in use by another process`,
  );
  expect(program.output).toContain('env-cli: choose other ports with --api-port, --peer-port, --http-port and --metrics-port');
  taken.close();
});

test.each([
  ['an unknown flag', '--port=1', "Unknown option '--port'"],
  ['a port that is not a number', '--api-port=http', "--api-port is 'http', not a port number from 1 to 65533"],
  ['a port without free ports after it for the other members', '--peer-port=65534', 'not a port number from 1 to 65533'],
])('npm start refuses %s and prints its flags', async (_what, flag, message) => {
  const program = new Program([flag], {}, 'cluster');
  expect(await program.exited).toBe(2);
  expect(program.output).toContain(message);
  expect(program.output).toContain('--api-port PORT');
});

test('npm start names a data directory that it cannot create', async () => {
  const path = join(folder, 'file');
  mkdirSync(folder, { recursive: true });
  writeFileSync(path, '');
  const program = new Program([`--data-dir=${path}`], {}, 'cluster');
  expect(await program.exited).toBe(1);
  expect(program.output).toContain(`${path}/master.key cannot be written (EEXIST). Choose another directory with --data-dir`);
});
