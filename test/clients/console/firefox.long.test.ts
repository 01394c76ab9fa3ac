import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { type LoginCluster, useLoginCluster } from '../../api/http/login-cluster.ts';
import { describeWhere } from '../../support/capability.ts';
import { journeyMsMax } from './browser.ts';
import { Firefox, firefoxMissing } from './firefox.ts';

const button = (text: string): string => `(//button[contains(., '${text}')][not(@aria-disabled='true')])[last()]`;
const cell = (name: string, column: number): string => `//*[@role='row'][contains(., '${name}')]//*[@role='gridcell'][${column}]`;
const page = (text: string): string => `//body[contains(., '${text}')]`;

jest.setTimeout(journeyMsMax);

describeWhere('the console in Firefox', firefoxMissing, () => {
  let site: LoginCluster;
  let firefox: Firefox;
  beforeAll(async () => {
    firefox = new Firefox();
    [site] = await Promise.all([useLoginCluster(), firefox.start()]);
  });
  afterAll(() => firefox.stop());

  test('a developer imports files, edits, reveals, copies, pastes and searches', async () => {
    const { access, environments, identities } = site.client;
    const subject = 'service:default/app/me';
    await access.change([{ give: { subject, role: 'developer', namespace: 'default', environments: 'app/' } }]);
    await firefox.open(`${site.origins[0]}/ui/environments/app/`);
    await firefox.click(`//input[@id=//label[.='Access token']/@for]`);
    await firefox.press(...(await identities.createToken('app/me')).token.split(''), 'Enter');

    await firefox.find(page('Drop a .env file'));
    await firefox.evaluate(`{
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(['PORT=3000\\nAPI_KEY="one\\\\nnot-real"\\n'], '.env'));
      dataTransfer.items.add(new File(['PORT=80\\r\\nAPI_KEY=two-not-real\\r\\n'], '.env.prod'));
      document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }));
    }`);
    await firefox.click(button('Review changes'));
    await firefox.click(button('Save 4 changes'));
    await firefox.find(page('env-cli run app/dev -- npm start'));

    await firefox.click(`${cell('PORT', 2)}[contains(., '80')]`, 2);
    await firefox.press('Control+a', '4', '4', '3', 'Enter');
    await firefox.click(cell('API_KEY', 1));
    await firefox.press('r');
    await firefox.find(`${cell('API_KEY', 1)}[contains(., 'not-real')]`);
    await firefox.press('Control+c');
    await firefox.find(page('Copied'));
    await firefox.click(cell('API_KEY', 2));
    await firefox.press('Control+v');
    await firefox.click(button('Save 2 changes'));
    await firefox.find(page('Saved app/prod'));
    const { environment } = await environments.get('app/prod', { view: 'full' });
    expect(environment.variables.map(({ name, secret, value }) => [name, secret, value])).toEqual([
      ['API_KEY', true, 'one\nnot-real'],
      ['PORT', false, '443'],
    ]);

    await firefox.press('Control+k', 'p', 'o', 'r');
    await firefox.find(`//*[@role='option'][.='PORTapp/prod443']`);
    if (process.env['SCREENSHOTS']) await firefox.screenshot(`${process.env['SCREENSHOTS']}/firefox.png`);
    expect(firefox.errors).toEqual([]);
  });
});
