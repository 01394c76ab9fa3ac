import { inspect } from 'node:util';

import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { ChangeSchema, WatchResponseSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { changeOf } from '../environments/change.ts';
import { few, natural, some, string, variable, variant } from '../testing/arbitrary-fields.ts';
import { decodeWatchMessages } from './watch-message.ts';

const labels = fc.dictionary(string, string, { maxKeys: 3 });
const time = some({ seconds: fc.bigInt(0n, 2n ** 32n), nanos: fc.nat(999_999_999) });
const links = some({ parents: few(string) });
const changeFields = {
  revision: natural,
  namespace: string,
  environment: string,
  kind: fc.nat(6),
  variables: few(some({ name: string, before: variable, after: variable })),
  labelsBefore: labels,
  labelsAfter: labels,
  description: string,
  version: natural,
  principal: string,
  reason: string,
  time,
  previousRevision: natural,
  origin: some({ region: string, revision: natural, time }),
  region: string,
  linksBefore: links,
  linksAfter: links,
  causes: few(some({ environment: string, revision: natural })),
};
const responses = some({
  watchId: natural,
  otherWatchIds: few(natural),
  revision: natural,
  resumeToken: string,
  lag: some({}),
  event: fc.oneof(
    variant('changes', some({ changes: few(some(changeFields)) })),
    variant('started', some({ startRevision: natural })),
    variant('progress', some({})),
  ),
});

const encoded = (response: unknown): Buffer =>
  Buffer.from(toBinary(WatchResponseSchema, create(WatchResponseSchema, response as never)));
const shown = (value: unknown): string => inspect(value, { depth: null, showHidden: true });

test('a watch message has the same content as with generated code, alone and in a bundle', () => {
  expect(Object.keys(changeFields)).toEqual(ChangeSchema.fields.map(({ localName }) => localName));
  fc.assert(
    fc.property(responses.map(encoded), (bytes) => {
      const expected = fromBinary(WatchResponseSchema, bytes);
      const changes = expected.event.case === 'changes' ? expected.event.value.changes.splice(0).map(changeOf) : [];
      const messages = [bytes, encoded({ bundle: [bytes, bytes] })].flatMap(decodeWatchMessages);
      expect(messages.map(({ response }) => response)).toEqual([expected, expected, expected]);
      for (const message of messages) expect(shown(message.changes)).toBe(shown(changes));
    }),
    { numRuns: 300 },
  );
});
