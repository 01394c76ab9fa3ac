import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeEach, expect, test } from '@jest/globals';
import { readRepaired } from '@env-cli/store-lmdb';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { installRepaired } from './install-repaired.ts';
import { RepairUnfinished } from './repair-refused.ts';

let dataDir: string;

beforeEach(() => {
  dataDir = useFolder();
  switchTo('the state before');
});

function switchTo(state: string): void {
  writeFileSync(join(dataDir, 'CURRENT'), state);
}

const failed = new Error('EIO: i/o error, fsync');

test('an error before the new state is installed is rethrown, because nothing was changed', async () => {
  await expect(installRepaired(dataDir, 7, () => Promise.reject(failed))).rejects.toBe(failed);
  expect(readRepaired(dataDir)).toBe(0);
});

test('an error after the new state is installed is reported as an unfinished repair', async () => {
  const install = (): Promise<void> => {
    switchTo('the new state');
    return Promise.reject(failed);
  };
  const error = await installRepaired(dataDir, 7, install).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(RepairUnfinished);
  expect(error).toMatchObject({ message: expect.stringContaining('the new state is installed'), cause: failed });
  expect(readRepaired(dataDir)).toBe(0);
});

test('a successful repair records the index of the new state', async () => {
  await installRepaired(dataDir, 7, () => Promise.resolve(switchTo('the new state')));
  expect(readRepaired(dataDir)).toBe(7);
});
