import { beforeEach, describe, expect, test } from '@jest/globals';

import { EnvCliError } from '../errors/error.ts';
import type { EnvironmentDelivery } from '../mirrors/mirror.ts';
import type { CloudDifference, CloudPlace } from './cloud.ts';
import { type CloudSyncOptions, type CloudSyncStrategy, sync, type SyncCalls } from './sync.ts';

const vault: CloudPlace = { mirror: 'vault' };
const params: CloudPlace = { mirror: 'params' };
const foreign: CloudPlace = { target: { provider: 'aws-ssm' } };

/** Differences by place and environment, or the reason of an error. */
let stores: Record<string, Record<string, readonly CloudDifference[] | EnvCliError['reason']>>;
/** Deliveries by mirror. Each wait moves on to the next list. */
let deliveries: Record<string, (readonly Partial<EnvironmentDelivery>[])[]>;
/** Names of paused mirrors. */
let paused: string[];
/** The calls that change something, in their order. */
let changes: string[];
/** The end of each comparison. */
let comparison: 'done' | 'stalled';

const nameOf = (place: CloudPlace) => ('mirror' in place ? place.mirror : place.target.provider);

function found(place: CloudPlace, environment: string) {
  const result = stores[nameOf(place)]?.[environment] ?? 'STORED_ENVIRONMENT_NOT_FOUND';
  if (typeof result === 'string') throw new EnvCliError({ reason: result, message: `said ${result}` });
  return result.map((difference, at) => ({ name: `V${at}`, difference, secret: true }));
}

/** Stores and mirrors in memory. */
const calls = {
  clouds: {
    list: (place: CloudPlace) => ({
      async *pages() {
        const store = stores[nameOf(place)];
        if (store === undefined) throw new EnvCliError({ reason: 'STORE_UNREADABLE', message: 'no permission' });
        yield { items: [...Object.keys(store), '_'].map((name) => ({ name, objectCount: 1 })), otherObjectCount: 0 };
      },
    }),
    compare: async (place: CloudPlace, name: string) => ({ variables: found(place, name), unreadableKeys: [] }),
    import: async (place: CloudPlace, name: string, { apply = false }: { readonly apply?: boolean }) => {
      const variables = found(place, name);
      const written = apply && variables.some(({ difference }) => difference !== 'equal' && difference !== 'only-in-cluster');
      if (written) changes.push(`import ${nameOf(place)} ${name}`);
      return { variables, written };
    },
  },
  mirrors: {
    list: async () => ({ mirrors: Object.keys(deliveries).map((name) => ({ name, deleting: false })) }),
    status: (mirror: string) =>
      (async function* () {
        yield* deliveries[mirror]![0]!;
      })(),
    async *repair() {
      yield { done: comparison === 'done', comparedCount: 1, problem: '', startTime: new Date(100) };
    },
    retry: async (mirror: string, { environment = '' }: { readonly environment?: string }) => {
      changes.push(`retry ${mirror} ${environment}`.trim());
    },
    wait: async ({ names: [mirror = ''] }: { readonly names: readonly string[] }) => {
      if (deliveries[mirror]!.length > 1) deliveries[mirror]!.shift();
      if (paused.includes(mirror)) return { behind: [mirror], stuck: [{ mirror, reason: 'paused' }] };
      const isBehind = deliveries[mirror]![0]!.some(({ state }) => state !== 'synced');
      return { behind: isBehind ? [mirror] : [], stuck: [] };
    },
  },
} as unknown as SyncCalls;

async function outcomes(strategy: CloudSyncStrategy, options: CloudSyncOptions = {}) {
  const { items } = await sync(calls, strategy, { timeoutMs: 10_000, ...options });
  return items.map(({ place, environment, outcome }) => [place === null ? null : nameOf(place), environment, outcome]);
}

const synced = (environment: string) =>
  ({ environment, state: 'synced', pendingRevision: 0, nextAttemptTime: null, error: '' }) as const;
const waiting = (environment: string) => ({ ...synced(environment), state: 'pending', pendingRevision: 5 }) as const;
const dead = (environment: string) => ({ ...waiting(environment), state: 'blocked-by-policy', error: 'too large' }) as const;

beforeEach(() => {
  changes = [];
  comparison = 'done';
  paused = [];
  deliveries = { params: [[synced('a'), synced('b')]], vault: [[synced('b')]] };
  stores = {
    params: { a: ['equal'], b: ['equal', 'changed'], other: ['only-in-store'] },
    vault: { b: ['equal'] },
    'aws-ssm': { b: ['only-in-cluster'], c: ['only-in-store', 'equal'] },
  };
});

describe('check', () => {
  test('check compares the environments of every mirror, and not those of other programs at the same place', async () => {
    expect(await outcomes('check')).toEqual([
      ['params', 'a', 'equal'],
      ['params', 'b', 'different'],
      ['vault', 'b', 'equal'],
    ]);
    expect(changes).toEqual([]);
  });

  test('an environment that only one side has is different, and says which side', async () => {
    stores['vault'] = {};
    const { items } = await sync(calls, 'check', { timeoutMs: 10_000, places: [vault] });
    expect(items).toMatchObject([{ outcome: 'different', reason: 'STORED_ENVIRONMENT_NOT_FOUND', variables: [] }]);
  });

  test('an environment that no mirror selects fails, because nothing was compared', async () => {
    expect(await outcomes('check', { environments: ['a', 'typo'] })).toEqual([
      ['params', 'a', 'equal'],
      [null, 'typo', 'failed'],
    ]);
  });

  test('a failure stays with its environment, and a timeout ends only the work at its store', async () => {
    stores['params'] = { a: 'STORE_UNREADABLE', b: ['equal'] };
    stores['aws-ssm'] = { a: 'DEADLINE_EXCEEDED', b: ['equal'] };
    expect(await outcomes('check', { places: [params, foreign, vault] })).toEqual([
      ['params', 'a', 'failed'],
      ['params', 'b', 'equal'],
      ['aws-ssm', 'a', 'failed'],
      ['aws-ssm', 'b', 'failed'],
      ['vault', 'b', 'equal'],
    ]);
  });

  test('a store that cannot be listed fails as a whole, without the name of an environment', async () => {
    delete stores['aws-ssm'];
    expect(await outcomes('check', { places: [foreign, vault] })).toEqual([
      ['aws-ssm', '', 'failed'],
      ['vault', 'b', 'equal'],
    ]);
  });
});

describe('pull', () => {
  test('pull writes only with apply, and variables that only the cluster has are no difference', async () => {
    expect(await outcomes('pull', { places: [foreign] })).toEqual([
      ['aws-ssm', 'b', 'equal'],
      ['aws-ssm', 'c', 'different'],
    ]);
    expect(changes).toEqual([]);
    expect(await outcomes('pull', { places: [foreign], apply: true })).toEqual([
      ['aws-ssm', 'b', 'equal'],
      ['aws-ssm', 'c', 'imported'],
    ]);
    expect(changes).toEqual(['import aws-ssm c']);
  });

  test('pull needs the names of the stores, because it could otherwise import from every mirror', async () => {
    await expect(outcomes('pull')).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  });
});

describe('push', () => {
  test('push repeats failed deliveries and waits until each environment is delivered or has failed', async () => {
    deliveries['params'] = [
      [waiting('a'), dead('b')],
      [waiting('a'), dead('b')],
      [synced('a'), dead('b')],
    ];
    const { items } = await sync(calls, 'push', { timeoutMs: 10_000, places: [params] });
    expect(items).toMatchObject([
      { environment: 'a', outcome: 'delivered', error: '' },
      { environment: 'b', outcome: 'failed', error: 'too large' },
    ]);
    expect(changes).toEqual(['retry params']);
  });

  test('after the timeout, push reports environments on their way as pending', async () => {
    deliveries['vault'] = [[waiting('b')]];
    expect(await outcomes('push', { places: [vault], timeoutMs: 1 })).toEqual([['vault', 'b', 'pending']]);
  });

  test('a paused mirror ends the wait at once, and the result says so', async () => {
    paused = ['vault'];
    deliveries['vault'] = [[waiting('b')]];
    const { items } = await sync(calls, 'push', { timeoutMs: 10_000, places: [vault] });
    expect(items).toMatchObject([{ environment: 'b', outcome: 'pending', error: 'the mirror is paused' }]);
  });

  test('push with environments repeats only their deliveries, at the mirrors that select them', async () => {
    expect(await outcomes('push', { environments: ['a'] })).toEqual([['params', 'a', 'delivered']]);
    expect(changes).toEqual(['retry params a']);
  });

  test('push names only the repairs since its start', async () => {
    const drift = [99, 100].map((ms) => ({
      key: 'k',
      variables: [`AT_${ms}`],
      deleted: false,
      repaired: true,
      time: new Date(ms),
    }));
    deliveries['vault'] = [[{ ...synced('b'), drift }]];
    const { items } = await sync(calls, 'push', { timeoutMs: 10_000, places: [vault] });
    expect(items).toMatchObject([{ outcome: 'delivered', repaired: ['AT_100'] }]);
  });

  test('push does not report a delivery if the comparison has stalled', async () => {
    comparison = 'stalled';
    expect(await outcomes('push', { places: [vault] })).toEqual([['vault', 'b', 'pending']]);
  });

  test('push to a target without a mirror is refused', async () => {
    await expect(outcomes('push', { places: [foreign] })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  });
});
