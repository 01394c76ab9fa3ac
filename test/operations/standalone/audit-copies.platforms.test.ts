import { afterAll, beforeAll, jest } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { Seaweed } from '../../support/object-stores.ts';
import { testAuditCopies } from './audit-copies.ts';

jest.setTimeout(300_000);

describeWhere('the audit log of a standalone member with a bucket', Seaweed.missing(), () => {
  let bucket: Seaweed;
  beforeAll(async () => void (bucket = await Seaweed.start()));
  afterAll(() => bucket.stop());
  testAuditCopies(() => bucket);
});
