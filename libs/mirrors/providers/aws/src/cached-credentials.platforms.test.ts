import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { TargetError } from '@env-cli/outbox';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';

import type { AwsCredentials } from './credentials.ts';
import { CachedCredentials } from './cached-credentials.ts';
import { roleCredentials } from './role-credentials.ts';

const minuteMs = 60_000;

/** A source whose credentials are numbered from 1. */
function numbered(minutesLeft: number | null): {
  cached: CachedCredentials;
  next: () => Promise<string>;
  fail: (error: Error | null) => void;
} {
  let count = 0;
  let failure: Error | null = null;
  const cached = new CachedCredentials('reading', async () => {
    if (failure !== null) throw failure;
    const credentials: AwsCredentials = { accessKeyId: String(++count), secretAccessKey: 's' };
    return minutesLeft === null ? credentials : { ...credentials, expiration: new Date(Date.now() + minutesLeft * minuteMs) };
  });
  return { cached, next: async () => (await cached.provider()).accessKeyId, fail: (error) => (failure = error) };
}

/** Moves the date. */
function pass(minutes: number): void {
  jest.setSystemTime(Date.now() + minutes * minuteMs);
}

describe('the cache of credentials', () => {
  // Only the date is simulated. The time limit of a credential source uses real timers.
  beforeEach(() => void jest.useFakeTimers({ doNotFake: ['setTimeout', 'setImmediate', 'nextTick', 'queueMicrotask'] }));
  afterEach(() => void jest.useRealTimers());

  test('credentials without an expiration date are read again after a minute', async () => {
    const { next } = numbered(null);
    expect([await next(), await next()]).toEqual(['1', '1']);
    pass(1);
    expect(await next()).toBe('2');
  });

  test('credentials are renewed 5 minutes before they expire', async () => {
    const { next } = numbered(60);
    await next();
    pass(54);
    expect(await next()).toBe('1');
    pass(1);
    expect(await next()).toBe('2');
  });

  test('credentials that seem to have expired are used for a minute, because the clock can be wrong', async () => {
    const { next } = numbered(-60);
    expect([await next(), await next()]).toEqual(['1', '1']);
    pass(1);
    expect(await next()).toBe('2');
  });

  test('credentials are read again immediately after AWS has rejected them', async () => {
    const { cached, next } = numbered(60);
    await next();
    cached.invalidate();
    expect(await next()).toBe('2');
  });

  test('concurrent calls share one read of the credentials', async () => {
    const { next } = numbered(60);
    expect(await Promise.all([next(), next(), next()])).toEqual(['1', '1', '1']);
  });

  test('a failed source does not matter until the credentials expire', async () => {
    const { next, fail } = numbered(60);
    await next();
    fail(new TargetError('unavailable', 'the source is down'));
    pass(56);
    expect(await next()).toBe('1');
    pass(4);
    await expect(next()).rejects.toThrow('the source is down');
    fail(null);
    expect(await next()).toBe('2');
  });

  test('a refusal by the source is reported although old credentials exist', async () => {
    const { next, fail } = numbered(null);
    await next();
    fail(new TargetError('refused', 'the account is another one'));
    pass(1);
    await expect(next()).rejects.toThrow('the account is another one');
  });
});

describe('the time limit of a credential source', () => {
  test('the time limit also applies to a source that cannot be aborted', async () => {
    const cached = new CachedCredentials('reading the credentials', () => new Promise(() => {}), 20);
    // Something must keep the process running: the limit alone does not.
    const running = setInterval(() => {}, 1_000);
    await expect(cached.provider()).rejects.toMatchObject({
      class: 'timed-out',
      message: 'reading the credentials: no response within 20 ms',
    });
    clearInterval(running);
  });

  test('AssumeRole without a response is aborted, and its connection is closed', async () => {
    const ended = Promise.withResolvers<void>();
    const requests = { times: 0 };
    const server = createServer((request) => {
      requests.times++;
      request.socket.once('close', () => ended.resolve());
    });
    await new Promise<void>((ready) => server.listen(0, '127.0.0.1', () => ready()));
    const roleArn = 'arn:aws:iam::123456789012:role/env-cli';
    const role = roleCredentials(
      { account: '123456789012', region: 'eu-west-1', roleArn, externalId: '', sessionName: '' },
      'default/m',
      async () => ({ accessKeyId: 'AKIA', secretAccessKey: 's' }),
      { region: 'eu-west-1', endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, maxAttempts: 1 },
    );
    const cached = new CachedCredentials(role.doing, role.source, 500);
    const late = { class: 'timed-out', message: expect.stringContaining(`assuming ${roleArn}`) };
    // On a busy machine the limit can pass before the call reaches the server.
    do await expect(cached.provider()).rejects.toMatchObject(late);
    while (requests.times === 0);
    await ended.promise;
    role.close();
    server.close();
  });
});
