import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { AlarmKind, Cluster, Consistency, Environments, MemberRole } from '@env-cli/wire';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { copyDirectory } from '../../testing/copy-directory.ts';
import { corruptState } from '../../testing/corrupt-state.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { setOperation } from '../../testing/operations.ts';
import { Program } from '../../testing/program.ts';
import { TestClient } from '../../testing/test-server.ts';

const numbers = [1, 2, 3];

const folder = useFolder();
/** An earlier copy of the data directory of member 3. */
let older: string;
let apis: string[];
let peers: string[];
let metrics: number[];
let clients: TestClient[];
const programs = new Map<number, Program>();

const dirOf = (memberId: number): string => join(folder, `member-${memberId}`);
const api = (memberId: number): TestClient => clients[memberId - 1]!;

function args(memberId: number, dataDir = dirOf(memberId)): string[] {
  return [
    `--member-id=${memberId}`,
    `--data-dir=${dataDir}`,
    `--listen=${apis[memberId - 1]}`,
    `--peer-listen=${peers[memberId - 1]}`,
    `--metrics-port=${metrics[memberId - 1]}`,
    '--plain-secrets',
    '--insecure',
    '--scrub-interval=1s',
    '--hash-check-interval=200ms',
  ];
}

function start(memberId: number, ...flags: string[]): Program {
  const program = new Program([...args(memberId), ...flags]);
  programs.set(memberId, program);
  return program;
}

async function runRepair(dataDir: string, ...flags: string[]): Promise<{ readonly code: number | null; readonly said: string }> {
  const program = new Program(['repair', ...args(3, dataDir), ...flags]);
  return { code: await program.exited, said: program.output };
}

/** Returns all files of a directory with their content. */
function contentsOf(directory: string): Map<string, string> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return new Map(
    files.map(({ parentPath, name }) => [join(parentPath, name), readFileSync(join(parentPath, name)).toString('base64')]),
  );
}

async function alarmsAt(memberId: number): Promise<AlarmKind[]> {
  return (await api(memberId).call(Cluster, 'alarms', {})).alarms.map(({ kind }) => kind);
}

async function write(name: string, value: string): Promise<string> {
  return (await api(1).call(Environments, 'write', { operations: [setOperation(name, { V: value })] })).header!.token;
}

async function valueAt(memberId: number, name: string, token: string): Promise<string | undefined> {
  const options = { consistency: Consistency.READ_YOUR_WRITES, token };
  return (await api(memberId).call(Environments, 'get', { name, options })).environment?.variables[0]?.value;
}

/** Waits until two members have applied the same index, and returns the hashes of both. */
async function hashesAtOneIndex(one: number, other: number): Promise<readonly [unknown, unknown]> {
  for (;;) {
    const [a, b] = await Promise.all([one, other].map((memberId) => api(memberId).call(Cluster, 'status', {})));
    if (a!.appliedIndex === b!.appliedIndex) return [a!.hashes, b!.hashes];
  }
}

beforeAll(async () => {
  older = join(folder, 'older');
  const ports = await freePorts(9);
  apis = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
  metrics = ports.slice(6);
  peers = ports.slice(3, 6).map((port) => `127.0.0.1:${port}`);
  clients = apis.map((address) => new TestClient(address));
  const list = `--members=${numbers.map((memberId) => `${memberId}=${peers[memberId - 1]}`).join(',')}`;
  await Promise.all(numbers.map((memberId) => start(memberId, '--bootstrap', list).ready()));
  await write('a', 'what-the-disk-will-change');
  await write('b', 'something-else');
  // Member 3 must not be the leader, because its disk will be damaged.
  if ((await api(3).call(Cluster, 'status', {})).role === MemberRole.LEADER)
    await api(3).call(Cluster, 'transferLeader', { memberId: 1n });
});

afterAll(async () => {
  for (const client of clients) client.close();
  await Promise.all([...programs.values()].map((program) => program.stop('SIGKILL')));
});

describe('repairs of a member', () => {
  test('the repair of a running member is refused', async () => {
    expect(await runRepair(dirOf(3))).toMatchObject({ code: 4, said: expect.stringContaining('another process uses it') });
  });

  test('a state without a known problem is replaced only with --force', async () => {
    await programs.get(3)!.stop();
    copyDirectory(dirOf(3), older);
    chmodSync(older, 0o700);
    const before = readdirSync(dirOf(3)).toSorted();
    expect(await runRepair(dirOf(3))).toMatchObject({
      code: 4,
      said: expect.stringContaining('the state of member 3 has no known problem'),
    });
    expect(await runRepair(dirOf(3), '--force=yes')).toMatchObject({
      code: 2,
      said: expect.stringContaining("'replace a sound state'"),
    });
    expect(readdirSync(dirOf(3)).toSorted()).toEqual(before);
    const forced = await runRepair(dirOf(3), '--force', 'replace a sound state');
    expect(forced).toMatchObject({ code: 0, said: expect.stringContaining('Problem of the old state: none known') });
  });

  test('a member with a damaged state stops with an alarm and does not start again', async () => {
    expect(corruptState(dirOf(3), 'what-the-disk-will-change')).toBeGreaterThan(0);
    const stopped = start(3);
    expect(await stopped.exited).toBe(1);
    expect(stopped.output).toContain('member 3 read rows from its disk that it did not write');
    expect(await alarmsAt(1)).toEqual([AlarmKind.STATE_ROTTEN]);
    const again = start(3);
    expect(await again.exited).toBe(4);
    expect(again.output).toContain("Run 'env-cli-server repair'");
  });

  test('a repair restores a damaged member during writes, and the alarm stays until an operator clears it', async () => {
    const enough = new AbortController();
    let writes = 0;
    const writer = (async () => {
      while (!enough.signal.aborted) await write('c', String(++writes));
    })();
    // A repair that is killed in its last step can be repeated.
    const cut = new Program(['repair', ...args(3)]);
    await cut.waitForOutput('Installing the state');
    await cut.stop('SIGKILL');
    const { code, said } = await runRepair(dirOf(3));
    expect({ code, said }).toMatchObject({
      code: 0,
      said: expect.stringMatching(/member 3 .* is repaired\. .* state of member [12] up to log index \d+/),
    });
    expect(said).toContain('env-cli cluster alarms --clear state-rotten:3');
    const back = start(3, '--log-level=debug');
    await back.ready();
    enough.abort();
    await writer;
    expect(await valueAt(3, 'a', await write('d', 'last'))).toBe('what-the-disk-will-change');
    const [right, own] = await hashesAtOneIndex(1, 3);
    expect(own).toEqual(right);
    // The repaired member is scrubbed and compared again. No alarm is raised or cleared.
    await back.waitForOutput('the state was scrubbed');
    expect(back.child.exitCode).toBeNull();
    expect(await alarmsAt(3)).toEqual([AlarmKind.STATE_ROTTEN]);
    await api(1).call(Cluster, 'alarms', { clear: [{ kind: AlarmKind.STATE_ROTTEN, memberId: 3n }] });
    expect(await alarmsAt(1)).toEqual([]);
  });

  test('a repair is refused if any other member knows newer claims of the disk', async () => {
    await Promise.all([programs.get(3)!.stop(), programs.get(1)!.stop()]);
    // Member 1 is contacted first and has lost its disk claims.
    rmSync(join(dirOf(1), 'seen-disks'));
    await start(1).ready();
    for (const name of readdirSync(older)) if (/^(CURRENT|state-.*)$/.test(name)) rmSync(join(older, name), { recursive: true });
    const before = contentsOf(older);
    const nowhere = `--members=1=${peers[0]},2=127.0.0.1:1`;
    for (const flags of [[], [nowhere]]) {
      const { code, said } = await runRepair(older, ...flags);
      expect({ code, said }).toEqual({
        code: 4,
        said: expect.stringContaining('member 2 refuses this one: member 3 has an older copy of its own disk'),
      });
      expect(contentsOf(older)).toEqual(before);
    }
  });

  test('a repair of a removed member is refused', async () => {
    await programs.get(3)!.stop();
    await api(1).call(Cluster, 'removeMember', { memberId: 3n }, { deadlineMs: 20_000 });
    const { code, said } = await runRepair(dirOf(3));
    expect({ code, said }).toEqual({ code: 4, said: expect.stringContaining('member 3 was removed from the cluster') });
  });

  test('a repair without a data directory is refused and recommends a replacement', async () => {
    for (const [name, words] of [
      ['none', 'the directory does not exist'],
      ['empty', 'it is empty, so there is nothing to repair'],
    ] as const) {
      const path = join(folder, name);
      if (name === 'empty') mkdirSync(path, { mode: 0o700 });
      const { code, said } = await runRepair(path);
      expect({ code, said }).toEqual({ code: 4, said: expect.stringContaining(words) });
      expect(said).toContain('env-cli member replace 3 NEW-ID PEER-ADDRESS');
    }
  });

  test('a repair without reachable members reports the contacted members and changes nothing', async () => {
    await Promise.all([...programs.values()].map((program) => program.stop('SIGKILL')));
    const before = readdirSync(dirOf(3)).toSorted();
    const { code, said } = await runRepair(dirOf(3));
    expect({ code, said }).toEqual({
      code: 4,
      said: expect.stringContaining('no other member sent a usable state: member 1 at'),
    });
    expect(said).toContain('The state was not changed');
    expect(readdirSync(dirOf(3)).toSorted()).toEqual(before);
  });

  test('a repair with damaged files reports the problem without a stack and changes nothing', async () => {
    const firstEntryPath = join(dirOf(3), 'founding');
    writeFileSync(firstEntryPath, readFileSync(firstEntryPath).subarray(0, 20));
    const damaged = await runRepair(dirOf(3));
    expect(damaged).toMatchObject({ code: 4, said: expect.stringContaining("Copy the file 'founding' from the data directory") });
    rmSync(join(dirOf(3), 'CURRENT'));
    mkdirSync(join(dirOf(3), 'CURRENT'));
    const unreadable = await runRepair(dirOf(3));
    expect(unreadable).toMatchObject({ code: 4, said: expect.stringContaining('EISDIR') });
    expect(unreadable.said).toContain('The state was not changed');
    expect(damaged.said + unreadable.said).not.toMatch(/^ +at /m);
  });
});
