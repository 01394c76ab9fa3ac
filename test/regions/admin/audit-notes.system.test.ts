import type { AuditRecord } from '@env-cli/audit';
import { encodeRoster, metaKeys, readRoster } from '@env-cli/keyspace';
import { afterAll, expect, test } from '@jest/globals';

import { type Audit, noAudit } from '../../../apps/server/src/calls/audit/audit.ts';
import { FakeMember } from '../../../apps/server/src/testing/fake-member.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const startMs = Date.parse('2026-03-01T00:00Z');
const read: AuditRecord = {
  timeMs: startMs,
  untilMs: startMs,
  member: 1,
  sequence: 1,
  principal: 'ci',
  proof: '',
  address: '',
  method: '',
  verb: 'reveal',
  namespace: 'default',
  environments: ['other/prod'],
  object: '',
  firstRevision: 1,
  revision: 1,
  outcome: 'allowed',
  reason: '',
  grant: '',
  count: 1,
};

/** The log of the region `busy` has a million reads. */
let passedCount = 0;
const largeLog: Audit = {
  ...noAudit,
  async *records(filter) {
    for (let left = filter.matches(read) ? 1_000 : 0; left > 0; left--) {
      passedCount += 1_000;
      yield Array.from({ length: 1_000 }, () => read);
    }
  },
};
const lost = FakeMember.alone();
const setups = {
  busy: { audit: largeLog },
  restored: {
    member: lost.restoredFrom(lost.tables),
    audit: {
      ...noAudit,
      coverage: () => Promise.resolve({ startMs, earlierStartMs: null, hasDeleted: false, hasUnwritten: false }),
    },
  },
};
const regions = await TestRegions.separate(['eu', 'us', 'busy', 'restored'], (name) => setups[name as keyof typeof setups] ?? {});
const cli = new OperatedRegions(regions);
afterAll(() => regions.close());

test('an empty search says that other regions and removed members have their own logs', async () => {
  expect(await cli.run('eu', 'audit search --who bob')).toBe('No event matches.\n');
  await cli.run('eu', 'region add us us.test:7361');
  const { tables } = regions.get('eu').member;
  tables.put('meta', metaKeys.members, encodeRoster({ ...readRoster(tables), memberIdLast: 2 }));
  expect(await cli.run('eu', 'audit search --who bob')).toMatch(/a member was removed.*\n.*audit log of the region eu\./);
});

test('a search and the removal of a person say that a restored cluster lacks the earlier records', async () => {
  const gap = 'ember 1 has no records from before 2026-03-01 00:00:00Z, because the cluster was restored from a backup.\n';
  expect(await cli.run('restored', 'audit search --verb reveal')).toContain(`M${gap}`);
  expect(await cli.run('restored', 'audit search --verb reveal --since 2026-03-02Z')).not.toContain('restored');
  await cli.run('restored', 'access block bob');
  expect(await cli.run('restored', 'access remove bob --dry-run')).toContain(`revealed secrets is incomplete: m${gap}`);
});

test('an empty search examines only the start of a large log, and still proposes the slash of a folder', async () => {
  await cli.run('busy', 'create shop/prod A=1');
  expect(await cli.run('busy', 'audit search --verb reveal --environment shop')).toContain('folder shop/, add the slash');
  expect(passedCount).toBeLessThan(25_000);
  expect(await cli.run('busy', 'audit search --verb reveal --environment shop/prod')).not.toContain('slash');
});
