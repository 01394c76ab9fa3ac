import { Readable } from 'node:stream';

import { create } from '@bufbuild/protobuf';
import { AccessAuditRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { nearMisses } from './near-misses.ts';

test('an empty search proposes the slash of a folder if no examined change has the searched verb', async () => {
  const request = create(AccessAuditRequestSchema, { verb: 'delete', namespace: 'default', environment: 'shop' });
  const sources = { records: () => Readable.from([]), isFolder: () => Promise.resolve(true) };
  expect(await nearMisses(request, sources)).toEqual(['To search the folder shop/, add the slash.']);
});
