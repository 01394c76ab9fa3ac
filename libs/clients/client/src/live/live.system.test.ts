import { randomBytes } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { connect, type Client, type ClientOptions } from '../client.ts';
import type { EnvCliError } from '../errors/error.ts';
import type { LiveCacheOptions, LiveChange } from './live-options.ts';
import type { Live } from './live.ts';
import { parse } from './parsers.ts';
import { FakeEnvironmentMember } from '../testing/fake-environment-member.ts';
import type { StandardSchema } from './schema.ts';

const quick: ClientOptions = { lazy: true, connectTimeoutMs: 2000, backoff: { initialMs: 1, maxMs: 20 } };
const ended: (() => unknown)[] = [];
let folder: string;

beforeEach(() => {
  folder = useFolder();
});
afterEach(async () => {
  for (const end of ended.splice(0).toReversed()) await end();
});

async function memberOf(values: Readonly<Record<string, string | { readonly secret: string }>>): Promise<FakeEnvironmentMember> {
  const live = await FakeEnvironmentMember.start('shop/prod');
  if (Object.keys(values).length > 0) live.set(values);
  ended.push(() => live.member.stop());
  return live;
}

async function clientOf(address: string, options: ClientOptions = {}): Promise<Client> {
  const client = await connect(address, { ...quick, ...options });
  ended.push(() => client.close());
  return client;
}

/** A client that waits only 50 ms for a reachable member. */
const impatientClientOf = (address: string): Promise<Client> => clientOf(address, { connectTimeoutMs: 50 });

const failure = (promise: Promise<unknown>): Promise<EnvCliError> =>
  promise.then(
    () => Promise.reject(new Error('the call succeeded')),
    (error: EnvCliError) => error,
  );

/** Resolves with the next change of a kind. */
function next<T, K extends LiveChange<T>['kind']>(live: Live<T>, kind: K): Promise<Extract<LiveChange<T>, { readonly kind: K }>> {
  return new Promise((resolve) => {
    const end = live.onChange((change) => {
      if (change.kind !== kind) return;
      end();
      resolve(change as Extract<LiveChange<T>, { readonly kind: K }>);
    });
  });
}

/** Resolves when the status shows that the live environment follows the cluster. */
function following(live: Live<unknown>): Promise<void> {
  return seen(() => live.status.state === 'following');
}

/** Polls a condition that no event reports. */
function seen(condition: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const check = (): unknown => (condition() ? resolve() : setImmediate(check));
    check();
  });
}

/** Lets the timeout of a start expire after both the cache and the cluster have failed. */
async function expired(start: () => Live<unknown>): Promise<{ readonly live: Live<unknown>; readonly error: EnvCliError }> {
  const timers = jest.spyOn(globalThis, 'setTimeout');
  const live = start();
  const [expire] = timers.mock.calls[0]!;
  timers.mockRestore();
  await seen(() => Boolean(live.status.cache?.problem) && live.status.problem !== null);
  expire();
  return { live, error: await failure(live.ready) };
}

/** Resolves when the member receives the next watch. */
function watchedAgain(live: FakeEnvironmentMember): Promise<void> {
  return new Promise((resolve) => {
    live.onWatch = resolve;
  });
}

describe('a live environment has the current values', () => {
  test('a live environment is ready with the first state, and reports the names of changed variables', async () => {
    const fake = await memberOf({ A: '1', B: '2' });
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    expect(() => live.current).toThrow('the values of shop/prod are not available yet');
    const watched = watchedAgain(fake);
    expect(await live.ready).toBe(live);
    expect({ ...live.current }).toEqual({ A: '1', B: '2' });
    await watched;
    const change = next(live, 'values');
    fake.set({ A: '1', B: '3', C: '' });
    expect(await change).toMatchObject({ changed: ['B', 'C'], source: 'cluster', revision: 2, values: { B: '3', C: '' } });
    expect([live.get('B'), live.get('C'), live.get('D'), live.get('constructor')]).toEqual(['3', '', undefined, undefined]);
    expect(live.environment).toMatchObject({ version: 2, modifyRevision: 2 });
    expect(live.status).toEqual({
      state: 'following',
      source: 'cluster',
      ageMs: 0,
      revision: 2,
      deleted: false,
      frozen: false,
      problem: null,
      cache: null,
    });
    expect(fake.reads).toBe(1);
    await live.close();
    expect(live.status.state).toBe('ended');
    expect(live.get('B')).toBe('3');
  });

  test.each([
    ['once if the watch starts at the revision of the read', 1, 1],
    ['again if its header can belong to a newer read', 2, 4],
  ])('an environment that is older than the cluster is read %s', async (_rule, count, reads) => {
    const fake = await memberOf({ A: '1' });
    fake.revision += 5;
    const client = await clientOf(fake.member.address);
    const all = Array.from({ length: count }, () => client.live('shop/prod'));
    await Promise.all(all.map((live) => live.ready));
    await seen(() => fake.watchedFrom.length === count);
    const deletions = all.map((live) => next(live, 'deleted'));
    fake.delete();
    await Promise.all(deletions);
    expect(fake.reads).toBe(reads);
  });

  test('a change between the read and the start of the watch is not missed', async () => {
    const fake = await memberOf({ A: '1' });
    // The client reads before the change, and its watch starts after it.
    fake.holdsWatches = true;
    fake.onRead = () => {
      fake.onRead = () => undefined;
      fake.set({ A: '2' });
      fake.releaseWatches();
    };
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    const change = new Promise<unknown>((resolve) => {
      live.onChange(({ kind }) => kind === 'values' && live.get('A') === '2' && resolve(live.current));
    });
    await change;
    expect(fake.requestedReads.map(({ revision }) => revision)).toEqual([0, 2]);
  });

  test('a slow consumer receives only the newest change, with the names of all changed variables', async () => {
    const fake = await memberOf({ A: '1' });
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    const watched = watchedAgain(fake);
    await live.ready;
    await watched;
    const reader = live[Symbol.asyncIterator]();
    const last = new Promise((resolve) => {
      live.onChange((change) => change.kind === 'values' && change.revision === 101 && resolve(null));
    });
    for (let i = 0; i < 100; i++) fake.set({ A: '1', [`V${i % 3}`]: String(i) });
    await last;
    expect((await reader.next()).value).toMatchObject({ kind: 'values', revision: 101, changed: ['V0', 'V1', 'V2'] });
    const waiting = reader.next();
    await live.close();
    expect(await waiting).toEqual({ done: true, value: undefined });
    for await (const change of live) throw new Error(`an ended one told ${change.kind}`);
  });
});

describe('a live environment follows the rights of the client', () => {
  test('after a change of rights, the environment is read again instead of resumed', async () => {
    const fake = await memberOf({ A: '1' });
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    await following(live);
    const watched = watchedAgain(fake);
    fake.endWatches('RIGHTS_CHANGED');
    await watched;
    await following(live);
    expect(fake.watchedFrom).toEqual([0, 0]);
    expect(fake.reads).toBeGreaterThan(1);
    expect(live.status).toMatchObject({ deleted: false, problem: null });
  });

  test('a rejected token of an issuer counts as revoked only if the rejection lasts', async () => {
    const fake = await memberOf({ A: '1' });
    const token = { token: 'of-an-issuer', expireTime: new Date(Date.now() + 3_600_000) };
    const live = (await clientOf(fake.member.address, { credentials: async () => token, backoff: { maxMs: 2 } })).live(
      'shop/prod',
    );
    await following(live);
    const kinds: string[] = [];
    live.onChange(({ kind }) => kinds.push(kind));
    // The client repeats a rejected call once.
    fake.refusals.push('TOKEN_REJECTED', 'TOKEN_REJECTED');
    fake.endWatches('RIGHTS_CHANGED');
    await seen(() => fake.refusals.length === 0);
    await following(live);
    expect(kinds).not.toContain('deleted');

    const deleted = next(live, 'deleted');
    fake.refusals.push(...Array.from({ length: 10_000 }, () => 'TOKEN_REJECTED' as const));
    fake.endWatches('RIGHTS_CHANGED');
    await deleted;
  });

  test('without the right to read it, the environment is reported as deleted, until the right returns', async () => {
    const fake = await memberOf({ A: '1' });
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    await following(live);
    const [deleted, values] = [next(live, 'deleted'), next(live, 'values')];
    fake.refusals.push('ACCESS_DENIED', 'ACCESS_DENIED');
    fake.endWatches('RIGHTS_CHANGED');
    await deleted;
    expect(live.get('A')).toBe('1');
    await seen(() => live.status.problem?.reason === 'ACCESS_DENIED' || !live.status.deleted);
    expect(await values).toMatchObject({ changed: [], values: { A: '1' } });
    expect(live.status.deleted).toBe(false);
    // One read for each pause, not a loop.
    expect(fake.reads).toBeLessThan(6);
  });

  test.each(['ACCESS_DENIED', 'TOKEN_REJECTED', 'IDENTITY_BLOCKED', 'ENVIRONMENT_NOT_FOUND'] as const)(
    'the cache file is removed when the first read fails with %s',
    async (reason) => {
      const fake = await memberOf({ A: '1' });
      const cache = { directory: join(folder, 'cache'), key: randomBytes(32) };
      const first = (await clientOf(fake.member.address)).live('shop/prod', { cache });
      await following(first);
      await first.close();
      expect(readdirSync(cache.directory)).toHaveLength(1);
      fake.refusals.push(reason);
      const second = (await clientOf(fake.member.address)).live('shop/prod', { cache });
      expect((await failure(second.ready)).reason).toBe(reason);
      await second.close();
      expect(readdirSync(cache.directory)).toEqual([]);
    },
  );
});

describe('a live environment reconnects', () => {
  test('after a restart of the member, the live environment has the changes from the meantime', async () => {
    const fake = await memberOf({ A: '1' });
    const live = await (await clientOf(fake.member.address)).live('shop/prod').ready;
    const { address } = fake.member;
    fake.member.stop();
    fake.set({ A: '2' }, false);
    const change = next(live, 'values');
    await fake.restart(address);
    expect(await change).toMatchObject({ changed: ['A'], values: { A: '2' } });
    expect(live.status).toMatchObject({ state: 'following', problem: null });
  });

  test('while the cluster is not available, the status states the age of the values and the cause', async () => {
    const fake = await memberOf({ A: '1' });
    const live = await (await clientOf(fake.member.address)).live('shop/prod').ready;
    await following(live);
    fake.member.stop();
    await seen(() => live.status.state === 'away');
    expect(live.status).toMatchObject({ source: 'cluster', problem: { reason: 'CONNECTION_LOST' } });
    expect(live.status.ageMs).toBeGreaterThan(0);
    expect(live.get('A')).toBe('1');
  });

  test('after a compaction, the live environment reads the current state', async () => {
    const fake = await memberOf({ A: '1' });
    const live = await (await clientOf(fake.member.address)).live('shop/prod').ready;
    const { address } = fake.member;
    fake.member.stop();
    fake.set({ A: '2' }, false);
    fake.set({ A: '3' }, false);
    fake.oldestWatch = 3;
    const change = next(live, 'values');
    await fake.restart(address);
    expect(await change).toMatchObject({ values: { A: '3' }, revision: 3 });
  });

  test('an environment whose last change was compacted can be followed', async () => {
    const fake = await memberOf({ A: '1' });
    fake.revision = 500;
    fake.oldestWatch = 400;
    const client = await clientOf(fake.member.address);
    const live = await client.live('shop/prod').ready;
    await following(live);
    const change = next(live, 'values');
    fake.states.set(500, fake.states.get(1)!);
    fake.set({ A: '2' });
    expect(await change).toMatchObject({ values: { A: '2' }, revision: 501 });
    // The watch starts with the next change, not with the last change of the environment.
    expect(fake.watchedFrom).toEqual([0]);
  });

  test('after a restore of the cluster, the live environment takes the restored state despite its lower revision', async () => {
    const fake = await memberOf({ A: '1' });
    fake.set({ A: '2' });
    const live = await (await clientOf(fake.member.address, { consistency: 'eventual' })).live('shop/prod').ready;
    await following(live);
    const change = next(live, 'values');
    fake.restore(1);
    expect(await change).toMatchObject({ values: { A: '1' }, revision: 1, changed: ['A'] });
    await following(live);
    expect(live.status).toMatchObject({ state: 'following', problem: null });
  });

  test('if the environment no longer matches the watch, it is read again', async () => {
    const fake = await memberOf({ A: '1' });
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    const watched = watchedAgain(fake);
    await live.ready;
    await watched;
    const again = watchedAgain(fake);
    fake.leave();
    await again;
    const change = next(live, 'values');
    fake.set({ A: '2' });
    await change;
    expect(fake.reads).toBe(2);
  });

  test('a lagging member does not cause a return to older values', async () => {
    const fake = await memberOf({ A: '1' });
    fake.set({ A: '2' });
    const live = await (await clientOf(fake.member.address)).live('shop/prod', { consistency: 'eventual' }).ready;
    await following(live);
    const received: unknown[] = [];
    live.onChange((change) => received.push(change.kind === 'values' ? change.values : change.kind));
    const newest = fake.states.get(2)!;
    fake.states.delete(2);
    const again = watchedAgain(fake);
    fake.endWatches('COMPACTED');
    await again;
    await following(live);
    fake.states.set(2, newest);
    const change = next(live, 'values');
    fake.set({ A: '3' });
    await change;
    expect(received).toEqual([{ A: '3' }]);
  });

  test('after a new bootstrap of the cluster, a strong read replaces newer values with older ones', async () => {
    const fake = await memberOf({ A: '1' });
    fake.set({ A: '2' });
    const live = await (await clientOf(fake.member.address)).live('shop/prod').ready;
    await following(live);
    fake.states.delete(2);
    fake.revision = 1;
    const change = next(live, 'values');
    fake.endWatches('COMPACTED');
    expect(await change).toMatchObject({ values: { A: '1' }, revision: 1 });
  });

  test('after a deletion, the values stay, and an environment that is created again is followed', async () => {
    const fake = await memberOf({ A: '1' });
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    const watched = watchedAgain(fake);
    await live.ready;
    await watched;
    const deleted = next(live, 'deleted');
    fake.delete();
    await deleted;
    expect(live.status).toMatchObject({ state: 'following', deleted: true });
    expect(live.get('A')).toBe('1');
    const change = next(live, 'values');
    fake.set({ B: '2' });
    expect(await change).toMatchObject({ changed: ['A', 'B'] });
    expect(live.status.deleted).toBe(false);
  });

  test('a deletion during an interruption is detected', async () => {
    const fake = await memberOf({ A: '1' });
    const live = await (await clientOf(fake.member.address)).live('shop/prod').ready;
    const { address } = fake.member;
    fake.member.stop();
    fake.delete();
    fake.oldestWatch = 3;
    const deleted = next(live, 'deleted');
    await fake.restart(address);
    await deleted;
    const change = next(live, 'values');
    fake.set({ A: '3' });
    expect(await change).toMatchObject({ changed: ['A'], values: { A: '3' } });
  });
});

test('after any sequence of failures, the values never go back and reach the current state', async () => {
  const steps = fc.array(fc.constantFrom('set', 'untold', 'delete', 'cut', 'compact', 'replace', 'leave', 'turn'), {
    maxLength: 12,
  });
  await fc.assert(
    fc.asyncProperty(steps, fc.constantFrom('strong', 'eventual' as const), async (script, consistency) => {
      const fake = await memberOf({ V: '0' });
      const live = await (await clientOf(fake.member.address, { consistency })).live('shop/prod').ready;
      const revisions: number[] = [];
      live.onChange((change) => change.kind === 'values' && revisions.push(change.revision));
      for (const [i, step] of script.entries()) {
        const exists = fake.states.get(fake.revision) !== null;
        if (step === 'set') fake.set({ V: String(i), [`V${i % 2}`]: 'x' });
        else if (step === 'untold') fake.set({ V: String(i) }, false);
        else if (step === 'delete' && exists) fake.delete();
        else if (step === 'cut') fake.member.cut();
        else if (step === 'leave' && exists) fake.leave();
        else if (step === 'replace') fake.endWatches('STATE_REPLACED');
        else if (step === 'compact') {
          fake.oldestWatch = fake.revision + 1;
          fake.endWatches('COMPACTED');
        } else await new Promise((resolve) => setImmediate(resolve));
      }
      // A change that was not reported is detected after the next interruption.
      fake.set({ V: 'last' });
      fake.endWatches('STATE_REPLACED');
      await seen(() => live.get('V') === 'last');
      expect({ ...live.current }).toEqual({ V: 'last' });
      expect(revisions).toEqual([...new Set(revisions)].toSorted((a, b) => a - b));
      for (const end of ended.splice(0).toReversed()) await end();
    }),
    { numRuns: 40 },
  );
});

describe('a live environment that cannot start fails with the cause and closes', () => {
  test.each([
    ['the environment does not exist', 'ENVIRONMENT_NOT_FOUND'],
    ['the request is refused', 'INVALID_FIELD'],
  ] as const)('a live environment fails with the cause and closes if %s', async (_why, reason) => {
    const fake = await memberOf(reason === 'INVALID_FIELD' ? { A: '1' } : {});
    if (reason === 'INVALID_FIELD') fake.refusals.push(reason);
    const live = (await clientOf(fake.member.address)).live('shop/prod');
    expect((await failure(live.ready)).reason).toBe(reason);
    expect(live.status).toMatchObject({ state: 'ended', source: null, problem: { reason } });
    await live.close();
  });

  test('a live environment fails if no member responds within its timeout', async () => {
    const live = (await impatientClientOf('127.0.0.1:1')).live('shop/prod', { timeoutMs: 500 });
    const error = await failure(live.ready);
    expect(error).toMatchObject({ reason: 'UNREACHABLE' });
    expect(error.message).toContain('127.0.0.1:1: connection refused');
  });

  test('a live environment ends when its signal is aborted, when it is closed, or when its client closes', async () => {
    const fake = await memberOf({ A: '1' });
    fake.silent = true;
    const client = await clientOf(fake.member.address);
    const abort = new AbortController();
    const gone = new AbortController();
    gone.abort();
    const liveEnvironments = [
      client.live('shop/prod', { signal: abort.signal }),
      client.live('shop/prod', { signal: gone.signal }),
      client.live('shop/prod'),
      client.live('shop/prod'),
    ];
    abort.abort();
    void liveEnvironments[2]!.close();
    await client.close();
    expect((await Promise.all(liveEnvironments.map(({ ready }) => failure(ready)))).map(({ reason }) => reason)).toEqual(
      liveEnvironments.map(() => 'CANCELLED'),
    );
    expect(() => client.live('shop/prod')).toThrow('the client was closed');
  });

  test('the signal also ends a live environment that is ready', async () => {
    const fake = await memberOf({ A: '1' });
    const abort = new AbortController();
    const live = await (await clientOf(fake.member.address)).live('shop/prod', { signal: abort.signal }).ready;
    abort.abort();
    expect(live.status).toMatchObject({ state: 'ended', problem: null });
  });
});

describe('a schema defines the types of the values', () => {
  const schema = {
    PORT: parse.integer,
    DEBUG: parse.withDefault(parse.boolean, false),
    RATE: parse.optional(parse.number),
    LEVEL: parse.oneOf('info', 'debug'),
    WAIT: parse.durationMs,
    LIMITS: (text: string) => parse.json(text) as { readonly max: number },
    HOME: parse.url,
    SALT: parse.bytes,
  };
  const good = { PORT: '80', LEVEL: 'debug', WAIT: '1h30m', LIMITS: '{"max":3}', HOME: 'https://x.example/', SALT: 'AAEC' };

  test('a schema can consist of one parser for each variable', async () => {
    const fake = await memberOf({ ...good, OTHER: 'x' });
    const live = await (await clientOf(fake.member.address)).live('shop/prod', { schema }).ready;
    const level: 'info' | 'debug' = live.get('LEVEL');
    const { PORT, DEBUG, RATE, WAIT, LIMITS, HOME, SALT } = live.current;
    expect([PORT + 1, DEBUG, RATE, level, WAIT, LIMITS.max, HOME.host, [...SALT]]).toEqual([
      81,
      false,
      undefined,
      'debug',
      5_400_000,
      3,
      'x.example',
      [0, 1, 2],
    ]);
    expect(Object.keys(live.current)).not.toContain('OTHER');
  });

  test('the error names every invalid variable, but never the value of a secret', async () => {
    const secret = 'sk_live_9f3a';
    const fake = await memberOf({ ...good, PORT: 'eighty', LEVEL: 'loud', LIMITS: { secret }, DEBUG: { secret } });
    const picky = {
      ...schema,
      GONE: parse.text,
      LIMITS: (text: string): never => {
        throw new Error(`cannot read ${text}`);
      },
    };
    const error = await failure((await clientOf(fake.member.address)).live('shop/prod', { schema: picky }).ready);
    expect(error.reason).toBe('VARIABLES_INVALID');
    expect(error.details.violations).toEqual([
      { field: 'PORT', description: 'must be an integer, as in 8080' },
      { field: 'DEBUG', description: 'does not match the schema' },
      { field: 'LEVEL', description: 'must be one of info, debug' },
      { field: 'LIMITS', description: 'does not match the schema' },
      { field: 'GONE', description: 'does not exist' },
    ]);
    expect(error.message).toMatch(/^shop\/prod at revision 1: PORT must be an integer/);
    expect(JSON.stringify([error, String(error), error.stack, error.cause])).not.toContain(secret);
  });

  test('a later state that does not match the schema leaves the values unchanged until the next valid state', async () => {
    const fake = await memberOf({ PORT: '80' });
    const live = (await clientOf(fake.member.address)).live('shop/prod', { schema: { PORT: Number } });
    const watched = watchedAgain(fake);
    await live.ready;
    await watched;
    const invalid = next(live, 'invalid');
    fake.set({ PORT: 'x' });
    expect((await invalid).error.message).toBe('shop/prod at revision 2: PORT must be a number');
    expect(live.get('PORT')).toBe(80);
    expect(live.status).toMatchObject({ state: 'following', revision: 1, problem: { reason: 'VARIABLES_INVALID' } });
    const change = next(live, 'values');
    fake.set({ PORT: '81' });
    await change;
    expect(live.status.problem).toBeNull();
  });

  test('a schema can come from a Standard Schema library', async () => {
    const secret = 'sk_live_9f3a';
    const fake = await memberOf({ PORT: '80' });
    const standard: StandardSchema<{ readonly port: number }> = {
      '~standard': {
        version: 1,
        vendor: 'test',
        validate: (values) => {
          const { PORT, KEY } = values as { readonly PORT: string; readonly KEY?: string };
          if (KEY !== undefined)
            return { issues: [{ message: `not ${KEY}`, path: [{ key: 'KEY' }] }, { message: `all: ${KEY}` }] };
          return { value: { port: Number(PORT) } };
        },
      },
    };
    const client = await clientOf(fake.member.address);
    const live = client.live('shop/prod', { schema: standard });
    const watched = watchedAgain(fake);
    await live.ready;
    await watched;
    expect(live.get('port')).toBe(80);
    const invalid = next(live, 'invalid');
    fake.set({ PORT: '80', KEY: { secret } });
    const { error } = await invalid;
    expect(error.message).toBe(
      'shop/prod at revision 2: KEY does not match the schema; the environment does not match the schema',
    );
    const later: StandardSchema<string> = {
      '~standard': { version: 1, vendor: 'test', validate: () => Promise.reject(new Error(secret)) },
    };
    const refused = await failure(client.live('shop/prod', { schema: later }).ready);
    expect(refused.message).toContain('cannot be checked by an asynchronous schema');
  });

  test('a secret in the masked view is reported as a masked secret', async () => {
    const fake = await memberOf({ KEY: 'x' });
    fake.states.get(1)!.variables.set('KEY', { name: 'KEY', secret: true, valueHash: 'h', valueBytes: 1n });
    const options = { schema: { KEY: parse.text }, view: 'masked' } as const;
    const error = await failure((await clientOf(fake.member.address)).live('shop/prod', options).ready);
    expect(error.message).toContain("KEY is a secret, which the masked view hides: use the view 'full'");
  });
});

/** Inverts one byte of a file. A negative position counts from the end. */
function flip(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes[at < 0 ? bytes.length + at : at]! ^= 0xff;
  writeFileSync(path, bytes);
}

const fileOf = (): string => join(folder, 'cache', readdirSync(join(folder, 'cache'))[0]!);

/** Resolves when the client has confirmed the content of its cache file. */
function identified(live: Live<unknown>): Promise<void> {
  return seen(() => live.status.cache?.confirmedTime != null);
}

describe('a program can start from the cache while the cluster is not available', () => {
  const secret = 'sk_live_planted_51';
  const key = randomBytes(32);
  const options = (more: Partial<LiveCacheOptions> = {}): { readonly cache: LiveCacheOptions } => ({
    cache: { directory: join(folder, 'cache'), key, afterMs: 50, ...more },
  });

  /** Returns a stopped member whose environment a client has cached. */
  async function memberWithCache(
    values: Readonly<Record<string, string | { readonly secret: string }>> = { KEY: { secret } },
  ): Promise<FakeEnvironmentMember> {
    const fake = await memberOf(values);
    const client = await clientOf(fake.member.address);
    const live = await client.live('shop/prod', options()).ready;
    await identified(live);
    await client.close();
    fake.member.stop();
    return fake;
  }

  test('the cache file is encrypted with mode 0600, and is used only while the cluster is not available', async () => {
    // The file contains random bytes, in which a short string can occur by chance.
    const variable = 'PLANTED_NAME';
    const fake = await memberWithCache({ KEY: { secret }, [variable]: 'x' });
    const { address } = fake.member;
    const bytes = readFileSync(fileOf());
    expect([secret, variable, 'shop/prod', fake.clusterId, address].filter((word) => bytes.includes(word))).toEqual([]);
    expect(statSync(fileOf()).mode & 0o777).toBe(0o600);
    expect(statSync(join(folder, 'cache')).mode & 0o777).toBe(0o700);
    const live = await (await impatientClientOf(address)).live('shop/prod', options()).ready;
    expect(live.get('KEY')).toBe(secret);
    expect(live.status).toMatchObject({ state: 'away', source: 'cache', problem: { reason: 'UNREACHABLE' } });
    expect(live.status.ageMs).toBeLessThan(60_000);
    const change = next(live, 'values');
    await fake.restart(address);
    expect(await change).toMatchObject({ source: 'cluster', changed: [], revision: 1 });
    await following(live);
    expect(live.status).toMatchObject({ state: 'following', source: 'cluster', ageMs: 0, problem: null });
  });

  test('the cache is not used if the cluster responds', async () => {
    const fake = await memberWithCache();
    await fake.restart(fake.member.address);
    fake.set({ KEY: 'new' });
    // This delay is long enough for a response on a slow machine.
    const live = await (await clientOf(fake.member.address)).live('shop/prod', options({ afterMs: 20_000 })).ready;
    expect([live.status.source, live.get('KEY')]).toEqual(['cluster', 'new']);
    await live.close();
    await (await impatientClientOf(fake.member.address)).close();
    fake.member.stop();
    const again = await (await impatientClientOf(fake.member.address)).live('shop/prod', options()).ready;
    expect([again.status.source, again.get('KEY')]).toEqual(['cache', 'new']);
  });

  test('the cache file is removed when the environment is deleted', async () => {
    const fake = await memberWithCache();
    await fake.restart(fake.member.address);
    const live = (await clientOf(fake.member.address)).live('shop/prod', options({ afterMs: 20_000 }));
    const watched = watchedAgain(fake);
    await live.ready;
    await watched;
    await identified(live);
    const deleted = next(live, 'deleted');
    fake.delete();
    await deleted;
    await live.close();
    expect(readdirSync(join(folder, 'cache'))).toEqual([]);
  });

  describe('an unusable cache file is reported, and the live environment waits for the cluster', () => {
    const damages: readonly (readonly [string, (path: string) => void, Partial<LiveCacheOptions>, RegExp])[] = [
      ['damaged', (path) => flip(path, -20), {}, /it is damaged, or was encrypted with another key or for another environment/],
      ['truncated', (path) => truncateSync(path, 20), {}, /it is truncated/],
      ['empty', (path) => truncateSync(path, 0), {}, /it is not an encrypted cache file/],
      ['of another kind', (path) => writeFileSync(path, 'KEY=x\n'), {}, /it is not an encrypted cache file/],
      [
        'of another format version',
        (path) => flip(path, 15),
        {},
        /it has format version 254, and this client supports version 1/,
      ],
      ['encrypted with another key', () => undefined, { key: randomBytes(32) }, /encrypted with another key/],
      ['of another cluster', () => undefined, { clusterId: 'cluster-2' }, /it belongs to cluster 1{32}, not to cluster-2/],
      ['too old', () => undefined, { ageMsMax: 0 }, /s old, and the maximum is 0 s/],
      ['missing', (path) => rmSync(path), {}, /it does not exist yet/],
      ['too large', (path) => truncateSync(path, 64 * 1024 * 1024), {}, /it has 67108864 bytes, and the limit is 33554432 bytes/],
    ];

    test.each(damages)(
      'the error explains that the cache file is %s, and the live environment waits for the cluster',
      async (what, damage, more, why) => {
        const fake = await memberWithCache();
        const { address } = fake.member;
        await new Promise((resolve) => {
          setImmediate(resolve);
        });
        damage(fileOf());
        const client = await impatientClientOf(address);
        const { error, live: waited } = await expired(() => client.live('shop/prod', options(more)));
        expect(error).toMatchObject({ reason: 'UNREACHABLE' });
        expect(error.message).toMatch(why);
        expect(waited.status.cache?.isMissing === true).toBe(what === 'missing');
        expect(error.message).toContain('the cache ');
        await fake.restart(address);
        const live = await client.live('shop/prod', options(more)).ready;
        expect(live.status.source).toBe('cluster');
      },
    );

    test('a cache file of another environment or namespace is not used, even with the right name', async () => {
      await memberWithCache();
      const bytes = readFileSync(fileOf());
      const client = await impatientClientOf('127.0.0.1:1');
      for (const [name, namespace] of [
        ['shop/test', 'default'],
        ['shop/prod', 'other'],
      ] as const) {
        const start = (): Live<unknown> => client.live(name, { ...options(), namespace });
        // The status contains the path of the cache file after the first attempt to read it.
        const { live } = await expired(start);
        writeFileSync(live.status.cache!.path, bytes);
        expect((await expired(start)).error.message).toMatch(/encrypted with another key or for another environment/);
      }
    });

    test('a cache file that was written through other addresses is not used', async () => {
      await memberWithCache();
      const client = await impatientClientOf('127.0.0.1:1');
      const { error } = await expired(() => client.live('shop/prod', options()));
      expect(error.message).toMatch(/it was written through (https:..)?127.0.0.1:\d+, and none of these is a current address/);
    });

    test('a cache file that does not match the schema is not used', async () => {
      const fake = await memberWithCache({ PORT: 'x' });
      const client = await impatientClientOf(fake.member.address);
      const { error } = await expired(() => client.live('shop/prod', { ...options(), schema: { PORT: parse.integer } }));
      expect(error.message).toContain('was not used: PORT must be an integer');
    });
  });

  test('an invalid cache key is rejected at once, even if the cluster is available', async () => {
    const fake = await memberOf({ KEY: { secret } });
    const client = await impatientClientOf(fake.member.address);
    const path = join(folder, 'key');
    const refused = async (cacheKey: LiveCacheOptions['key']): Promise<string> => {
      const error = await failure(client.live('shop/prod', options({ key: cacheKey })).ready);
      expect(error.reason).toBe('INVALID_FIELD');
      return error.message;
    };
    await expect(refused(undefined as never)).rejects.toThrow('options.cache.key must be');
    expect(await refused(new Uint8Array(31))).toBe('cache.key: the key must have 32 bytes, not 31');
    expect(await refused({ file: path })).toBe(`cache.key: ${path} cannot be read (ENOENT)`);
    writeFileSync(path, key, { mode: 0o600 });
    chmodSync(path, 0o660);
    expect(await refused({ file: path })).toBe(`cache.key: other users can access ${path} (mode 0660)`);
    chmodSync(path, 0o600);
    for (const content of [key, `${key.toString('hex')}\n`, `${key.toString('base64')}\n`]) {
      writeFileSync(path, content);
      await (await client.live('shop/prod', options({ key: { file: path } })).ready).close();
    }
    writeFileSync(path, 'hunter2');
    expect(await refused({ file: path })).toBe(`cache.key: ${path} does not contain 32 bytes (raw, hexadecimal or base64)`);
  });

  test('if the cache directory is not writable, the status reports it and the values stay available', async () => {
    const fake = await memberOf({ A: '1' });
    const directory = join(folder, 'none', 'cache');
    const live = await (await impatientClientOf(fake.member.address)).live('shop/prod', options({ directory })).ready;
    await seen(() => live.status.cache?.problem?.includes('could not be written (ENOENT)') === true);
    expect(live.get('A')).toBe('1');
  });

  test('the state of another cluster than the expected one is followed but not cached', async () => {
    const fake = await memberOf({ A: '1' });
    const live = await (await impatientClientOf(fake.member.address)).live('shop/prod', options({ clusterId: 'cluster-2' }))
      .ready;
    await seen(() => live.status.cache?.problem === `the state is not cached: the cluster is ${fake.clusterId}, not cluster-2`);
    expect(readdirSync(folder)).toEqual([]);
  });
});

test('an eventual live environment continues at the revision of its watch if its token needs a lost home', async () => {
  const fake = await memberOf({ A: '1' });
  const live = await (await clientOf(fake.member.address)).live('shop/prod', { consistency: 'eventual' }).ready;
  await following(live);
  const before = fake.requestedReads.length;
  fake.set({ A: '2' }, false);
  fake.refusals.push('HOME_UNREACHED');
  fake.endWatches('COMPACTED');
  expect((await next(live, 'values')).values).toEqual({ A: '2' });
  expect(fake.requestedReads.slice(before).map(({ revision }) => revision)).toEqual([0, fake.revision]);
});
