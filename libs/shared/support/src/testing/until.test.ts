import { expect, test } from '@jest/globals';

import { eventually, until } from './index.ts';

test('until returns the first result that is not false, null or undefined', async () => {
  const results = [false, null, undefined, 0, 1];
  expect(await until(() => results.shift())).toBe(0);
});

test('until names its condition after a timeout, and passes an error on', async () => {
  const queue: string[] = [];
  await expect(until(() => queue.length > 0, 0)).rejects.toThrow('queue.length > 0');
  await expect(until(() => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
});

test('eventually tries again after an error, and reports the last one after a timeout', async () => {
  const errors = [new Error('starting')];
  expect(await eventually('a server', () => (errors.length > 0 ? Promise.reject(errors.pop()) : 'ready'))).toBe('ready');
  await expect(eventually('a server', () => Promise.reject(new Error('refused')), 0)).rejects.toThrow('a server: refused');
});
