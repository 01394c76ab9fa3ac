import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../test/kit/folder.ts';
import { newCloudFolder } from './cloud-folders.ts';
import { cloudsDirectory, cloudsMark } from './settings.ts';
import { serveControl } from './trial-control.ts';

const endedPid = spawnSync(process.execPath, ['--version']).pid;
let dataDir: string;

beforeEach(() => void (dataDir = useFolder()));

function markedFolder(name: string): string {
  const folder = join(cloudsDirectory(dataDir), name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(cloudsMark(folder), '');
  return folder;
}

test('a trial with clouds removes the folder of a killed trial, and nothing else', async () => {
  const killed = markedFolder(`run-${endedPid}-killed`);
  const copy = markedFolder('copy');
  const starting = markedFolder(`run-${process.ppid}-starts`);
  const unmarked = markedFolder(`run-${endedPid}-byuser`);
  rmSync(cloudsMark(unmarked));
  const link = join(cloudsDirectory(dataDir), `run-${endedPid}-linked`);
  symlinkSync(copy, link);
  symlinkSync(copy, join(killed, 'link'));

  await newCloudFolder(dataDir);
  expect([killed, cloudsMark(copy), starting, unmarked, link].filter((path) => !existsSync(path))).toEqual([killed]);
});

test('a trial with clouds refuses the directory of a trial that does not respond, as after Ctrl-Z', async () => {
  const running = markedFolder(`run-${process.ppid}-paused`);
  const stop = await serveControl(cloudsDirectory(dataDir), [], () => new Promise(() => undefined));
  await expect(newCloudFolder(dataDir).finally(stop)).rejects.toThrow(`already runs in ${dataDir} (process ${process.ppid})`);
  expect(existsSync(running)).toBe(true);
});

test('a trial keeps a file control.json of the user', async () => {
  const path = join(dataDir, 'control.json');
  writeFileSync(path, 'of the user');
  (await serveControl(dataDir, [], async () => true))();
  expect(readFileSync(path, 'utf8')).toBe('of the user');
});
