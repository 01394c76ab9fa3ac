import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { cachedTool, cachedToolAsync, isToolCached } from './tool-cache.ts';

const cache = realpathSync(mkdtempSync(join(tmpdir(), 'env-cli-tools-')));
process.env['XDG_CACHE_HOME'] = cache;
afterAll(() => rmSync(cache, { recursive: true }));

function fail(): never {
  throw new Error('the installer has failed');
}

/** Starts a process whose installation lasts until its input ends. */
async function installing(name: string): Promise<{ child: ChildProcessWithoutNullStreams; folder: string }> {
  const script = `require('./test/support/tool-cache.ts').cachedTool('${name}', [], (folder) => {
    fs.writeFileSync(folder + '/part', '');
    fs.writeSync(1, folder);
    fs.readFileSync(0);
  })`;
  const child = spawn(process.execPath, ['--eval', script], { env: process.env });
  return { child, folder: String((await once(child.stdout, 'data'))[0]) };
}

test('a tool counts as cached only after a complete installation of the same version', () => {
  expect(() => cachedTool('asked', ['1'], fail)).toThrow('has failed');
  expect(isToolCached('asked', ['1'])).toBe(false);
  cachedTool('asked', ['1'], () => undefined);
  expect([isToolCached('asked', ['1']), isToolCached('asked', ['2'])]).toEqual([true, false]);
});

test('a tool is installed once for each version, at its final path below XDG_CACHE_HOME', () => {
  const filled: string[] = [];
  const folders = ['1', '2', '1'].map((version) => cachedTool('tool', [version], (folder) => void filled.push(folder)));
  expect(folders).toEqual([...filled, filled[0]]);
  expect(folders[0]).toContain(join(cache, 'env-cli-tests', 'tool-'));
});

test('a failed installation is repeated', async () => {
  expect(() => cachedTool('failed', [], fail)).toThrow('has failed');
  await expect(cachedToolAsync('failed', [], fail)).rejects.toThrow('has failed');
  expect(() => cachedTool('failed', [], fail)).toThrow('has failed');
});

test('a caller waits for the installation of another process, and uses it', async () => {
  const { child, folder } = await installing('shared');
  const waiting = cachedToolAsync('shared', [], fail);
  child.stdin.end();
  expect(await waiting).toBe(folder);
});

test('two callers in one process install a tool once', async () => {
  const [first, second] = await Promise.all([cachedToolAsync('twice', [], async () => null), cachedToolAsync('twice', [], fail)]);
  expect(second).toBe(first);
});

test('the installation of a killed process is replaced', async () => {
  const { child, folder } = await installing('killed');
  child.kill('SIGKILL');
  expect(readdirSync(cachedTool('killed', [], () => undefined))).toEqual([]);
  expect(existsSync(folder)).toBe(false);
});
