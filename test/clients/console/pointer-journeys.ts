import { expect, test } from '@jest/globals';

import type { Stage } from './stage.ts';

export function pointerJourneys(stage: Stage): void {
  test('with a mouse, a user compares two folders, and edits the cell of a double click', async () => {
    const long = 'SPRING_DATASOURCE_HIKARI_CONNECTION_TIMEOUT';
    for (const name of ['left/prod', 'right/prod'])
      await stage.admin.environments.create(name, { variables: { A: name, [long]: '1' } });
    const visitor = await stage.person('/environments/left/');
    const { page } = visitor;
    await visitor.button('Columns').click();
    await page.getByLabel('Another environment').fill('Wrong name');
    await visitor.button('Compare').click();
    await page.getByRole('dialog').getByRole('alert').waitFor();
    await page.getByLabel('Another environment').fill('right/prod');
    await visitor.button('Compare').click();
    await page.getByRole('columnheader').getByText('right/prod').waitFor();
    await visitor.button('Add variable').click();
    await page.getByRole('checkbox', { name: 'right/prod' }).waitFor();
    await visitor.button('Cancel').click();
    expect(
      await visitor
        .row(long)
        .locator('.name .clipped')
        .evaluate((name) => name.scrollWidth - name.clientWidth),
    ).toBe(0);

    const cell = visitor.row('A').getByRole('gridcell').first();
    await cell.dblclick();
    await visitor.press('x');
    await visitor.row(long).getByRole('gridcell').first().dblclick();
    expect(await page.locator('textarea').getAttribute('aria-label')).toBe(`Value of ${long} in left/prod`);
    await cell.hover();
    await cell.getByLabel('More').click();
    await page.getByRole('menuitem', { name: 'Use the value of right/prod' }).click();
    await visitor.button('Save 1 change').click();
    await visitor.sees('Saved left/prod');
    expect(await stage.stored('left/prod')).toEqual({ A: 'right/prod', [long]: '1' });
  });

  test('with a finger, a user presses only visible buttons, and restores a deleted environment', async () => {
    await stage.admin.environments.create('touch', { variables: { A: '1', B: '2' } });
    const visitor = await stage.stranger('/environments/touch', { hasTouch: true });
    const { page } = visitor;
    await visitor.button('Log in with corp').tap();
    await visitor.row('A').getByRole('rowheader').tap();
    const [edit, below] = [await visitor.button('Edit').boundingBox(), await visitor.row('B').boundingBox()];
    const tap = (): Promise<void> => page.touchscreen.tap(edit!.x + edit!.width / 2, below!.y + below!.height / 2);
    await tap();
    await visitor.row('B').locator('#active-cell').waitFor();
    expect(await page.locator('textarea').count()).toBe(0);
    await tap();
    await page.getByLabel('Value of B').waitFor();
    await visitor.button('Navigation').tap();
    await page.getByRole('link', { name: 'touch' }).tap();
    await page.getByRole('dialog').waitFor({ state: 'detached' });

    await visitor.button('More actions').tap();
    await page.getByText('Delete environment').tap();
    await page.getByLabel('Name of the environment').fill('touch');
    await visitor.button('Delete').tap();
    await page.getByText('Show the history').tap();
    await visitor.button(/^Restore all to here/).tap();
    await visitor.button('Roll back').tap();
    await visitor.sees('Rolled back touch.');
    expect(await stage.stored('touch')).toEqual({ A: '1', B: '2' });
  });
}
