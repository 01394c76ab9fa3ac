import { expect, jest, test } from '@jest/globals';

import { limits } from '../limits.ts';
import { Conversions } from './conversions.ts';

test('a request that ends leaves the queue with its body at once, and the others keep their order', async () => {
  const conversions = new Conversions();
  const [staying, leaving] = [new AbortController(), new AbortController()];
  const running = Promise.withResolvers<void>();
  const convert = jest.fn();
  const first = conversions.run('bulk', limits.bodyBytesMax, staying.signal, () => running.promise);
  const left = conversions.run('bulk', limits.bodyBytesMax, leaving.signal, convert);
  const last = conversions.run('bulk', limits.bodyBytesMax, staying.signal, convert);
  leaving.abort(new Error('ended'));
  await expect(left).rejects.toThrow('ended');
  expect(convert).not.toHaveBeenCalled();
  running.resolve();
  await Promise.all([first, last]);
  expect(convert).toHaveBeenCalledTimes(1);
});

test('the conversion of a client waits for only one of the conversions of another client', async () => {
  const [conversions, { signal }] = [new Conversions(), new AbortController()];
  const order: string[] = [];
  await Promise.all(
    ['bulk', 'bulk', 'bulk', 'shop'].map(async (client) =>
      conversions.run(client, limits.bodyBytesMax, signal, () => order.push(client)),
    ),
  );
  expect(order).toEqual(['bulk', 'shop', 'bulk', 'bulk']);
});
