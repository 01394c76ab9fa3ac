import { expect, test } from '@jest/globals';

import { stampFieldsOf, stampsOf } from './stamp-fields.ts';

const stamp = { clusterId: 'c0ffee', epoch: 2, mirror: 'vault', environment: 'payments/prod', revision: 17, valueHash: 'ab12' };
const before = { ...stamp, epoch: 1, revision: 9, valueHash: 'cd34' };

test('a stamp is read as it was written, with the stamp of the value before it', () => {
  const alone = stampFieldsOf(stamp);
  expect(stampsOf((name) => alone[name] ?? '')).toEqual([stamp]);
  const both = stampFieldsOf(stamp, before);
  expect(stampsOf((name) => both[name] ?? '')).toEqual([before, stamp]);
});

test.each(['cluster', 'epoch', 'mirror', 'environment', 'revision', 'hash'] as const)(
  'fields without %s contain no stamp',
  (missing) => {
    const fields = { ...stampFieldsOf(stamp, before), [missing]: '' };
    expect(stampsOf((name) => fields[name] ?? '')).toEqual([]);
  },
);
