import type { Client } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { useFolder } from '../kit/folder.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { all } from '../support/all-items.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { startStores, type StoreInUse, type Stores } from './stores-in-use.ts';
import { UpgradedMember } from './upgraded-member.ts';

jest.setTimeout(300_000);

const waitMs = 120_000;
const moto = emulatorOrSkip('moto');
/** The objects `old…` are in the stores before the mirrors. The mirrors of 0.5.0 adopt them, and create `new…`. */
const environments = ['old1', 'old2', 'old3', 'old4', 'new1', 'new2'];
let member: UpgradedMember;
let stores: Stores;
let client: Client;

async function inEachStore<T>(work: (store: StoreInUse, mirror: string) => T): Promise<Record<string, Awaited<T>>> {
  const results: Record<string, Awaited<T>> = {};
  for (const [mirror, store] of Object.entries(stores.all)) results[mirror] = await work(store, mirror);
  return results;
}

const mirrors = async () => (await client.mirrors.list()).mirrors;
const objectsOf = (names: readonly string[]) => inEachStore((store) => Promise.all(names.map((name) => store.read(name))));

/** Waits for all mirrors. Expects these values by environment in each store, where null stands for no object. */
async function expectValues(expected: Readonly<Record<string, string | null>>): Promise<void> {
  expect(await client.mirrors.wait({ timeoutMs: waitMs })).toMatchObject({ behind: [], stuck: [] });
  const found = await inEachStore((store) =>
    Promise.all(Object.keys(expected).map(async (name) => `${name}=${(await store.read(name)).value ?? null}`)),
  );
  expect(found).toEqual(await inEachStore(() => Object.entries(expected).map(([name, value]) => `${name}=${value}`)));
}

// The tests continue with the state of the previous ones.
(moto === null ? describe.skip : describe)('mirrors of 0.5.0 after an upgrade (files, moto and our own fakes)', () => {
  beforeAll(async () => {
    stores = closedAtEnd(await startStores(moto!, useFolder()));
    for (const name of environments) if (name.startsWith('old')) await inEachStore((store) => store.put(name, 'first'));
    member = await UpgradedMember.start('level-5-5b21c1f', stores.options);
    client = await member.releasedClient();
    for (const name of environments)
      await client.environments.create(name, { variables: { KEY: 'first' }, labels: { group: name.slice(-1) } });
    await inEachStore(({ target }, mirror) =>
      member.released(`mirror create ${mirror} ${target} --drift report --delete-brake 100`),
    );
    await expectValues({ old1: 'first', new1: 'first' });
    await client.environments.set('old4', { KEY: 'second' });
    await expectValues({ old4: 'second' });
  });

  test('an upgraded member writes no object of 0.5.0 again', async () => {
    const before = await objectsOf(environments);
    await member.restart('present');
    ({ client } = member.kit);
    for (const name of environments) await client.environments.set(name, { KEY: { keepValue: true, comment: 'the same value' } });
    await expectValues({});
    expect(await objectsOf(environments)).toEqual(before);
    const { modifyRevision } = (await client.environments.get('old1')).environment;
    const delivered = expect.objectContaining({ environment: 'old1', state: 'synced', deliveredRevision: modifyRevision });
    await inEachStore(async (_, mirror) => expect(await all(client.mirrors.status(mirror))).toContainEqual(delivered));
  });

  test('a narrower selector keeps what 0.5.0 adopted, and deletes what it created', async () => {
    await client.environments.set('old3', { KEY: 'second' });
    await expectValues({ old3: 'second' });
    await inEachStore((_, mirror) => member.present(`mirror update ${mirror} --selector group!=1`));
    await expectValues({ old1: 'first', new1: null, new2: 'first' });
  });

  test('unset deletes an object that 0.5.0 adopted', async () => {
    await member.present('unset old2 KEY');
    await expectValues({ old2: null });
  });

  test('mirror delete keeps adopted objects that either version has written, and deletes what 0.5.0 created', async () => {
    await inEachStore((_, mirror) => member.present(`mirror delete ${mirror} --yes`));
    await until(async () => (await mirrors()).length === 0, waitMs);
    await expectValues({ old1: 'first', old3: 'second', old4: 'second', new2: null });
  });
});
