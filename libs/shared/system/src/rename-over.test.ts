import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

import { expect, jest, test } from '@jest/globals';

import { asPlatform } from '../../../../test/support/platform.ts';
import { renameOver, renameOverSync } from './rename-over.ts';

const rename = jest.fn();
Object.assign(fs, { renameSync: rename });
Object.assign(fs.promises, { rename });
Object.assign(timers, { setTimeout: () => Promise.resolve() });
syncBuiltinESMExports();

test.each([
  [renameOver, 'win32', 'EPERM', 2, 3, 'renamed'],
  [renameOverSync, 'win32', 'EBUSY', 1, 2, 'renamed'],
  [renameOver, 'win32', 'EPERM', 100, 41, 'failed'],
  [renameOverSync, 'win32', 'ENOENT', 1, 1, 'failed'],
  [renameOver, 'linux', 'EPERM', 1, 1, 'failed'],
] as const)(
  '%p on %s, with %s for %i calls, makes %i calls and has %s',
  async (replace, platform, code, failures, calls, result) => {
    rename.mockReset().mockImplementation(() => {
      if (rename.mock.calls.length <= failures) throw Object.assign(new Error(code), { code });
    });
    const outcome = await asPlatform(platform, () => replace('a', 'b')).then(
      () => 'renamed',
      () => 'failed',
    );
    expect([outcome, rename.mock.calls.length]).toEqual([result, calls]);
  },
);
