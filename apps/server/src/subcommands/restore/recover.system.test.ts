import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { checkBackup } from '@env-cli/snapshot-file';
import { programResultIn, programResultVariable } from '@env-cli/support';
import { until } from '@env-cli/support/testing';
import { Cluster, Consistency, Environments, MemberRole } from '@env-cli/wire';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { setOperation } from '../../testing/operations.ts';
import { Program } from '../../testing/program.ts';
import { type CallFailed, TestClient } from '../../testing/test-server.ts';

const folder = useFolder();
let programs: Program[];
/** The index of the leader among the two members. */
let at: number;
/** A read token of the old cluster. */
let token: string;
let peers: string[];
let apis: string[];

const dirOf = (place: number): string => join(folder, `member-${place + 1}`);
const backup = (name = 'recovered'): string => join(folder, `${name}.backup`);
const recover = (dataDir: string, to: string): Program => new Program(['recover', '--from-data-dir', dataDir, `--to=${to}`]);

function member(place: number, dataDir: string, ...flags: string[]): Program {
  return new Program([
    `--member-id=${place + 1}`,
    `--data-dir=${dataDir}`,
    `--listen=${apis[place]}`,
    `--peer-listen=${peers[place]}`,
    '--metrics-port=0',
    '--plain-secrets',
    '--insecure',
    ...flags,
  ]);
}

/** Starts two members. The leader gets one acknowledged write, and one that exists only on its disk. */
beforeAll(async () => {
  const ports = await freePorts(4);
  apis = ports.slice(0, 2).map((port) => `127.0.0.1:${port}`);
  peers = ports.slice(2).map((port) => `127.0.0.1:${port}`);
  const list = `--members=1=${peers[0]},2=${peers[1]}`;
  programs = [0, 1].map((place) => member(place, dirOf(place), '--bootstrap', list));
  await Promise.all(programs.map((program) => program.ready()));
  const clients = apis.map((address) => new TestClient(address));
  const written = await clients[0]!.call(Environments, 'write', { operations: [setOperation('a', { V: 'acknowledged' })] });
  token = written.header!.token;
  const roles = await Promise.all(clients.map((client) => client.call(Cluster, 'status', {})));
  at = roles.findIndex(({ role }) => role === MemberRole.LEADER);
  programs[1 - at]!.child.kill('SIGSTOP');
  // The threads of a busy process can still acknowledge an entry after the signal was sent.
  await until(() => /^State:\s+T/m.test(readFileSync(`/proc/${programs[1 - at]!.child.pid}/status`, 'utf8')));
  const alone = clients[at]!.call(
    Environments,
    'write',
    { operations: [setOperation('b', { V: 'begun' })] },
    { deadlineMs: 300 },
  );
  await assert.rejects(alone, { code: 'DEADLINE_EXCEEDED' });
  for (const client of clients) client.close();
});
afterAll(() => Promise.all(programs.map((program) => program.stop('SIGKILL'))));

describe('recovery after the loss of a majority', () => {
  test('the recovery of a running member is refused', async () => {
    const program = recover(dirOf(at), backup());
    expect(await program.exited).toBe(4);
    expect(program.output).toContain('No backup was made');
    expect(readdirSync(folder).filter((name) => name.includes('backup'))).toEqual([]);
  });

  test('a recovery creates a backup with all entries of a disk and does not change the data directory', async () => {
    await Promise.all(programs.map((program) => program.stop('SIGKILL')));
    const last = /the log up to index \d+ of term \d+ \([1-9]\d* entries after its checkpoint\)/;
    const made: (string | undefined)[] = [];
    for (const name of ['recovered', 'again']) {
      const program = recover(dirOf(at), backup(name));
      expect({ code: await program.exited, said: program.output }).toMatchObject({ code: 0 });
      expect(program.output).toContain(`member ${at + 1} in cluster`);
      expect(program.output).toContain('Writes that only the lost members had are lost');
      made.push(last.exec(program.output)?.[0]);
      expect(await checkBackup(backup(name))).toMatchObject({ epoch: 1, revision: 2, environments: 2, memberId: at + 1 });
    }
    expect(made[0]).toMatch(last);
    expect(made[1]).toBe(made[0]);
  });

  test('a recovered cluster has a new epoch and refuses old tokens', async () => {
    const dataDir = join(folder, 'new');
    const restored = new Program(
      ['restore', `--from=${backup()}`, '--member-id=1', `--data-dir=${dataDir}`, `--members=1=${peers[0]}`],
      { [programResultVariable]: '1' },
    );
    expect(await restored.exited).toBe(0);
    expect(programResultIn(restored.output)).toEqual({ droppedRequests: [] });
    const program = member(0, dataDir);
    programs.push(program);
    await program.ready();
    const client = new TestClient(apis[0]!);
    const valueOf = async (name: string) => (await client.call(Environments, 'get', { name })).environment?.variables[0]?.value;
    expect([await valueOf('a'), await valueOf('b')]).toEqual(['acknowledged', 'begun']);
    expect((await client.call(Cluster, 'status', {})).epoch).toBeGreaterThan(1n);
    const options = { consistency: Consistency.READ_YOUR_WRITES, token };
    const before = await client.call(Environments, 'get', { name: 'a', options }).catch((error: CallFailed) => error.reason);
    expect(before).toBe('EPOCH_CHANGED');
    client.close();
  });

  test.each<[string, () => readonly string[], number, string]>([
    ['no data directory', () => ['recover', '--to=x'], 2, 'recover needs --from-data-dir DIR'],
    ['a flag without a value', () => ['recover', '--from-data-dir'], 2, 'flag --from-data-dir needs a value'],
    [
      'a missing data directory',
      () => ['recover', `--from-data-dir=${folder}/none`, `--to=${folder}/x`],
      4,
      'the directory does not exist',
    ],
    ['an unused data directory', () => ['recover', `--from-data-dir=${empty()}`, `--to=${folder}/x`], 4, 'No backup was made'],
    [
      'a file in a missing directory',
      () => ['recover', `--from-data-dir=${dirOf(at)}`, `--to=${folder}/none/x`],
      4,
      'does not exist. Create it',
    ],
    ['an existing file', () => ['recover', `--from-data-dir=${dirOf(at)}`, `--to=${backup()}`], 4, 'the file exists'],
  ])('a recovery is refused and leaves no files: %s', async (_what, args, code, words) => {
    const program = new Program(args());
    expect({ code: await program.exited, said: program.output }).toEqual({ code, said: expect.stringContaining(words) });
    expect(program.output).not.toContain('..');
    expect(readdirSync(folder)).not.toContain('x');
    expect(readdirSync(folder)).not.toContain('none');
  });

  test('a job of the command line learns whether a directory lacks a cluster', async () => {
    await Promise.all(programs.map((program) => program.stop('SIGKILL')));
    const waiting = member(0, join(folder, 'waiting'), '--bootstrap', `--members=1=${peers[0]},2=${peers[1]}`);
    await waiting.waitForOutput('does not respond');
    await waiting.stop();
    const results = ['waiting', 'none'].map(async (name) => {
      const args = ['recover', `--from-data-dir=${folder}/${name}`, `--to=${folder}/x`];
      const program = new Program(args, { [programResultVariable]: '1' });
      return [await program.exited, programResultIn(program.output)];
    });
    expect(await Promise.all(results)).toEqual([
      [4, { lacksCluster: true }],
      [4, { lacksCluster: false }],
    ]);
  });
});

function empty(): string {
  const path = join(folder, 'unused');
  mkdirSync(path, { recursive: true, mode: 0o700 });
  return path;
}
