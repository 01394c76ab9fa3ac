import { expect, test } from '@jest/globals';

import { exampleStore } from '../../testing/example-store.ts';
import { checkOptions, memberEnv } from './member-options.ts';
import { revisionOf } from './member-set.ts';

test('the operator refuses a URL with which a member could not start', () => {
  const backup = { ...exampleStore().spec.backup, url: 'azblob://account' };
  expect(() => checkOptions(exampleStore({ backup }))).toThrow('backup.url must be');
});

test('the schedule of backups reaches and restarts the members only with a URL', () => {
  const { backup } = exampleStore().spec;
  const stores = [{}, { keepCount: 3 }, { url: 'gs://bucket' }, { url: 'gs://bucket', keepCount: 3 }].map((fields) =>
    exampleStore({ backup: { ...backup, ...fields } }),
  );
  const variables = stores.map((store) => memberEnv(store, 1).filter(({ name }) => name?.startsWith('ENV_CLI_BACKUP')));
  expect(variables[1]).toEqual([]);
  expect(variables[3]).toEqual([
    { name: 'ENV_CLI_BACKUP_URL', value: 'gs://bucket' },
    { name: 'ENV_CLI_BACKUP_INTERVAL', value: '6h' },
    { name: 'ENV_CLI_BACKUP_KEEP_COUNT', value: '3' },
  ]);
  const revisions = stores.map(({ spec }) => revisionOf(spec));
  expect(revisions.map((revision) => revisions.indexOf(revision))).toEqual([0, 0, 2, 3]);
});

test('the command line in the pod of a member needs no DNS to reach it', () => {
  expect(memberEnv(exampleStore(), 2)).toContainEqual({ name: 'ENV_CLI_ENDPOINT', value: 'localhost:7371' });
});

test('a new Store may start with access control off', () => {
  expect(memberEnv(exampleStore(), 1)).toContainEqual({ name: 'ENV_CLI_BOOTSTRAP_ACCESS_OFF', value: 'true' });
});
