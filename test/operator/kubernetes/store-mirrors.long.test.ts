import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { FakeGithub } from '../../support/platforms/fake-github.ts';
import { StoreUnderTest, testMsMax } from './store-under-test.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(testMsMax);

const entryOf = (name: string, repository: string) => ({
  name,
  kind: 'github-actions',
  scope: 'shop/ci',
  options: { repository },
});

describeKubernetes('the mirrors of a Store', { nodes: true }, () => {
  let store: StoreUnderTest;
  let github: FakeGithub;
  const storeToken = () =>
    store.cluster.apply({
      kind: 'Secret',
      metadata: { namespace: 'env-cli', name: 'mirror-tokens' },
      stringData: { 'github-actions.default': `URL=${github.url}\nTOKEN=${github.token}\n` },
    });
  const mirrors = async (flags = '') => JSON.parse(await store.cli(`mirror list -o json${flags}`)).mirrors;
  const valuesAt = (repository: string) =>
    github
      .place(`repos/${repository}`)
      .entries()
      .map(({ name, value }) => `${name}=${value}`);
  const arrives = (repository: string, value: string) =>
    eventually(value, () => valuesAt(repository).includes(value), testMsMax / 2);
  const refusal = async () => (await store.reaches('MirrorsDefined=False')).message;

  beforeAll(async () => {
    github = await FakeGithub.start();
    for (const name of ['shop', 'blog', 'docs']) github.place(`repos/acme/${name}`);
    store = await StoreUnderTest.start({ members: 1, backup: { enabled: false }, mirrorTokensSecretName: 'mirror-tokens' });
    await store.reaches('Ready');
    await store.cli('set shop/ci PORT=1 --create');
  });
  afterAll(async () => {
    await store?.cluster.stop();
    await github?.close();
  });

  test('a mirror of the spec waits for its Secret, and a new token needs no restart', async () => {
    const uids = await store.podUids();
    await store.change({ mirrors: [{ ...entryOf('ci', 'acme/shop'), scanInterval: '6h', drift: 'report' }] });
    expect(await refusal()).toMatch(/^mirrors\[default\/ci\]: .*github-actions\.default does not exist/);
    await store.reaches('Ready');
    await storeToken();
    await store.reaches('MirrorsDefined');
    await arrives('acme/shop', 'PORT=1');
    expect(await mirrors()).toMatchObject([{ name: 'ci', drift: 'report', scanIntervalMs: 21_600_000 }]);
    github.token = 'second-token-of-the-fake';
    await storeToken();
    await eventually(
      'the new token',
      () =>
        store.cli('mirror test ci').then(
          () => true,
          () => false,
        ),
      testMsMax / 2,
    );
    await store.cli('set shop/ci PORT=2');
    await arrives('acme/shop', 'PORT=2');
    expect(await store.podUids()).toEqual(uids);
  });

  test('a changed entry updates its mirror, and a refusal shows in the condition', async () => {
    const entry = entryOf('ci', 'acme/shop');
    await store.change({ mirrors: [{ ...entry, options: { ...entry.options, colour: 'red' } }] });
    expect(await refusal()).toContain('github-actions has no option colour');
    await store.change({ mirrors: [{ ...entry, scope: 'shop/', options: { ...entry.options, empty_values: 'skip' } }] });
    await store.reaches('MirrorsDefined');
    expect(await mirrors()).toMatchObject([{ prefix: 'shop/', drift: 'report', target: { options: { empty_values: 'skip' } } }]);
  });

  test('a removed entry deletes its mirror, also in another namespace, and leaves the values at the target', async () => {
    await store.cli('set shop/ci PORT=3 --create -n team');
    await store.change({ mirrors: [{ ...entryOf('ci.docs', 'acme/docs'), namespace: 'team' }] });
    await arrives('acme/docs', 'PORT=3');
    expect(await mirrors()).toEqual([]);
    await store.change({ mirrors: [] });
    await eventually('the deletion', async () => (await mirrors(' -n team')).length === 0);
    expect([valuesAt('acme/shop'), valuesAt('acme/docs')]).toEqual([
      expect.arrayContaining(['PORT=2']),
      expect.arrayContaining(['PORT=3']),
    ]);
  });

  test('the operator neither takes over nor deletes a mirror that it did not define, even an equal one', async () => {
    await store.cli('mirror create blog --to github-actions --option repository=acme/blog --scope shop/ci');
    await store.change({ mirrors: [{ ...entryOf('blog', 'acme/blog'), drift: 'report' }] });
    expect(await refusal()).toContain('the operator did not define the mirror');
    await store.change({ mirrors: [] });
    await store.reaches('Ready');
    expect(await mirrors()).toMatchObject([{ name: 'blog', drift: 'overwrite' }]);
  });
});
