import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';

import { dataFileName } from './lmdb-environment.ts';
import { openTestState } from './testing/fixture.ts';
import { temporaryDirectory } from './testing/temporary.ts';

const key = Uint8Array.of(1);
const large = new Uint8Array(4 * 2 ** 20);
const small = new Uint8Array(1_000);

// The cached free list of lmdb-js loses these pages, or fails the commit, if the commit takes no page from that list.
// This happens if the emptied tables leave exactly the pages that the commit needs, so the test tries several counts.
test.each([1, 2, 3])(
  'the pages of a value that one transaction writes and removes are reused after a restart (%d emptied tables)',
  async (tableCount) => {
    const names = (['changes', 'meta', 'outbox'] as const).slice(0, tableCount);
    const directory = temporaryDirectory();
    let store = await openTestState(directory);
    try {
      // These transactions use up the free pages. The checkpoint pins all others.
      for (let step = 0; step < 10; step++) store.transact((tables) => tables.put('sessions', key, small));
      store.transact((tables) => {
        for (const name of names) tables.put(name, key, name === 'changes' ? large : small);
        for (const name of names) tables.remove(name, key);
      });
      await store.stop();

      store = await openTestState(directory);
      store.transact((tables) => tables.put('sessions', key, small));
      await store.checkpointNow();
      store.transact((tables) => tables.put('changes', key, large.subarray(2 ** 20)));
      expect(statSync(join(store.path, dataFileName)).size).toBeLessThan(1.25 * large.length);
    } finally {
      await store.abandon();
    }
  },
);
