import { mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';
import { fileDefinition, openFileTarget, problemOfFileTarget } from '@env-cli/provider-file';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { forbiddenFolders } from './forbidden-folders.ts';

const root = useFolder();
/** The data directories of this member, and of another on the same machine. */
let own: string;
let other: string;

beforeAll(() => {
  own = join(root, 'data', 'member-1');
  other = join(root, 'data', 'member-2');
  for (const directory of [own, other]) {
    mkdirSync(join(directory, 'log'), { recursive: true });
    for (const name of ['identity', 'CURRENT']) writeFileSync(join(directory, name), '');
  }
  symlinkSync(own, join(root, 'link'));
  symlinkSync(join(own, 'not-there-yet'), join(root, 'dangling'));
});

const problemAt = (directory: string, dataDir = own) =>
  problemOfFileTarget(fileDefinition(directory, 'dotenv'), forbiddenFolders(dataDir));

describe('a mirror never writes into the data directory of a member', () => {
  test.each([
    ['in the data directory of this member', () => join(own, 'log', 'envs'), /is inside the data directory of this member/],
    ['that is the data directory', () => own, /is inside the data directory of this member/],
    ['that contains the data directory', () => join(root, 'data'), /contains the data directory of this member/],
    ['behind a link into the data directory', () => join(root, 'link', 'envs'), /is inside the data directory of this member/],
    [
      'behind a link to a missing part of the data directory',
      () => join(root, 'dangling', 'envs'),
      /is inside the data directory of this member/,
    ],
    [
      'in the data directory of another member on this machine',
      () => join(other, 'envs'),
      /data directory of a member, .*member-2/,
    ],
  ])('a mirror to a folder %s is refused with a solution', async (_why, directory, problem) => {
    expect(await problemAt(directory())).toMatch(problem);
    expect(await problemAt(directory())).toContain('use a separate directory for the mirror');
  });

  test('a data directory behind a symbolic link is recognised', async () => {
    expect(await problemAt(join(own, 'envs'), join(root, 'link'))).toMatch(/data directory of this member/);
  });

  test.each([
    ['next to the data directory', () => join(root, 'data', 'mirror')],
    ['whose name begins with the name of the data directory', () => join(root, 'data', 'member-10')],
  ])('a mirror to a folder %s is accepted', async (_why, directory) => {
    expect(await problemAt(directory())).toBeNull();
  });

  test('a mirror stops reading and writing if its path later leads into a data directory', async () => {
    const way = join(root, 'way');
    mkdirSync(way);
    const context = { owner: { clusterId: 'c', mirror: 'default/files' }, hash: () => '' };
    const provider = openFileTarget(fileDefinition(join(way, 'envs'), 'dotenv'), context, forbiddenFolders(own));
    const calls = { read: <T>(call: (signal: AbortSignal) => Promise<T>) => call(new AbortController().signal) };
    expect(await provider.read('prod', ['prod.env'], calls)).toEqual({ keys: [] });
    rmSync(way, { recursive: true });
    symlinkSync(own, way);
    const refused = { class: 'refused', message: expect.stringContaining('is inside the data directory of this member') };
    await expect(provider.read('prod', ['prod.env'], calls)).rejects.toMatchObject(refused);
    const stamp = { ...context.owner, epoch: 1, environment: 'prod', revision: 1, valueHash: '' };
    const step = {
      kind: 'write',
      key: 'prod.env',
      bytes: new Uint8Array(),
      attributes: '',
      variables: [],
      stamp,
      found: null,
    } as const;
    expect(await provider.apply([step], { ...calls, write: calls.read })).toMatchObject([{ failure: refused }]);
    expect(realpathSync(own)).toBe(own);
    await expect(provider.countOwned(calls)).rejects.toMatchObject(refused);
  });
});
