import { TargetError } from '@env-cli/outbox';
import { expect, test } from '@jest/globals';

import { credentialsError } from './credentials-failure.ts';
import { targetErrorOf } from './failure.ts';

const noConnection = 'No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:9';
const badCertificate = 'No connection established. Last error: Error: unable to verify the first certificate';

test.each([
  // code, message, class
  [1, 'Cancelled on client', 'timed-out'],
  [2, 'Getting metadata from plugin failed', 'unavailable'],
  [3, 'payload is empty', 'refused'],
  [4, 'Deadline exceeded', 'timed-out'],
  [5, 'not found', 'conflict'],
  [6, 'already exists', 'conflict'],
  [7, 'denied', 'refused'],
  [8, 'quota', 'throttled'],
  [9, 'etag', 'conflict'],
  [10, 'aborted', 'conflict'],
  [13, 'internal', 'unavailable'],
  [14, 'try again', 'unavailable'],
  [14, noConnection, 'connection-lost'],
  [14, badCertificate, 'unavailable'],
  [14, 'Received HTTP status code 502', 'connection-lost'],
  [16, 'token', 'unavailable'],
  [400, 'Getting metadata from plugin failed', 'unavailable'],
] as const)('gRPC code %i with "%s" has the class %s', (code, message, failure) => {
  const error = targetErrorOf(Object.assign(new Error(`${code}: ${message} s3cret`), { code }), 'reading a');
  expect(error).toMatchObject({ name: 'TargetError', class: failure });
  expect(String(error)).not.toContain('s3cret');
});

test('the reason and the delay of Google are kept', () => {
  const retryDelay = { seconds: '2', nanos: 500_000_000 };
  const error = { code: 8, message: '', reason: 'RATE_LIMIT_EXCEEDED', statusDetails: [{ reason: 'x' }, { retryDelay }] };
  expect(targetErrorOf(error, 'reading a')).toMatchObject({
    retryAfterMs: 2_500,
    message: 'reading a: RESOURCE_EXHAUSTED (RATE_LIMIT_EXCEEDED): Google requests fewer calls',
  });
});

test('a call of a closed client can be repeated', () => {
  expect(targetErrorOf('The client has already been closed.', 'reading a')).toMatchObject({ class: 'connection-lost' });
});

test('an error without a gRPC code is a fault in env-cli', () => {
  const error = new TypeError('x is undefined');
  expect(targetErrorOf(error, 'reading a')).toBe(error);
});

test('an error of the credentials names the file and never quotes it', () => {
  const error = Object.assign(new Error('Unexpected token in "-----BEGIN PRIVATE KEY-----"'), { code: 'ENOENT' });
  expect(credentialsError(error, { credentialsFile: '/etc/key.json', env: {} })).toEqual(
    new TargetError('unavailable', 'reading the credentials: the credentials file /etc/key.json cannot be used (ENOENT)'),
  );
  expect(credentialsError(error, { credentialsFile: '', env: {} }).message).toContain('Application Default Credentials');
});
