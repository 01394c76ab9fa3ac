import { expect, test } from '@jest/globals';

import { securityOf } from './tls.ts';

test('an endless file is refused as a certificate', () => {
  expect(() => securityOf({ caFile: '/dev/zero' }, 'localhost:7371')).toThrow('/dev/zero is larger than 4 MiB');
});
