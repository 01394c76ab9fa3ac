import { Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { expect, test } from '@jest/globals';

import { refusal } from '../testing/fake-member.ts';
import { errorOfCall, errorOfStatus } from './grpc-errors.ts';

const unknownMethod = { code: status.UNIMPLEMENTED, details: 'no such method', metadata: new Metadata() } as ServiceError;

test.each([
  ['EARLIER_VERSION', 'a:1 is older than this client, and does not know this call', errorOfCall(unknownMethod, 'a:1')],
  [
    'UNKNOWN_FIELD',
    'the member is older than this client, and does not know field 8 of envcli.v1.A',
    errorOfStatus(refusal('UNKNOWN_FIELD', { type: 'envcli.v1.A', number: '8' })),
  ],
])('a client that is newer than its member gets %s, and the advice to upgrade the members first', (reason, problem, error) => {
  expect(error).toMatchObject({ reason, message: `${problem}. Upgrade the members first` });
});
