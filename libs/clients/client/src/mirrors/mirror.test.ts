import { create } from '@bufbuild/protobuf';
import { EnvironmentDeliverySchema, KeptReason } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { deliveryOf } from './mirror.ts';

const released = 'K: it is newer than the restored backup. To bring its values back, run a command';

test.each([
  ['the field', KeptReason.REMOVED, 'other words', 'removed'],
  ['the field, if the words differ from it', KeptReason.NONE, released, undefined],
  ['the words of version 0.7.0', KeptReason.UNSPECIFIED, released, 'newer'],
])('the cause of a kept object comes from %s', (_source, kept, error, cause) => {
  const delivery = deliveryOf(create(EnvironmentDeliverySchema, { error, kept, variables: [{ name: 'A', error, kept }] }));
  expect([delivery.kept, delivery.variables[0]!.kept]).toEqual([cause, cause]);
});
