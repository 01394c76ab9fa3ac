import { forEachConcurrently } from '@env-cli/provider-common';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip } from '../../support/aws-emulators.ts';
import { inAllStores } from './all-stores.ts';
import { type Clouds, type Service, useClouds } from './clouds.ts';

/** The two numbers of objects in each store. `ADOPTED_OBJECTS=300,3000` takes about 35 minutes, because of the rate limits. */
const sizes = (process.env['ADOPTED_OBJECTS'] ?? '10,100').split(',').map(Number) as [number, number];
const objectsPerEnvironment = 10;
const growthMax = (1.2 * sizes[1]) / sizes[0];
const testMsMax = 300_000 + 2_000 * sizes[1];

/** The operations that a vendor counts together, and their maximum number in a period. The limits of each provider name the sources. */
type Quota = readonly [operations: RegExp, callsMax: number, periodSeconds: number];

interface LargeStore {
  readonly name: string;
  readonly service: Service;
  readonly prefix: string;
  readonly keyOf: (environment: string, variable: string) => string;
  readonly quotas: readonly Quota[];
}

// AWS states rates per second, but not how it treats bursts. The test compares the calls of a minute.
const stores: readonly LargeStore[] = [
  {
    name: 'parameter-store',
    service: 'Parameter Store',
    prefix: '/acme/',
    keyOf: (environment, variable) => `/acme/${environment}/Prod/${variable}`,
    quotas: [
      [/^GetParameter/, 40 * 60, 60],
      [/^PutParameter/, 3 * 60, 60],
    ],
  },
  {
    name: 'secrets-manager',
    service: 'Secrets Manager',
    prefix: 'acme/',
    keyOf: (environment, variable) => `acme/${environment}/Prod/${variable}`,
    quotas: [
      [/^(Tag|Untag)/, 50 * 60, 60],
      [/^Batch/, 100 * 60, 60],
      [/^List/, 100 * 60, 60],
      [/^(Get|Describe)/, 10_000 * 60, 60],
    ],
  },
  {
    name: 'key-vault',
    service: 'Key Vault',
    prefix: '/',
    keyOf: (environment, variable) => `${environment}-Prod--${variable}`,
    quotas: [
      [/PUT/, 300, 10],
      [/GET|PATCH|DELETE/, 4_000, 10],
    ],
  },
  {
    name: 'app-configuration',
    service: 'App Configuration',
    prefix: '/',
    keyOf: (environment, variable) => `${environment}:App:${variable}`,
    quotas: [[/./, 30_000, 3_600]],
  },
  {
    name: 'secret-manager',
    service: 'Secret Manager',
    prefix: '/',
    keyOf: (environment, variable) => `${environment}-prod--${variable}`,
    quotas: [
      [/^(get|list)/, 600, 60],
      [/^access/, 90_000, 60],
      [/^(?!get|list|access)/, 600, 60],
    ],
  },
];

interface TimedCall {
  readonly service: Service;
  readonly operation: string;
  readonly atMs: number;
}

/** The highest share of a quota that the calls use in any period. */
function peakShareOf(calls: readonly TimedCall[], [operations, callsMax, periodSeconds]: Quota): number {
  const times = calls.filter(({ operation }) => operations.test(operation)).map(({ atMs }) => atMs);
  let [first, peak] = [0, 0];
  for (const [last, atMs] of times.entries()) {
    while (times[first]! <= atMs - periodSeconds * 1_000) first++;
    peak = Math.max(peak, last - first + 1);
  }
  return peak / callsMax;
}

const ministack = emulatorOrSkip('ministack');

(ministack === null ? describe.skip : describe)('the adoption of large stores (ministack, our fakes) by a real member', () => {
  /** Each size has its own clouds, so that all runs can wait for their rate limits at the same time. */
  const runs: { readonly size: number; readonly clouds: Clouds; readonly seen: TimedCall[] }[] = [];

  beforeAll(async () => {
    for (const size of sizes) {
      const [clouds, seen] = [await useClouds(ministack!), [] as TimedCall[]];
      clouds.google.pageSizeMax = 25_000;
      clouds.intercept(async (call) => void seen.push({ ...call, atMs: performance.now() }));
      runs.push({ size, clouds, seen });
    }
  });

  async function adoptAndLeave(
    { name, service, prefix, keyOf, quotas }: LargeStore,
    { size, clouds, seen }: (typeof runs)[number],
  ) {
    const store = clouds.open[service]('eu-west-1');
    const keys = Array.from({ length: size }, (_, i) => keyOf(`App${Math.floor(i / objectsPerEnvironment)}`, `Key${i}`));
    await forEachConcurrently(keys, async (key) => void (await store.add(key, `value of ${key}`)));

    const place = `${store.flags} --target-prefix ${prefix}`;
    // The kit's timeout would replace the longer default for reading a store.
    const admin = clouds.admin.with({ env: { ENV_CLI_TIMEOUT: `${Math.ceil(testMsMax / 1_000)}s` } });
    const startMs = performance.now();
    const { stderr: adopted } = await admin.run(`cloud adopt ${name} ${place} --into ${name}/ --yes`);
    const adoptedMs = performance.now();
    const { stderr: released } = await admin.run(`mirror delete ${name} --release --yes`);
    const calls = seen.filter((call) => call.service === service && call.atMs >= startMs);
    const quotaShare = Math.max(...quotas.map((quota) => peakShareOf(calls, quota)));
    const seconds = [adoptedMs - startMs, performance.now() - adoptedMs].map((ms) => Math.round(ms / 1_000));
    const counts = [...Map.groupBy(calls, ({ operation }) => operation)].map(
      ([operation, { length }]) => `${length} ${operation}`,
    );
    process.stderr.write(
      `${service}, ${size} objects: adopted in ${seconds[0]} s, released in ${seconds[1]} s, ` +
        `at most ${Math.round(100 * quotaShare)} % of a quota, ${calls.length} calls (${counts.join(', ')})\n`,
    );

    expect(adopted.replaceAll(',', '')).toContain(`has adopted ${size} objects in ${size / objectsPerEnvironment} environment`);
    expect(quotaShare).toBeLessThanOrEqual(1);
    const left = Object.values(await store.inspect());
    expect(left.filter((object) => !JSON.stringify(object).includes('env-cli')).length).toBe(size);
    return { callCount: calls.length, adopted, released };
  }

  test(
    'the calls to each store grow in proportion to its objects and stay within its quotas, and the commands show progress',
    () =>
      inAllStores(stores, async (store) => {
        const [small, large] = await Promise.all(runs.map((run) => adoptAndLeave(store, run)));
        expect(large!.callCount / small!.callCount).toBeLessThanOrEqual(growthMax);
        expect(large!.adopted).toMatch(/\d environments?, [\d.,]+ per second|Working for \d/);
        expect(large!.released).toMatch(/\d environments?, [\d.,]+ per second|Working for \d/);
      }),
    testMsMax,
  );
});
