import { expect, test } from '@jest/globals';

import { EnvCliError } from './error.ts';
import { isStreamRefused } from './grpc-errors.ts';

test.each([
  ['Stream refused by server', true],
  ['Write error: Stream closed with error code NGHTTP2_REFUSED_STREAM', true],
  ['Connection dropped', false],
])('after "%s" from grpc-js, a call is known to be unexecuted: %s', (message, isRefused) => {
  expect(isStreamRefused(new EnvCliError({ reason: 'CONNECTION_LOST', message }))).toBe(isRefused);
});
