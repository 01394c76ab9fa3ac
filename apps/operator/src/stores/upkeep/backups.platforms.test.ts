import { expect, test } from '@jest/globals';

import type { Resource } from '../../kube/resource.ts';
import { exampleStore } from '../../testing/example-store.ts';
import type { Turn } from '../turn.ts';
import { keepBackups } from './backups.ts';

const scheduler = '0/1 nodes are available: 1 Insufficient cpu.';
const unscheduled = { conditions: [{ type: 'PodScheduled', status: 'False', message: scheduler }] };
const running = { containerStatuses: [{ name: 'env-cli', state: { running: {} } }] };

/** A turn with one unfinished Job. `podStatus` is null if the Job has no pod. */
function turnWith(podStatus: object | null, lastRestoreProved: string): Turn {
  const store = { ...exampleStore(), status: { lastRestoreProved } };
  const job = { metadata: { ...store.metadata, name: 'job', labels: { 'env-cli.io/task': 'backup' } } };
  const pod = { metadata: { ...store.metadata, name: 'job-a' }, spec: {}, status: podStatus };
  const kube = {
    get: ({ kind }: Resource) => Promise.resolve(kind === 'CronJob' ? null : store),
    apply: () => Promise.resolve(store),
    list: () => Promise.resolve(podStatus ? [pod] : []),
  };
  const seen = { nowMs: Date.parse('2026-02-01T00:00:00Z') };
  return { kube, store, seen, record: { get: () => 'c1' }, objects: { jobs: [job] } } as unknown as Turn;
}

test.each([
  [unscheduled, '', `The first backup is not complete. Pod job-a has no node: ${scheduler}`],
  [unscheduled, '2026-01-01T00:00:00Z', `The last backup is from 2026-01-01T00:00:00Z. Pod job-a has no node: ${scheduler}`],
  [null, '', 'The first backup is not complete. The Job job has no pod; see its events.'],
  [running, '', 'The first backup is not complete.'],
])('the condition BackedUp says why a Job does not run (%#)', async (podStatus, proved, message) => {
  expect(await keepBackups(turnWith(podStatus, proved), true)).toMatchObject({ status: 'False', message });
});

test('one Job follows a change of the master key, after the running Job has ended', async () => {
  const base = turnWith(running, '2026-02-01T00:00:00Z');
  const data: Record<string, string> = { clusterId: 'c1' };
  const created: string[] = [];
  const turn = (masterKey: string, jobs: readonly object[] = []) =>
    ({
      ...base,
      objects: { jobs },
      leader: { cluster: { keys: async () => ({ masterKey }) } },
      record: { get: (key: string) => data[key] ?? '', write: async (fields: object) => Object.assign(data, fields) },
      kube: {
        get: async ({ kind }: Resource) => (kind.endsWith('Job') ? null : base.store),
        apply: async () => base.store,
        create: async (_: Resource, { metadata }: { metadata: { name: string } }) => created.push(metadata.name),
      },
    }) as unknown as Turn;
  for (const each of [turn('aaaaaaaa11'), turn('bbbbbbbb22', base.objects.jobs)]) await keepBackups(each, true);
  expect(created).toEqual([]);
  for (const each of [turn('bbbbbbbb22'), turn('bbbbbbbb22')]) await keepBackups(each, true);
  expect(created).toEqual([`${base.store.metadata.name}-key-bbbbbbbb`]);
});
