import { expect, test } from '@jest/globals';
import { decodeUtf8 } from '@env-cli/support';

import { MemoryTables } from './memory-tables.ts';
import { beginOn, edit, plain } from './testing/edits.ts';

test('two names whose keys have the same hash have separate rows', () => {
  const names = ['e127479', 'e270487'];
  const tables = new MemoryTables();
  const transaction = beginOn(tables);
  for (const name of names) edit(transaction, name, (draft) => draft.create());
  for (const name of names) edit(transaction, name, (draft) => draft.setVariable(plain('NAME', name)));
  transaction.finish();
  const { environments } = beginOn(tables);
  expect(names.map((name) => decodeUtf8(environments.get('default', name)!.live!.cursorAt('NAME')!.valueBytes))).toEqual(names);
});

const hashesOf = (flushes: boolean): Uint8Array => {
  const transaction = beginOn(new MemoryTables());
  edit(transaction, 'a', (draft) => draft.create());
  edit(transaction, 'a', (draft) => draft.delete());
  if (flushes) transaction.flush();
  transaction.environments.removeTombstone('default', 'a');
  if (flushes) transaction.flush();
  edit(transaction, 'a', (draft) => draft.create());
  return transaction.hashes();
};

test('a row that is created, removed and created again in one transaction is counted once in the hashes', () => {
  expect(hashesOf(false)).toEqual(hashesOf(true));
});
