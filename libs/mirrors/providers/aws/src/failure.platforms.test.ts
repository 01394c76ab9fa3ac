import { HttpError } from '@env-cli/http';
import { TargetError } from '@env-cli/outbox';
import { describe, expect, test } from '@jest/globals';

import { targetErrorOf } from './failure.ts';

const value = 'hunter2-hunter2';

function sdkError(name: string, parts: object = {}): Error {
  return Object.assign(new Error(`the value '${value}' is wrong`), { name, ...parts });
}

function http(httpStatusCode: number): object {
  return { $metadata: { httpStatusCode, requestId: 'abc-1' } };
}

const skewed = { $metadata: { httpStatusCode: 403, clockSkewCorrected: true } };

describe('an SDK error has a failure class, and its message is never passed on', () => {
  const cases = [
    ['throttling', sdkError('ThrottlingException', http(400)), 'throttled'],
    ['too many requests by status alone', sdkError('SomeException', http(429)), 'throttled'],
    ['throttling by another name', sdkError('ThrottledException', http(400)), 'throttled'],
    ['an expired request', sdkError('RequestExpired', http(400)), 'unavailable'],
    ['a request from another time', sdkError('RequestTimeTooSkewed', http(403)), 'unavailable'],
    ['a request that arrived too slowly', sdkError('RequestTimeout', http(400)), 'unavailable'],
    ['a wrong clock that the SDK corrected', sdkError('AccessDeniedException', skewed), 'unavailable'],
    ['an access key that AWS does not know yet', sdkError('InvalidClientTokenId', http(403)), 'unavailable'],
    ['an access key without its secret', sdkError('SignatureDoesNotMatch', http(403)), 'unavailable'],
    ['a certificate that is not trusted', new HttpError('untrusted-server', 'CERT_HAS_EXPIRED', 'it has expired'), 'unavailable'],
    ['a proxy that refuses', new HttpError('proxy', 'ERR_PROXY_TUNNEL', 'it refuses'), 'connection-lost'],
    ['a page of a proxy', sdkError('SyntaxError', http(403)), 'connection-lost'],
    ['a page of a proxy in place of an answer in XML', sdkError('Unknown', http(403)), 'connection-lost'],
    ['a quota that no wait restores', sdkError('LimitExceededException', http(400)), 'refused'],
    ['two updates at once', sdkError('TooManyUpdates', http(400)), 'unavailable'],
    ['a fault at AWS', sdkError('InternalServerError', http(500)), 'unavailable'],
    ['a gateway without a body', sdkError('Unknown', http(503)), 'unavailable'],
    ['expired credentials', sdkError('ExpiredTokenException', http(400)), 'unavailable'],
    ['no credentials', sdkError('CredentialsProviderError'), 'unavailable'],
    ['a web identity token that is not there', sdkError('Error', { code: 'ENOENT' }), 'unavailable'],
    ['an SSO session that has ended', sdkError('TokenProviderError'), 'unavailable'],
    ['a time-out', sdkError('TimeoutError'), 'timed-out'],
    ['a call that was given up', sdkError('AbortError'), 'timed-out'],
    ['a refused connection', sdkError('Error', { code: 'ECONNREFUSED' }), 'connection-lost'],
    ['a reset connection, which the SDK calls a time-out', sdkError('TimeoutError', { code: 'ECONNRESET' }), 'connection-lost'],
    ['an answer that is none', sdkError('SyntaxError', http(200)), 'connection-lost'],
    ['another program was first', sdkError('ResourceExistsException', http(400)), 'conflict'],
    ['a missing permission', sdkError('AccessDeniedException', http(400)), 'refused'],
    ['a malformed value', sdkError('ValidationException', http(400)), 'refused'],
    ['a full account', sdkError('ParameterLimitExceeded', http(400)), 'refused'],
    ['an unknown name', sdkError('constructor', http(400)), 'refused'],
  ] as const;
  test.each(cases)('%s', (_why, error, failureClass) => {
    const made = targetErrorOf(error, 'writing /a/b') as TargetError;
    expect([made.class, made.message.includes(value), made.message.startsWith('writing /a/b: ')]).toEqual([
      failureClass,
      false,
      true,
    ]);
  });

  test('other errors are returned unchanged', () => {
    const error = new TypeError('a fault of ours');
    expect(targetErrorOf(error, 'writing')).toBe(error);
  });

  test('a failure contains the delay from Retry-After', () => {
    const error = sdkError('ThrottlingException', { $response: { statusCode: 400, headers: { 'retry-after': '7' } } });
    expect((targetErrorOf(error, 'writing') as TargetError).retryAfterMs).toBe(7_000);
  });
});
