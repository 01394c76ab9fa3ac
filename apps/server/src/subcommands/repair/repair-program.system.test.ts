import { describe, expect, test } from '@jest/globals';
import { UnsupportedVersion } from '@env-cli/environments';
import { StoreFailed } from '@env-cli/store-lmdb';
import { BrokenInvariant } from '@env-cli/support';

import { exitCodes } from '../../base/options/exit-codes.ts';
import { refusalOf } from './repair-program.ts';
import { RepairRefused, RepairUnfinished } from './repair-refused.ts';
import { isSystemError } from './system-error.ts';

/** An error as Node reports it. */
const system = (code: string, errno: number): Error =>
  Object.assign(new Error(`${code}: it is so, open '/data/state-000001'`), { code, errno: -errno, syscall: 'open' });
/** An error as LMDB reports it. */
const lmdb = (code: number): Error => Object.assign(new Error('LMDB says so'), { code });

describe('a failed repair reports the problem, its place and the next step', () => {
  test.each<[string, Error, RegExp]>([
    [
      'a refused repair',
      new RepairRefused('/data: it is so. Do that.'),
      /^\/data: it is so\. Do that\. The state was not changed$/,
    ],
    [
      'a failed disk',
      system('EIO', 5),
      /^\/data: EIO: .*'\/data\/state-000001'\. Check the disk and its file system, and repair again/,
    ],
    ['a full disk outside the state', system('ENOSPC', 28), /Free some space: a repair needs space for two more copies/],
    [
      'a full disk in the state',
      new StoreFailed('Building a state', '/data/state-2', system('ENOSPC', 28)),
      /two more copies of the state/,
    ],
    [
      'a file of another user',
      new StoreFailed('Opening the state', '/data', system('EACCES', 13)),
      /Run it as the user of the member/,
    ],
    [
      'an error of LMDB',
      new StoreFailed('Opening the state', '/data', lmdb(-30_796)),
      /^\/data: the disk failed\. Check the disk/,
    ],
    ['a directory in the place of a file', system('EISDIR', 21), /EISDIR.* Check that file, and repair again/],
    [
      'data of a later version',
      new UnsupportedVersion('level', 9, 3),
      /^\/data: .*install the version of the other members.*The state was not changed$/,
    ],
  ])('the message of a failed repair explains %s', (_what, error, words) => {
    const refusal = refusalOf(error, '/data');
    expect(refusal?.message).toMatch(words);
    expect(exitCodes[refusal!.reason].code).toBe(4);
  });

  test('an unfinished repair does not claim that nothing was changed', () => {
    const refusal = refusalOf(new RepairUnfinished('/data: it is so', { cause: system('ENOSPC', 28) }), '/data');
    expect(refusal?.message).toMatch(/^\/data: it is so\. Free some space.*, and repair again$/);
  });

  test('a bug in the program is not reported as a failed repair', () => {
    expect(refusalOf(new BrokenInvariant('it is so'), '/data')).toBeNull();
    expect(refusalOf(new TypeError('it is so'), '/data')).toBeNull();
  });
});

describe('errors of the machine are distinguished from damaged data', () => {
  test.each<[string, Error, boolean]>([
    ['a failed disk', system('EIO', 5), true],
    ['an error of the machine from LMDB', lmdb(28), true],
    [
      'an error of the machine as the cause of another error',
      new Error('it cannot be opened', { cause: system('EMFILE', 24) }),
      true,
    ],
    ['a missing file', system('ENOENT', 2), false],
    ['damage that LMDB detects', lmdb(-30_796), false],
  ])('an error is classified: %s', (_where, error, expected) => {
    expect(isSystemError(error)).toBe(expected);
  });
});
