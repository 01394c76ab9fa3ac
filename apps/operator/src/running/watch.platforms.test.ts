import { expect, jest, test } from '@jest/globals';

import { KubeError } from '../kube/kube-error.ts';
import type { ObjectEvent, ObjectPage } from '../kube/kube.ts';
import type { KubeObject } from '../kube/resource.ts';
import { silentContext } from '../testing/silent-context.ts';
import { watch } from './watch.ts';

type Script<T> = (T | Error)[][];

const object = (name: string, resourceVersion: string): KubeObject => ({
  metadata: { namespace: 'shop', name, resourceVersion, uid: name, creationTimestamp: '' },
});
const page = (resourceVersion: string, ...items: KubeObject[]): ObjectPage<KubeObject> => ({
  metadata: { resourceVersion },
  items,
});
const lost = new Error('connection lost');
const expired = { type: 'ERROR', object: { code: 410 } } as const;

/** Responds to lists and watches from the scripts, and returns the calls and reports of the watch. */
async function observed(lists: Script<ObjectPage<KubeObject>>, watches: Script<ObjectEvent<KubeObject>>): Promise<string[]> {
  const stop = new AbortController();
  const seen: string[] = [];
  async function* respond(call: string, script: Script<unknown>): AsyncIterable<never> {
    seen.push(call);
    if (script.length === 0) stop.abort();
    for (const item of script.shift() ?? []) {
      if (item instanceof Error) throw item;
      yield item as never;
    }
  }
  await watch(
    {
      ...silentContext(stop.signal),
      kube: {
        pages: () => respond('list', lists),
        events: (_kind, _selection, start) => respond(`watch ${start.resourceVersion}`, watches),
      },
    },
    { apiVersion: 'v1', kind: 'Pod', plural: 'pods' },
    {
      onChange: (key, changed) => seen.push(`${key} ${changed?.metadata.resourceVersion ?? 'deleted'}`),
      onListed: () => seen.push('listed'),
    },
  );
  return seen;
}

test('after a lost connection, a watch continues at its last bookmark', async () => {
  const seen = await observed([[page('1', object('a', '1'))]], [[{ type: 'BOOKMARK', object: object('', '7') }, lost]]);
  expect(seen).toEqual(['list', 'shop/a 1', 'listed', 'watch 1', 'watch 7']);
});

test('after its position expired, a watch reports only the differences of a new list', async () => {
  const lists = [
    [page('3', object('a', '1'), object('b', '2'), object('c', '3'))],
    [page('9', object('a', '1'), object('b', '8'))],
  ];
  expect((await observed(lists, [[expired]])).slice(5)).toEqual(['watch 3', 'list', 'shop/b 8', 'shop/c deleted', 'watch 9']);
});

test('an interrupted list reports no deletion', async () => {
  const [first, second] = [page('2', object('a', '1')), page('2', object('b', '2'))];
  const seen = await observed(
    [
      [first, second],
      [first, lost],
      [first, second],
    ],
    [[expired]],
  );
  expect(seen.slice(4)).toEqual(['watch 2', 'list', 'list', 'watch 2']);
});

test('after the status 429, a watch waits as long as the server requests, and continues without a list', async () => {
  jest.useFakeTimers({ now: 0 });
  try {
    const seen = observed([[page('1')]], [[new KubeError('watch', 429, {}, 30_000)]]);
    await jest.runAllTimersAsync();
    expect([await seen, Date.now()]).toEqual([['list', 'listed', 'watch 1', 'watch 1'], 30_000]);
  } finally {
    jest.useRealTimers();
  }
});
