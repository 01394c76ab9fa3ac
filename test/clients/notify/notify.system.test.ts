import { writeFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { outageTest, polledEventsTest } from './restart-tests.ts';
import { useViewers } from './viewers.ts';

const viewers = await useViewers();
const { client, viewer, write, denialsOf } = viewers;

test('a viewer gets the changes of its scope without values, with one event for all dependents, and is never denied', async () => {
  const notifier = await viewer('plain', { isProcess: true });
  await notifier.start();
  await write('other/prod');
  const variables = { PLAIN: { value: 'hush', comment: 'hush' }, KEY: { value: 'hush', secret: true } };
  await client.environments.create('payments/base', { variables, labels: { a: 'hush' }, description: 'hush', reason: 'new' });
  const operations = ['payments/a', 'payments/b'].flatMap((environment) => [
    { kind: 'create', environment } as const,
    { kind: 'set-parents', environment, parents: ['payments/base'] } as const,
  ]);
  await client.environments.write({
    operations: [{ kind: 'link-grants', environment: 'payments/base', give: [{ scope: 'payments/' }] }, ...operations],
  });
  await write('payments/base');
  await notifier.event('environment.changed', { revision: await write('payments/a') });
  expect(notifier.receiver.accepted.map(({ data }) => data)).toMatchObject([
    { environment: 'payments/base', action: 'created', variables: ['KEY', 'PLAIN'], principal: 'admin', reason: 'new' },
    { environment: 'payments/base', action: 'updated', variables: [] },
    { environment: 'payments/a', action: 'created' },
    { environment: 'payments/b', action: 'created' },
    { environment: 'payments/base', action: 'updated' },
    { environments: ['payments/a', 'payments/b'], sources: ['payments/base'], variables: ['A'] },
    { environment: 'payments/a', action: 'updated' },
  ]);
  expect([await notifier.readiness(), await denialsOf('plain'), await notifier.stop()]).toEqual(['ready\n', 0, 0]);
  expect(notifier.log).toContain('alarms are not sent: they need the right inspect');
});

outageTest(viewers, { count: 10, waitsForLock: false });

test('a compaction of unsent changes and a damaged state file each cause one gap, and later changes follow', async () => {
  const notifier = await viewer('gaps');
  await notifier.start();
  await notifier.stop();
  await write('payments/prod');
  await client.cluster.compact(await write('payments/prod'));
  await notifier.start();
  await notifier.event('environment.changed', { revision: await write('payments/prod') });
  await notifier.stop();
  writeFileSync(notifier.stateFile, '{"posi');
  await notifier.start();
  await notifier.event('environment.changed', { revision: await write('payments/prod') });
  const sequence = notifier.receiver.accepted.map(({ type, data }) => data['cause'] ?? type);
  expect(sequence).toEqual(['compacted', 'environment.changed', 'state-damaged', 'environment.changed']);
});

polledEventsTest(viewers, { waitsForPoll: false });
