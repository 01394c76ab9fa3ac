import { existsSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, jest, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { withFileLock } from './file-lock.ts';

const abandon = (path: string): void => utimesSync(path, 0, 0);

test('two processes that find the same abandoned lock hold it one after the other', async () => {
  const path = join(useFolder(), 'a.lock');
  writeFileSync(path, '');
  abandon(path);
  const events: string[] = [];
  const hold = (): Promise<void> =>
    withFileLock(path, async () => {
      events.push('start');
      await Promise.resolve();
      events.push('end');
    });
  let second: Promise<void> | undefined;
  // The first process has read the time of the file when it reads the clock.
  const clock = jest.spyOn(Date, 'now').mockImplementationOnce(() => {
    clock.mockRestore();
    second = hold();
    return Date.now();
  });
  await hold();
  await second;
  expect(events).toEqual(['start', 'end', 'start', 'end']);
});

test('a holder that was suspended does not remove the lock of its successor', async () => {
  const path = join(useFolder(), 'a.lock');
  const suspended = withFileLock(path, () => abandon(path));
  await withFileLock(path, async () => {
    await suspended;
    expect(existsSync(path)).toBe(true);
  });
  expect(existsSync(path)).toBe(false);
});
