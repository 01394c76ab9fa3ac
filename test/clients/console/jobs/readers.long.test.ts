import { type Client, connect } from '@env-cli/client';
import { beforeAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import type { Visitor } from '../visitor.ts';
import { output } from './environment-steps.ts';

const secret = (value: string) => ({ value: `${value}-not-real`, secret: true });

async function showReaders(visitor: Visitor, environment = 'shop/db'): Promise<void> {
  await visitor.visit(`/environments/${environment}`);
  await visitor.select('PASSWORD');
  await visitor.choose('Who read this');
}

describeWhere('the readers of a secret in the console', chromiumMissing, () => {
  const stage = new Stage(3);

  async function asService<Result>(
    service: string,
    role: 'consumer' | 'maintainer',
    environments: string,
    use: (client: Client) => Promise<Result>,
  ): Promise<Result> {
    await stage.admin.access.change([
      { give: { subject: `service:default/${service}`, role, namespace: 'default', environments } },
    ]);
    const { token } = await stage.admin.identities.createToken(service);
    const client = await connect(stage.site.addresses.split(',').at(-1)!, {
      tls: { caFile: stage.site.pem('ca') },
      credentials: async () => token,
    });
    try {
      return await use(client);
    } finally {
      await client.close();
    }
  }

  beforeAll(async () => {
    const { environments } = stage.admin;
    await environments.create('shop/db', { variables: { PASSWORD: secret('old'), OTHER: secret('other') } });
    await environments.write({ operations: [{ kind: 'link-grants', environment: 'shop/db', give: [{ scope: 'hidden/' }] }] });
    await environments.create('hidden/app', { parents: ['shop/db'] });
    await asService('shop/early', 'consumer', 'shop/', (client) => client.environments.get('shop/db', { view: 'full' }));
    await environments.set('shop/db', { PASSWORD: secret('new') });
    for (const name of ['PASSWORD', 'OTHER'])
      await asService(`shop/${name.toLowerCase()}`, 'consumer', 'shop/', (client) =>
        client.environments.get('shop/db', { view: 'full', variables: [name] }),
      );
    await asService('elsewhere', 'consumer', 'hidden/', (client) => client.environments.get('hidden/app', { view: 'full' }));
  });

  test('a maintainer sees who has read it and how, but not the name of a dependent outside of its scope', async () => {
    const visitor = await stage.holder('maintainer', 'shop/');
    await showReaders(visitor);
    const rows = visitor.page.getByRole('group', { name: 'Readers' }).locator('tbody tr');
    await rows.first().waitFor();
    expect((await rows.allTextContents()).map((text) => text.replace(/1just now.*|1\d minute.*/, '')).toSorted()).toEqual([
      'service:default/elsewherethrough a dependent',
      'service:default/shop/earlywith the whole environmentbefore its last change',
      'service:default/shop/passwordby its name',
    ]);
    await visitor.inspect('readers');
  });

  test('an administrator sees the dependent, and a developer learns the role to ask for', async () => {
    const [administrator, developer] = [await stage.person('/'), await stage.holder('developer', 'shop/')];
    for (const visitor of [administrator, developer]) await showReaders(visitor);
    await administrator.sees('through hidden/app');
    await developer.sees('You need the role maintainer for shop/db, or the role auditor.');
    expect(await developer.page.getByRole('group', { name: 'Readers' }).count()).toBe(0);
  });

  test('the readers of a secret include those before a move and a rename, and the audit log names the earlier name', async () => {
    await stage.admin.environments.create('old/app', { variables: { KEY: secret('key'), KEPT: secret('kept') } });
    for (const name of ['KEY', 'KEPT'])
      await asService(`old/${name.toLowerCase()}`, 'consumer', 'old/', (client) =>
        client.environments.get('old/app', { view: 'full', variables: [name] }),
      );
    await output(stage, 'move old/app shop/app');
    await output(stage, 'rename shop/app KEY PASSWORD');
    const [administrator, maintainer] = [await stage.person('/'), await stage.holder('maintainer', 'shop/')];
    for (const visitor of [administrator, maintainer]) await showReaders(visitor, 'shop/app');
    const readers = administrator.page.getByRole('group', { name: 'Readers' });
    await readers.getByRole('row', { name: /old\/key in old\/app, as KEY, which can be its earlier name 1/ }).waitFor();
    expect(await readers.textContent()).not.toContain('old/kept');
    await administrator.inspect('readers-after-move');
    await maintainer.sees('Reads under the earlier name old/app are missing. You need the role maintainer for old/app');

    await administrator.press('Escape');
    await administrator.visit('/audit');
    const searchFor = async (scope: string): Promise<void> => {
      await administrator.fill('Environment or folder', scope);
      await administrator.push('Search');
    };
    await searchFor('old');
    await administrator.sees('There are records of the folder old/ (with the slash).');
    await administrator.inspect('audit-without-slash');
    await searchFor('shop/app');
    await administrator.sees('shop/app had the name old/app before a move.');
    await administrator.inspect('audit-after-move');
    await administrator.push('Search old/app');
    await administrator.sees('service:default/old/kept');
  });

  test('a maintainer gets no other records, and none of another environment or a folder', async () => {
    const filters = [
      { environment: 'shop/db' },
      { environment: 'hidden/app', readers: true },
      { environment: 'shop/db', namespace: 'other', readers: true },
      { environment: 'shop/', readers: true },
      { readers: true },
      { environment: 'shop/db', verb: 'grant', readers: true },
    ];
    const reasons = await asService('shop/lead', 'maintainer', 'shop/', ({ access }) =>
      Promise.all(
        filters.map((filter) =>
          access
            .audit(filter)
            .next()
            .then(String, ({ reason }: { reason: string }) => reason),
        ),
      ),
    );
    expect(reasons).toEqual([
      ...Array.from({ length: 3 }, () => 'ACCESS_DENIED'),
      ...Array.from({ length: 3 }, () => 'INVALID_FIELD'),
    ]);
  });
});
