import { readAccessRules } from '@env-cli/access';
import { readProgress } from '@env-cli/keyspace';
import type { MirrorDefinition } from '@env-cli/mirroring';
import { expect, test } from '@jest/globals';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { CallerRights } from '../../../calls/rights/caller-rights.ts';
import { noMirrors } from '../../../calls/rights/mirror-selections.ts';
import { grantOf, switchAccessOn } from '../../../testing/access-rules.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { otherMirrorsOf } from './proposed-mirror.ts';

test('an adoption looks for names that start with / only with a grant for the whole store, and records no denial', async () => {
  const store = 'aws-secrets-manager/123456789012/eu-west-1';
  const member = FakeMember.alone();
  await switchAccessOn(member, [grantOf('ann', 'maintainer', '', [store]), grantOf('bob', 'maintainer', '', [`${store}/prod`])]);
  const { tables } = member;
  const rules = readAccessRules(tables, readProgress(tables).accessVersion);
  const options = [{ key: 'prefix', value: 'prod/' }];
  const definition = { provider: 'aws-secrets-manager', targetKey: `${store}/prod`, options } as unknown as MirrorDefinition;
  let denialCount = 0;
  const results = ['ann', 'bob'].map((principal) => {
    const rights = new CallerRights(rules, noMirrors, { principal, groups: [] }, () => void denialCount++);
    return otherMirrorsOf({ tables, rights } as unknown as Snapshot, { namespace: 'default', current: null, definition })
      .mayReadWholeStore;
  });
  expect([results, denialCount]).toEqual([[true, false], 0]);
});
