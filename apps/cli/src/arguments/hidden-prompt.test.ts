import { PassThrough } from 'node:stream';
import type { ReadStream } from 'node:tty';

import { expect, test } from '@jest/globals';

import { promptHidden } from './hidden-prompt.ts';

function typing(keys: string, screen = new PassThrough()): Promise<string> {
  return promptHidden(new PassThrough().end(keys) as unknown as ReadStream, screen, 'Value: ');
}

test('the prompt returns the corrected line and does not show it', async () => {
  const screen = new PassThrough();
  expect(await typing('hunter3\x7F2\r', screen)).toBe('hunter2');
  expect((await screen.end().toArray()).join('')).toBe('Value: \n');
});

test.each([
  ['abc\x03', 'cancelled'],
  ['first\rsecond', 'several lines'],
])('the prompt refuses the keys %j', async (keys, message) => {
  await expect(typing(keys)).rejects.toThrow(message);
});
