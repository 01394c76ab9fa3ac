import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { WriteCalls } from '@env-cli/outbox';
import { probeTarget } from '@env-cli/outbox/testing';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { nodeDisk } from './disk.ts';
import { fileProviderOn } from './file-provider.ts';
import { fileDefinition } from './file-target.ts';
import { Manifest } from './manifest.ts';
import { hash } from './testing/file-harness.ts';
import { Tree } from './tree.ts';

const call = <T>(made: (signal: AbortSignal) => Promise<T>) => made(new AbortController().signal);
const calls: WriteCalls = { read: call, write: call };
let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'env-cli-probe-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

const probe = (disk = nodeDisk) =>
  probeTarget({
    definition: fileDefinition(directory, 'json'),
    open: (mirror, context) => fileProviderOn(disk, mirror, context),
  });

test('a test keeps the temporary file of a running delivery', async () => {
  const tree = new Tree(directory, nodeDisk);
  await tree.makeRoot();
  const temporary = await new Manifest(tree, nodeDisk).temporary(new Uint8Array(1));
  expect((await probe()).results).toBe('ok ok ok ok ok');
  expect(await nodeDisk.stat(temporary)).not.toBeNull();
});

test('the scan and the delete brake of a mirror do not see a remaining probe', async () => {
  const denied = Object.assign(new Error('denied'), { code: 'EACCES' });
  const { remaining } = await probe({
    ...nodeDisk,
    unlink: (path) => (path.endsWith('.json') ? Promise.reject(denied) : nodeDisk.unlink(path)),
  });
  expect(remaining).toMatchObject([{ state: 'exists' }]);
  const mirror = fileProviderOn(nodeDisk, fileDefinition(directory, 'json'), {
    owner: { clusterId: 'c1', mirror: 'default/probed' },
    hash,
  });
  expect(await mirror.countOwned(calls)).toBe(0);
  expect(await mirror.ownedEnvironments(calls)[Symbol.asyncIterator]().next()).toMatchObject({ done: true });
});
