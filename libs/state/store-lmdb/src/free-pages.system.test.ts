import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { ByteWriter } from '@env-cli/support';

import { describeWhere } from '../../../../test/support/capability.ts';
import { dataFileName, LmdbEnvironment, mapBytesDefault } from './lmdb-environment.ts';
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

const pageBytes = 4096;
const otherPageSize = process.arch === 'x64' ? null : 'this processor can have pages above 4 KiB';
const keyOf = (n: number): Uint8Array => new ByteWriter().u32(n).take();

describeWhere('the search for free pages', otherPageSize, () => {
  // A commit saves the part of the free list that its transaction has searched, so its pages show the length of the search.
  test('a large row among 30,000 scattered free pages searches only a part of them', async () => {
    const environment = new LmdbEnvironment(temporaryDirectory(), { mapBytes: mapBytesDefault });
    try {
      const { changes } = environment.tables;
      const [freePages, step] = [30_000, 500];
      const page = new Uint8Array(0.75 * pageBytes);
      environment.transact(() => {
        for (let n = 0; n < 2 * freePages; n++) changes.putSync(keyOf(n), page);
      });
      for (let first = 0; first < freePages; first += step) {
        environment.transact(() => {
          for (let n = first; n < first + step; n++) changes.removeSync(keyOf(2 * n));
        });
      }
      const before = environment.pagesWritten();
      environment.transact(() => changes.putSync(key, large.subarray(0, 20 * page.length)));
      const writtenBytes = (environment.pagesWritten() - before) * pageBytes;
      const freeListBytes = freePages * 8;
      expect(writtenBytes - 20 * page.length).toBeLessThan(freeListBytes);
    } finally {
      await environment.close();
    }
  });
});
