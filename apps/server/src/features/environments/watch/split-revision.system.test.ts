import { expect, test } from '@jest/globals';

import type { CallerRights } from '../../../calls/rights/caller-rights.ts';
import { Backlog } from './backlog.ts';
import type { SharedChange } from './shared-change.ts';
import { Watch } from './watch.ts';

/** A change of 2 MiB, which needs a message of its own. */
function largeChange(revision: number): SharedChange {
  const change: Pick<SharedChange, 'change' | 'encoded'> = {
    change: { revision, namespace: 'default', name: 'a' } as SharedChange['change'],
    encoded: () => ({ revision, bytes: new Uint8Array(2 * 1024 * 1024), isRevealing: false, origins: [] }),
  };
  return change as SharedChange;
}

test('a watch that falls behind within a split revision sends each part once', () => {
  const rights: Pick<CallerRights, 'rangesOf'> = { rangesOf: () => [{ names: '', isPrefix: true }] };
  const watch = new Watch({
    id: 1n,
    scope: { namespace: 'default', name: null, prefix: '', selector: [], namesOnly: false },
    view: 'masked',
    identity: { principal: 'alice', groups: [] },
    refusalOfProof: () => null,
    rights: rights as CallerRights,
    after: 0,
    newReveals: () => ({ add: () => undefined, addOrigin: () => undefined }),
    backlog: new Backlog(),
    onReady: () => undefined,
  });
  const feed = { position: 1 };
  watch.offer(largeChange(1));
  watch.offer(largeChange(1));
  watch.goLive(feed);
  expect(watch.take()?.revision).toBe(0);
  watch.offer(largeChange(2));
  feed.position = 2;
  watch.endBatch();
  feed.position = 3;
  expect(watch.state).toBe('late');
  expect([watch.take()?.revision, watch.take()?.revision, watch.seen]).toEqual([1, 2, 2]);
});
