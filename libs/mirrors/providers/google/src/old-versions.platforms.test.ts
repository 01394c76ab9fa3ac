import { type TargetDefinition, upkeepOption } from '@env-cli/provider-common';
import { StoreHarness } from '@env-cli/provider-common/testing';
import { status } from '@grpc/grpc-js';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { stampAnnotation } from './secret-stamp.ts';
import { Refused } from './testing/fake-google.ts';
import { FakeParameterManager } from './testing/fake-parameter-manager.ts';
import { FakeSecretManager } from './testing/fake-secret-manager.ts';
import { parametersUnderTest, secretsUnderTest } from './testing/google-stores.ts';

const scanMs = 1_500_000;
let harness: StoreHarness;

/** As after an update that has lowered the option. */
function lowered(definition: TargetDefinition): TargetDefinition {
  return { ...definition, options: [...definition.options, { key: upkeepOption, value: '1' }] };
}

async function deliver(values: string): Promise<void> {
  for (const A of values) {
    harness.cluster.write('shop', { A });
    await harness.settled();
  }
}

async function writesOfNewLeader(): Promise<number> {
  const { writes } = harness;
  harness.kill();
  await harness.startLeader();
  await harness.advance(scanMs);
  return harness.writes - writes;
}

describe('Secret Manager', () => {
  let fake: FakeSecretManager;
  let under: ReturnType<typeof secretsUnderTest>;

  beforeAll(async () => {
    fake = await FakeSecretManager.start();
  });
  afterAll(() => fake.stop());
  beforeEach(async () => {
    under = secretsUnderTest('per-variable', { project: 'test-project', location: '', port: fake.port });
    harness = new StoreHarness(under.open);
    await harness.startLeader();
    await keep(10);
  });
  afterEach(async () => {
    fake.before = () => {};
    await harness.close();
    await under.close();
  });

  const key = () => `${under.prefix}shop--A`;
  const name = () => under.raw.name(key());
  const live = () => fake.states(key()).flatMap((state, at) => (state === 'DESTROYED' ? [] : at + 1));
  const keep = async (count: number) => {
    harness.define(lowered(under.definitionWith({ keep_versions: String(count) }, 'per-variable')));
    await harness.advance(20_000);
    await harness.settled();
  };

  test('a lower keep_versions destroys the whole surplus of a secret once, and adds no version', async () => {
    await deliver('123456789');
    await keep(2);
    expect([live(), fake.value(key())]).toEqual([[8, 9], '9']);
    expect(await writesOfNewLeader()).toBe(0);
    await deliver('a');
    expect(live()).toEqual([9, 10]);
    expect(await writesOfNewLeader()).toBe(0);
  });

  test('a surplus stays if a version before 0.6.0 has lowered keep_versions', async () => {
    await deliver('1234');
    harness.define(under.definitionWith({ keep_versions: '2' }, 'per-variable'));
    await harness.advance(scanMs);
    expect([await writesOfNewLeader(), live()]).toEqual([0, [1, 2, 3, 4]]);
  });

  test('a lower keep_versions leaves the versions of other programs and those with an alias', async () => {
    await under.raw.put(key(), '1');
    await deliver('123456');
    await under.raw.client.updateSecret({
      secret: { name: name(), versionAliases: { stable: 3 } },
      updateMask: { paths: ['version_aliases'] },
    });
    await keep(2);
    expect(live()).toEqual([1, 3, 5, 6]);
    expect(await writesOfNewLeader()).toBe(0);
  });

  test('without the permission to destroy, the mirror delivers, and its scans do not repeat the call', async () => {
    await deliver('1234');
    fake.before = ({ method }) => {
      if (method === 'destroySecretVersion') throw new Refused(status.PERMISSION_DENIED, 'no');
    };
    await keep(2);
    const { writes } = harness;
    await harness.advance(scanMs);
    expect([live(), harness.writes]).toEqual([[1, 2, 3, 4], writes]);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });

  test('a stamp of 0.5.0 causes no write until keep_versions is lowered', async () => {
    await keep(3);
    await deliver('12345');
    const [{ annotations }] = await under.raw.client.getSecret({ name: name() });
    const { kept: _kept, expected: _expected, ...stamp } = JSON.parse(annotations![stampAnnotation]!);
    await under.raw.client.updateSecret({
      secret: { name: name(), annotations: { [stampAnnotation]: JSON.stringify(stamp) } },
      updateMask: { paths: ['annotations'] },
    });
    expect(await writesOfNewLeader()).toBe(0);
    await keep(2);
    expect(live()).toEqual([4, 5]);
  });
});

test('a lower keep_versions deletes the surplus versions of a parameter', async () => {
  const fake = await FakeParameterManager.start();
  const under = parametersUnderTest({ project: 'test-project', location: 'europe-west1', port: fake.port });
  harness = new StoreHarness(under.open);
  try {
    harness.define(under.definitionWith({ keep_versions: '10' }, 'blob'));
    await harness.startLeader();
    await deliver('123456789');
    fake.calls.length = 0;
    harness.define(under.definitionWith({ keep_versions: '2' }, 'blob'));
    await harness.advance(scanMs);
    expect(fake.calls.filter(({ method }) => method.startsWith('delete'))).toEqual([]);
    harness.define(lowered(under.definitionWith({ keep_versions: '2' }, 'blob')));
    await harness.advance(scanMs);
    expect(fake.calls.filter(({ method }) => !/^(get|list)/.test(method)).map(({ method }) => method)).toEqual(
      Array.from({ length: 7 }, () => 'deleteParameterVersion'),
    );
    expect([...(await under.raw.all()).values()]).toEqual(['{"A":"9"}']);
  } finally {
    await harness.close();
    await under.close();
    fake.stop();
  }
});
