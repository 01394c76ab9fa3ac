import { chmodSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { readSeenDisks } from '@env-cli/store-lmdb';
import { Environments } from '@env-cli/wire';

import { useFolder } from '../../../test/kit/folder.ts';
import { copyDirectory } from './testing/copy-directory.ts';
import { freePorts } from './testing/free-ports.ts';
import { setOperation } from './testing/operations.ts';
import { Program } from './testing/program.ts';
import { TestClient } from './testing/test-server.ts';

const ids = [1, 2, 3];
const folder = useFolder();
let ports: number[];
const running = new Map<number, Program>();

const directoryOf = (id: number): string => join(folder, `member-${id}`);
const port = (id: number, which: 0 | 1 | 2): number => ports[3 * (id - 1) + which]!;

function start(id: number): Program {
  const program = new Program([
    `--member-id=${id}`,
    `--data-dir=${directoryOf(id)}`,
    `--listen=127.0.0.1:${port(id, 0)}`,
    `--peer-listen=127.0.0.1:${port(id, 1)}`,
    `--metrics-port=${port(id, 2)}`,
    '--bootstrap',
    '--insecure',
    `--members=${ids.map((each) => `${each}=127.0.0.1:${port(each, 1)}`).join(',')}`,
  ]);
  running.set(id, program);
  return program;
}

async function stop(id: number): Promise<void> {
  await running.get(id)?.stop();
  running.delete(id);
}

async function write(value: string): Promise<void> {
  const client = new TestClient(`127.0.0.1:${port(1, 0)}`);
  await client.call(Environments, 'write', { operations: [setOperation('a', { KEY: value })] });
  client.close();
}

/**
 * Whether a member recorded two processes with the same disk of which the second had more data. This is true only for the member
 * that started twice.
 */
function remembersMore(id: number): boolean {
  return readSeenDisks(directoryOf(id)).disks.some(({ incarnations: [first, second] }) => {
    return first !== undefined && second !== undefined && second.claimed.entryIndex > first.claimed.entryIndex;
  });
}

beforeAll(async () => {
  ports = await freePorts(9);
  await Promise.all(ids.map((id) => start(id).ready()));
});
afterAll(() => Promise.all(ids.map(stop)));

test('a member that starts with an older copy of its data directory ends with the reason and the next step, while the others continue', async () => {
  await write('1');
  await stop(3);
  copyDirectory(directoryOf(3), join(folder, 'copy'));
  await start(3).ready();
  await write('2');
  await until(() => [1, 2].every(remembersMore));
  await stop(3);
  renameSync(directoryOf(3), join(folder, 'newer'));
  renameSync(join(folder, 'copy'), directoryOf(3));
  chmodSync(directoryOf(3), 0o700);

  const older = start(3);
  expect(await older.exited).toBe(4);
  expect(older.output).toMatch(/member [12] refuses this one: member 3 has an older copy of its own disk/);
  expect(older.output).toMatch(/If the newer data directory still exists, start the member with it\. Otherwise remove member 3/);
  running.delete(3);
  await write('3');

  rmSync(directoryOf(3), { recursive: true });
  renameSync(join(folder, 'newer'), directoryOf(3));
  await start(3).ready();
});
