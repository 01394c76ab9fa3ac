import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { examine } from '../../../consensus/cluster/examine.ts';
import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';

describeWhere('the findings of doctor in the console', chromiumMissing, () => {
  const stage = new Stage(1);

  beforeAll(async () => {
    const { environments, schemas, mirrors, identities } = stage.admin;
    for (const name of ['shop/prod', 'team/prod']) await environments.create(name, { variables: { PORT: 'auto' } });
    await environments.write({
      operations: [
        { kind: 'create', environment: 'team/rotation', variables: { STATE: 'damaged' }, labels: { 'rotation/state': '' } },
      ],
    });
    await schemas.put({ name: 'all', scope: '', variables: { PORT: { type: 'number' } } });
    const directory = join(stage.site.folder, 'files');
    await mirrors.create({ name: 'files', prefix: 'team/', target: { provider: 'file', format: 'json', directory } });
    await mirrors.wait({ names: ['files'] });
    await mirrors.pause('files');
    await identities.createToken('shop/ci', { expireTime: new Date(Date.now() + 86_400_000) });
  });

  test('an administrator sees the findings of the command line, each with a next step', async () => {
    const visitor = await stage.person('/cluster');
    const items = visitor.page.getByRole('list', { name: 'Findings' }).getByRole('listitem');
    await visitor.sees(/files is paused\./);
    await visitor.inspect('doctor');
    const { findings } = await examine(stage.site.admin.env);
    const ofCluster = findings.filter(({ id, state }) => state !== 'not-checked' && !/^(?:identity|client)-/.test(id));
    expect(ofCluster.map(({ id }) => id)).toEqual(
      expect.arrayContaining(['backups-off', 'mirror-paused', 'schema-violated', 'token-ends', 'rotation-stuck']),
    );
    const shown = (await items.locator('p').allTextContents()).map((text) => text.replace(/^\w+: /, ''));
    expect(shown.toSorted()).toEqual(ofCluster.map(({ message }) => message).toSorted());
    expect(await items.locator('a, code').count()).toBe(shown.length);
    expect(await visitor.page.getByRole('main').textContent()).not.toMatch(/ --[a-z]/);
    await visitor.page.getByRole('link', { name: 'Open files' }).click();
    await visitor.push('Resume');
    await visitor.button('Pause').waitFor();
    await visitor.visit('/cluster');
    await visitor.sees(/No findings: .*mirrors/);
    await stage.admin.environments.set('team/prod', { PORT: '80' });
    await visitor.push('Check again');
    await visitor.page.getByRole('link', { name: 'Open team/prod' }).waitFor({ state: 'detached' });
  });

  test('a viewer sees the findings of its folder and what was not checked, and causes no denial', async () => {
    const visitor = await stage.holder('viewer', 'shop/');
    const refused: string[] = [];
    visitor.page.on('response', (response) => response.status() === 403 && refused.push(response.url()));
    await visitor.visit('/cluster');
    await visitor.sees('0 problems, 1 warning');
    await visitor.sees('shop/prod PORT');
    await visitor.sees(/Not checked completely: members, .*backups.* You need the “inspect” right/);
    await visitor.sees('mirrors, environments, rotations. Only those that you can read were examined.');
    await visitor.inspect('doctor-viewer');
    expect(refused).toEqual([]);
  });
});
