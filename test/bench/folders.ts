// Lists folders in a store with many environments: `npx node -C @env-cli/source test/bench/folders.ts [COUNT]`, after `npm run build`.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { list, type ListRequest } from '@env-cli/environments';
import { environmentKeyBytes } from '@env-cli/keyspace';
import { openState, type Store, StoreReader } from '@env-cli/store-lmdb';
import { assert } from '@env-cli/support';

import { input, setOf, writeOf } from '../../libs/environments/src/testing/commands.ts';
import { TestMember } from '../../libs/environments/src/testing/test-member.ts';
import { owner } from '../../libs/store-lmdb/src/testing/fixture.ts';
import { variablesOf } from './scale-environments.ts';
import { timesOf } from './scale-folders.ts';

const count = Number(process.argv[2] ?? 10_000_000);
assert(count >= 10_000 && count <= 10_000_000 && count % 10_000 === 0, 'the count is a multiple of 10,000, up to 10,000,000');
const rowsAtOnce = 1_000;
/** The share of the rows that is written again in a scattered order, so that lists must also read the write buffer. */
const rewrittenShare = 0.1;

/** Such as `012/34/56`. */
const nameOf = (index: number): string =>
  String(index)
    .padStart(7, '0')
    .replace(/(..)(..)$/, '/$1/$2');
const scattered = (at: number): number => (at * 6_180_337) % count;

/** A row does not contain its name, so all names get the row that the state machine has written for one. */
async function fill(store: Store): Promise<void> {
  const member = TestMember.bootstrapped();
  member.apply(writeOf([setOf('a', ...Object.entries(variablesOf(0)).map(([name, value]) => input(name, value)))]));
  const row = member.tables.get('environments', environmentKeyBytes('default', 'a'))!;
  store.transact((tables) => {
    for (const { key, value } of member.tables.range('meta', { limit: 100 })) tables.put('meta', key, value);
  });
  for (let from = 0; from < count * (1 + rewrittenShare); from += rowsAtOnce) {
    store.transact((tables) => {
      for (let at = from; at < from + rowsAtOnce; at++)
        tables.put('environments', environmentKeyBytes('default', nameOf(at < count ? at : scattered(at))), row);
    });
    if (from % (200 * rowsAtOnce) === 0) await store.checkpointNow();
  }
}

async function measure(reader: StoreReader, what: string, prefixLength: number, more: Partial<ListRequest> = {}): Promise<void> {
  let entries = 0;
  const times = await timesOf((round) => {
    const ranges = [{ names: nameOf(scattered(round)).slice(0, prefixLength), isPrefix: true }];
    const limits = { rowsMax: 100, bytesMax: 3 * 2 ** 20, scanMax: 5_000 };
    const page = reader.snapshot((tables) =>
      list(tables, {
        namespace: 'default',
        ranges,
        foldersFrom: prefixLength,
        labels: [],
        after: null,
        revision: null,
        ...limits,
        ...more,
      }),
    );
    assert(page.kind === 'page', 'the newest state can be listed');
    entries = page.folders.length + page.environments.length;
  });
  process.stdout.write(`${what}, ${entries} entries: ${times}\n`);
}

const folder = mkdtempSync(join(tmpdir(), 'env-cli-folders-'));
try {
  const store = await openState(folder, {
    owner,
    readPosition: () => ({ appliedIndex: 0, appliedTerm: 0, revision: 0, stateHashes: new Uint8Array() }),
    writeBuffer: { thresholdBytes: 32 * 2 ** 20, isAllowed: () => true },
  });
  await fill(store);
  process.stdout.write(`${count} environments, ${Math.round(store.bufferedBytes / 2 ** 20)} MiB in the write buffer\n`);
  const reader = new StoreReader(store.path);
  await measure(reader, 'the root', 0);
  await measure(reader, 'the root, largest page', 0, { rowsMax: 1_000 });
  await measure(reader, 'a folder of folders', 4);
  await measure(reader, 'a folder of environments', 7);
  await measure(reader, 'a search for a variable', 4, { variable: 'UNUSED' });
  await reader.close();
  await store.abandon();
} finally {
  rmSync(folder, { recursive: true });
}
